// Static cost estimation: the worst-case cost of a CEL expression, computed before it is evaluated.
//
// Each part has a cost, and the size of its value bounds the parts around it. Sizes come from the expression itself or
// from the types of variables.

import type { Checked } from '../checking/checker.ts';
import type { CallNode, LoopNode, Node } from '../syntax/syntax-tree.ts';
import { heldBy, type ValueType } from '../value-type.ts';
import { declaredSize, isScalar, itemsOf, type Bound } from './bound.ts';
import { LIST_COST, LOOP_COSTS, MAP_COST, NAME_COST, OBJECT_COST, sizeOf } from './prices.ts';
import { ANY_SIZE, either, exactly, UNBOUNDED, type SizeRange } from './size-range.ts';

export interface WorstCost {
  readonly cost: number;
  /** The parts of variables that have no size limit of their own, such as `self.items`; the most expensive first. */
  readonly unlimited: readonly string[];
}

const capped = (cost: number): number => Math.min(UNBOUNDED, cost);

type Locals = ReadonlyMap<string, Bound>;

class Estimate {
  readonly #checked: Checked;
  readonly #unlimited = new Map<string, number>();

  constructor(checked: Checked) {
    this.#checked = checked;
  }

  get unlimited(): readonly string[] {
    return [...this.#unlimited].toSorted((one, two) => two[1] - one[1]).map(([path]) => path);
  }

  #blame({ declared, path }: Bound, cost: number): void {
    const hasLimit = declared === undefined || !('isLimited' in declared) || declared.isLimited;
    if (hasLimit || path === undefined) return;
    this.#unlimited.set(path, Math.max(cost, this.#unlimited.get(path) ?? 0));
  }

  /** The bound of a part of a variable, from the part's declared type. */
  #part(node: Node, cost: number, declared: ValueType | undefined, path: string): Bound {
    if (declared === undefined) return { cost, size: this.#sizeByType(node) };
    return { cost, declared, path, size: declaredSize(declared) ?? this.#sizeByType(node) };
  }

  #sizeByType(node: Node): SizeRange {
    const type = this.#checked.typeOf(node);
    const isWhole = isScalar(type) || (type.kind === 'opaque' && heldBy(type) === undefined);
    return isWhole ? exactly(1) : ANY_SIZE;
  }

  of(node: Node, locals: Locals): Bound {
    const own = (child: Node): Bound => this.of(child, locals);
    switch (node.kind) {
      case 'literal':
        return { cost: 0, size: exactly(sizeOf(node.value)), literal: node.value };
      case 'name':
        return this.#name(node, locals);
      case 'select': {
        if (this.#checked.nameOf(node) !== undefined) return this.#name(node, locals);
        const operand = own(node.operand);
        if (node.mode === 'presence') return { cost: operand.cost, size: exactly(1) };
        const { kind } = this.#checked.typeOf(node.operand);
        const isRead = kind === 'map' || kind === 'object' || node.mode === 'optional';
        const cost = operand.cost + (isRead ? NAME_COST : 0);
        const path = `${operand.path}.${node.field}`;
        return this.#part(node, cost, fieldOf(operand.declared, node.field), path);
      }
      case 'call':
        return this.#call(node, locals);
      case 'list': {
        const items = node.items.map(({ value }) => own(value));
        return {
          cost: sum(items) + LIST_COST,
          size: exactly(items.length),
          keys: exactly(1),
          items: span(items),
        };
      }
      case 'map': {
        const keys = node.entries.map(({ key }) => own(key));
        const items = node.entries.map(({ value }) => own(value));
        const cost = sum(keys) + sum(items) + MAP_COST;
        return { cost, size: exactly(items.length), keys: span(keys), items: span(items) };
      }
      case 'object':
        return {
          cost: sum(node.fields.map(({ value }) => own(value))) + OBJECT_COST,
          size: ANY_SIZE,
        };
      case 'loop':
        return this.#loop(node, locals);
      case 'bind': {
        const value = own(node.value);
        if (node.variant !== 'bind') {
          // The value is read twice: for its presence, and for its content.
          const held: Bound = { cost: 0, size: this.#sizeByType(node.value) };
          const body = this.of(node.body, new Map(locals).set(node.variable, held));
          const made = 2 * value.cost + 2 + LIST_COST + (node.variant === 'optMap' ? 1 : 0);
          return { ...body, cost: capped(body.cost + made) };
        }
        const body = this.of(node.body, new Map(locals).set(node.variable, value));
        return { ...body, cost: capped(body.cost + value.cost + LIST_COST) };
      }
    }
  }

  #name(node: Node, locals: Locals): Bound {
    const { kind, name } = this.#checked.nameOf(node)!;
    const local = kind === 'local' ? locals.get(name) : undefined;
    if (local !== undefined) return { ...local, cost: NAME_COST };
    return this.#part(node, NAME_COST, this.#checked.variableType(name), name);
  }

  #call(node: CallNode, locals: Locals): Bound {
    const overloads = this.#checked.overloadsOf(node);
    const isMember = node.target !== undefined && overloads[0]?.isMember === true;
    const args = isMember ? [node.target, ...node.args] : node.args;
    const given = args.map((arg) => this.of(arg, locals));
    const before = sum(given);
    switch (node.name) {
      case '_&&_':
      case '_||_':
        return { cost: before, size: exactly(1) };
      case '_?_:_': {
        const [condition, yes, no] = given;
        const cost = capped(condition!.cost + Math.max(yes!.cost, no!.cost));
        const { keys, items } = merged(yes!, no!);
        return { cost, size: either(yes!.size, no!.size), keys, items };
      }
      case '_[_]': {
        const [holder] = given;
        const cost = capped(before + 1);
        const part = this.#part(node, cost, itemsOf(holder!.declared), `${holder!.path}[]`);
        return holder!.items === undefined ? part : { ...part, size: holder!.items };
      }
      case 'dyn':
        return { ...given[0]!, cost: capped(before + 1), declared: undefined };
    }
    let own = 0;
    let size: SizeRange | undefined;
    for (const overload of overloads) {
      const cost = overload.worst?.(...given) ?? overload.cost?.(...given.map(mostOf)) ?? 1;
      own = Math.max(own, cost);
      const result = overload.size?.(...given);
      if (result !== undefined) size = size === undefined ? result : either(size, result);
    }
    if (own > 1) for (const bound of given) this.#blame(bound, own);
    return {
      cost: capped(before + own),
      size: size ?? this.#sizeByType(node),
      ...(node.name === '_+_' && merged(given[0]!, given[1]!)),
    };
  }

  #loop(node: LoopNode, locals: Locals): Bound {
    const range = this.of(node.range, locals);
    const isList = this.#checked.typeOf(node.range).kind === 'list';
    const item = this.#itemOf(range, isList, true);
    const key = this.#itemOf(range, isList, false);
    const inner = new Map(locals);
    const isPair = node.variables.length === 2;
    inner.set(node.variables[0]!, isPair || !isList ? key : item);
    if (isPair) inner.set(node.variables[1]!, item);
    const condition = node.condition && this.of(node.condition, inner);
    const result = node.result === undefined ? item : this.of(node.result, inner);
    const price = LOOP_COSTS[node.loop];
    const each =
      price.each +
      price.taken +
      (condition?.cost ?? 0) +
      (node.result === undefined ? 0 : result.cost);
    const repeated = capped(range.size.most * each);
    this.#blame(range, repeated);
    const cost = capped(range.cost + repeated + price.start + price.whole);
    if (this.#checked.typeOf(node).kind === 'bool') return { cost, size: exactly(1) };
    return {
      cost,
      size: range.size,
      keys: exactly(1),
      items: { least: 0, most: result.size.most },
    };
  }

  #itemOf(range: Bound, isList: boolean, isValue: boolean): Bound {
    const { declared, path } = range;
    if (isList && !isValue) return { cost: 0, size: exactly(1) };
    const part = isValue ? itemsOf(declared) : keysOf(declared);
    const known = isValue ? range.items : range.keys;
    const size = (part && declaredSize(part)) ?? known ?? ANY_SIZE;
    return { cost: 0, size, declared: part, path: `${path}[]` };
  }
}

const mostOf = ({ size }: Bound): number => size.most;
const sum = (bounds: readonly Bound[]): number =>
  capped(bounds.reduce((all, { cost }) => all + cost, 0));
const span = (bounds: readonly Bound[]): SizeRange =>
  bounds.length === 0 ? exactly(0) : bounds.map(({ size }) => size).reduce(either);

const merged = (one: Bound, two: Bound): Pick<Bound, 'keys' | 'items'> => ({
  keys: one.keys && two.keys && either(one.keys, two.keys),
  items: one.items && two.items && either(one.items, two.items),
});

const fieldOf = (type: ValueType | undefined, name: string): ValueType | undefined =>
  type?.kind === 'object' ? type.field(name)?.type : type?.kind === 'map' ? type.values : undefined;
const keysOf = (type: ValueType | undefined): ValueType | undefined =>
  type?.kind === 'map' ? type.keys : undefined;

export function worstCostOf(checked: Checked): WorstCost {
  const estimate = new Estimate(checked);
  const { cost } = estimate.of(checked.root, new Map());
  return { cost, unlimited: estimate.unlimited };
}

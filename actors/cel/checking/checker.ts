// The CEL type checker: finds the type of each subexpression, and resolves the overloads of its calls.

import type { Overload } from '../library/signature.ts';
import { nameOf } from '../syntax/parser.ts';
import type { Problem } from '../syntax/syntax-error.ts';
import type { CallNode, LoopNode, Node, SelectNode } from '../syntax/syntax-tree.ts';
import {
  BOOL,
  DYN,
  ERROR,
  heldBy,
  INT,
  listOf,
  mapOf,
  optionalOf,
  typeText,
} from '../value-type.ts';
import type { ObjectType, ValueType } from '../value-type.ts';
import { moreGeneral, signatureText, Unification } from './unification.ts';

/** The names and functions that an expression may use. */
export interface Names {
  /** The CEL container: the namespace in which names are resolved first, such as `a.b`. */
  readonly container: string;
  readonly variable: (name: string) => ValueType | undefined;
  readonly type: (name: string) => ValueType | undefined;
  readonly objectType: (name: string) => ObjectType | undefined;
  readonly overloads: (name: string) => readonly Overload[] | undefined;
}

export interface Checked {
  readonly root: Node;
  readonly type: ValueType;
  readonly typeOf: (node: Node) => ValueType;
  /** The overloads that a call may resolve to; more than one if the types are known only at evaluation. */
  readonly overloadsOf: (node: Node) => readonly Overload[];
  /** The full name of an identifier that is a variable or a type. */
  readonly nameOf: (node: Node) => ResolvedName | undefined;
  readonly variableType: (name: string) => ValueType | undefined;
  readonly problems: readonly Problem[];
}

export interface ResolvedName {
  readonly kind: 'local' | 'variable' | 'type';
  readonly name: string;
}

type Locals = ReadonlyMap<string, ValueType>;

/** `a.b` and the name `c` give `a.b.c`, `a.c` and `c`. */
function candidatesOf(container: string, name: string): readonly string[] {
  if (name.startsWith('.')) return [name.slice(1)];
  const parts = container === '' ? [] : container.split('.');
  return [...parts.keys(), parts.length]
    .toReversed()
    .map((length) => [...parts.slice(0, length), name].join('.'));
}

class Checker {
  readonly types = new Map<Node, ValueType>();
  readonly calls = new Map<Node, readonly Overload[]>();
  readonly names = new Map<Node, ResolvedName>();
  readonly problems: Problem[] = [];
  readonly unification = new Unification();
  readonly #scope: Names;

  constructor(scope: Names) {
    this.#scope = scope;
  }

  #wrong(at: number, message: string): ValueType {
    this.problems.push({ at, message });
    return ERROR;
  }

  #unknown(at: number, name: string): ValueType {
    return this.#wrong(
      at,
      `undeclared reference to '${name}' (in container '${this.#scope.container}')`,
    );
  }

  check(node: Node, locals: Locals): ValueType {
    const type = this.#typeOf(node, locals);
    this.types.set(node, type);
    return type;
  }

  #typeOf(node: Node, locals: Locals): ValueType {
    switch (node.kind) {
      case 'literal':
        return node.type;
      case 'name':
        return this.#resolve(node, node.name, locals) ?? this.#unknown(node.at, node.name);
      case 'select':
        return this.#select(node, locals);
      case 'call':
        return this.#call(node, locals);
      case 'list': {
        let items: ValueType | undefined;
        for (const { value, isOptional } of node.items) {
          const type = this.#part(value, isOptional, locals);
          items = this.#joined(items, type);
        }
        return listOf(items ?? this.unification.fresh());
      }
      case 'map': {
        let keys: ValueType | undefined;
        let values: ValueType | undefined;
        for (const { key, value, isOptional } of node.entries) {
          keys = this.#joined(keys, this.check(key, locals));
          values = this.#joined(values, this.#part(value, isOptional, locals));
        }
        return mapOf(keys ?? this.unification.fresh(), values ?? this.unification.fresh());
      }
      case 'object':
        return this.#object(node, locals);
      case 'loop':
        return this.#loop(node, locals);
      case 'bind': {
        const type = this.unification.resolve(this.check(node.value, locals));
        const held = node.variant === 'bind' ? type : (heldBy(type) ?? DYN);
        if (node.variant !== 'bind' && heldBy(type) === undefined && type.kind !== 'dyn') {
          return this.#noOverload(node.at, 'hasValue', [type], true);
        }
        const body = this.check(node.body, new Map(locals).set(node.variable, held));
        if (
          node.variant === 'optFlatMap' &&
          !isWanted(this.unification.resolve(body), optionalOf(DYN))
        ) {
          return this.#noOverload(node.at, '_?_:_', [BOOL, body, optionalOf(DYN)], false);
        }
        return node.variant === 'optMap' ? optionalOf(body) : body;
      }
    }
  }

  #resolve(node: Node, name: string, locals: Locals): ValueType | undefined {
    const local = locals.get(name);
    if (local !== undefined) {
      this.names.set(node, { kind: 'local', name });
      return local;
    }
    for (const candidate of candidatesOf(this.#scope.container, name)) {
      const variable = this.#scope.variable(candidate);
      const type = variable === undefined ? this.#scope.type(candidate) : undefined;
      if (variable === undefined && type === undefined) continue;
      const kind = variable === undefined ? 'type' : 'variable';
      this.names.set(node, { kind, name: candidate });
      return variable ?? { kind: 'type', of: type! };
    }
    return undefined;
  }

  #select(node: SelectNode, locals: Locals): ValueType {
    const name = node.mode === 'value' ? nameOf(node) : undefined;
    if (name !== undefined && !locals.has(name.split('.', 1)[0]!)) {
      const type = this.#resolve(node, name, locals);
      if (type !== undefined) return type;
    }
    const operand = this.unification.resolve(this.check(node.operand, locals));
    const held = heldBy(operand);
    const field = this.#field(node, held ?? operand);
    if (node.mode === 'presence') return BOOL;
    const isOptional = held !== undefined || node.mode === 'optional';
    return this.unification.resolve(isOptional ? optionalOf(field) : field);
  }

  #field({ at, field }: SelectNode, type: ValueType): ValueType {
    switch (type.kind) {
      case 'map':
        return type.values;
      case 'object':
        return type.field(field)?.type ?? this.#wrong(at, `undefined field '${field}'`);
      case 'parameter':
        this.unification.accepts([type], [DYN]);
        return DYN;
      case 'dyn':
      case 'error':
        return DYN;
      default:
        this.#wrong(at, `type '${typeText(type)}' does not support field selection`);
        return DYN;
    }
  }

  #part(node: Node, isOptional: boolean, locals: Locals): ValueType {
    const type = this.check(node, locals);
    if (!isOptional) return type;
    const resolved = this.unification.resolve(type);
    const held = heldBy(resolved);
    if (held === undefined && resolved.kind !== 'dyn') {
      this.#mismatch(node.at, optionalOf(resolved), resolved);
    }
    return held ?? resolved;
  }

  #mismatch(at: number, expected: ValueType, found: ValueType): ValueType {
    const [one, two] = [expected, found].map((type) => typeText(this.unification.resolve(type)));
    return this.#wrong(at, `expected type '${one}' but found '${two}'`);
  }

  #joined(before: ValueType | undefined, type: ValueType): ValueType {
    if (before === undefined) return type;
    if (this.unification.accepts([type], [before])) return moreGeneral(before, type);
    return DYN;
  }

  #object(node: Extract<Node, { kind: 'object' }>, locals: Locals): ValueType {
    const type = candidatesOf(this.#scope.container, node.name)
      .map((name) => this.#scope.objectType(name))
      .find((found) => found !== undefined);
    if (type === undefined) return this.#unknown(node.at, node.name);
    for (const { name, value, isOptional, at } of node.fields) {
      const given = this.#part(value, isOptional, locals);
      const field = type.field(name);
      if (field === undefined) this.#wrong(at, `undefined field '${name}'`);
      else if (!this.unification.accepts([given], [field.type])) {
        const [expected, found] = [field.type, this.unification.resolve(given)].map(typeText);
        const provided = `'${expected}' but provided type is '${found}'`;
        this.#wrong(at, `expected type of field '${name}' is ${provided}`);
      }
    }
    return type;
  }

  #call(node: CallNode, locals: Locals): ValueType {
    const given = node.args.map((arg) => this.check(arg, locals));
    if (node.target !== undefined) {
      const prefix = nameOf(node.target);
      const found =
        prefix !== undefined && !locals.has(prefix.split('.', 1)[0]!)
          ? this.#functions(`${prefix}.${node.name}`)
          : undefined;
      if (found !== undefined) return this.#overload(node, found, given, false);
      const target = this.check(node.target, locals);
      const overloads = this.#scope.overloads(node.name);
      if (overloads === undefined) return this.#unknown(node.at, node.name);
      return this.#overload(node, overloads, [target, ...given], true);
    }
    const overloads = this.#functions(node.name);
    if (overloads === undefined) return this.#unknown(node.at, node.name);
    return this.#overload(node, overloads, given, false);
  }

  #functions(name: string): readonly Overload[] | undefined {
    return candidatesOf(this.#scope.container, name)
      .map((candidate) => this.#scope.overloads(candidate))
      .find((found) => found !== undefined);
  }

  #overload(
    node: CallNode,
    overloads: readonly Overload[],
    given: readonly ValueType[],
    isMember: boolean,
  ): ValueType {
    if (node.name === '_&&_' || node.name === '_||_') {
      this.calls.set(node, overloads);
      let result = BOOL;
      for (const [i, type] of given.entries()) {
        if (this.unification.accepts([BOOL], [type])) continue;
        result = this.#mismatch(node.args[i]!.at, BOOL, type);
      }
      return result;
    }
    let result: ValueType | undefined;
    const matching: Overload[] = [];
    for (const overload of overloads) {
      if (overload.isMember !== isMember || overload.parameters.length !== given.length) continue;
      const [own, ...parameters] = this.unification.instance([
        overload.result,
        ...overload.parameters,
      ]);
      if (!this.unification.accepts(parameters, given)) continue;
      matching.push(overload);
      const found = this.unification.resolve(own!);
      if (result === undefined) result = found;
      else if (typeText(result) !== typeText(found)) result = DYN;
    }
    this.calls.set(node, matching);
    return result ?? this.#noOverload(node.at, overloads[0]!.name, given, isMember);
  }

  #noOverload(at: number, name: string, given: readonly ValueType[], isMember: boolean): ValueType {
    const types = given.map((type) => this.unification.resolve(type, true));
    const signature = signatureText(types, isMember);
    return this.#wrong(at, `found no matching overload for '${name}' applied to '${signature}'`);
  }

  #loop(node: LoopNode, locals: Locals): ValueType {
    const range = this.unification.resolve(this.check(node.range, locals));
    const isPair = node.variables.length === 2;
    const inner = new Map(locals);
    const [key, item] = this.#itemTypes(node.range.at, range);
    const isList = range.kind === 'list';
    const first = isPair || !isList ? key : item;
    inner.set(node.variables[0]!, first);
    if (isPair) inner.set(node.variables[1]!, item);
    if (node.condition !== undefined) {
      const condition = this.check(node.condition, inner);
      if (!this.unification.accepts([BOOL], [condition])) {
        const isWhole = node.loop === 'all' || node.loop === 'exists';
        if (isWhole) this.#mismatch(node.condition.at, BOOL, condition);
        else {
          // A filtering macro expands to a conditional between the accumulator and the accumulator with one more item.
          const isMap = node.loop === 'transformMap' || node.loop === 'transformMapEntry';
          const built = isMap ? mapOf(DYN, DYN) : listOf(first);
          const found = node.loop === 'existsOne' ? INT : built;
          this.#noOverload(node.at, '_?_:_', [condition, found, found], false);
        }
      }
    }
    const result = node.result === undefined ? first : this.check(node.result, inner);
    const built = this.unification.resolve(result);
    switch (node.loop) {
      case 'filter':
      case 'map':
      case 'transformList':
        return listOf(built);
      case 'transformMap':
        return mapOf(isList ? INT : key, built);
      case 'transformMapEntry':
        if (built.kind === 'map') return built;
        if (built.kind === 'dyn') return mapOf(DYN, DYN);
        return this.#noOverload(node.at, 'cel.@mapInsert', [mapOf(DYN, DYN), built], false);
      default:
        return BOOL;
    }
  }

  /** The key (or index) type and the item type of a comprehension's range. */
  #itemTypes(at: number, range: ValueType): readonly [ValueType, ValueType] {
    switch (range.kind) {
      case 'list':
        return [INT, range.items];
      case 'map':
        return [range.keys, range.values];
      case 'parameter':
        this.unification.accepts([range], [DYN]);
        return [DYN, DYN];
      case 'dyn':
      case 'error':
        return [DYN, DYN];
      default: {
        const reason = 'cannot be range of a comprehension (must be list, map, or dynamic)';
        const wrong = this.#wrong(at, `expression of type '${typeText(range)}' ${reason}`);
        return [wrong, wrong];
      }
    }
  }
}

/** Whether a value of `type` may be of the `wanted` type. */
export const isWanted = (type: ValueType, wanted: ValueType): boolean =>
  new Unification().accepts([wanted], [type]);

export function check(root: Node, scope: Names): Checked {
  const checker = new Checker(scope);
  const type = checker.unification.resolve(checker.check(root, new Map()), true);
  const { problems } = checker;
  return {
    root,
    type,
    problems,
    typeOf: (node) => checker.unification.resolve(checker.types.get(node) ?? DYN, true),
    overloadsOf: (node) => checker.calls.get(node) ?? [],
    nameOf: (node) => checker.names.get(node),
    variableType: scope.variable,
  };
}

// CEL macros: calls that bind variables, or inspect the syntax of their argument.

import { SyntaxProblem } from './syntax-error.ts';
import type { BindNode, CallNode, LoopName, LoopNode, Node } from './syntax-tree.ts';

/** The macros of each library. */
export const MACROS = {
  standard: ['has', 'all', 'exists', 'exists_one', 'existsOne', 'filter', 'map'],
  optionals: ['optMap', 'optFlatMap'],
  twoVariables: [
    'all2',
    'exists2',
    'existsOne2',
    'transformList',
    'transformMap',
    'transformMapEntry',
  ],
  lists: ['sortBy'],
  bindings: ['bind'],
} as const;

export type MacroName = (typeof MACROS)[keyof typeof MACROS][number];

function variableOf(node: Node, name = ''): string {
  if (node.kind === 'name' && !node.name.startsWith('.')) return node.name;
  const isBuilding = name === 'map' || name === 'filter';
  const problem = isBuilding ? 'argument is not an identifier' : 'argument must be a simple name';
  throw new SyntaxProblem(node.at, problem);
}

const loop = (
  { at, target }: CallNode,
  name: LoopName,
  variables: readonly Node[],
  condition: Node | undefined,
  result: Node | undefined,
): LoopNode => {
  const names = variables.map((variable) => variableOf(variable, name));
  if (names.length === 2 && names[0] === names[1]) {
    throw new SyntaxProblem(variables[1]!.at, `duplicate variable name: ${names[0]}`);
  }
  return { kind: 'loop', loop: name, range: target!, variables: names, condition, result, at };
};

const bind = (
  at: number,
  variant: BindNode['variant'],
  variable: string,
  value: Node,
  body: Node,
): BindNode => ({ kind: 'bind', variant, variable, value, body, at });

const ONE: Readonly<Record<string, LoopName>> = {
  all: 'all',
  exists: 'exists',
  exists_one: 'existsOne',
  existsOne: 'existsOne',
  filter: 'filter',
};
const BUILDING: ReadonlySet<string> = new Set([
  'transformList',
  'transformMap',
  'transformMapEntry',
]);
const SORTED = '@sorted';

/** The macro's expansion, or `undefined` for an ordinary call. */
export function expandMacro(call: CallNode, macros: ReadonlySet<MacroName>): Node | undefined {
  const { name, target, args, at } = call;
  const has = (macro: string): boolean => macros.has(macro as MacroName);
  const [first, second, third, fourth] = args;
  if (target === undefined) {
    if (name !== 'has' || args.length !== 1 || !has(name)) return undefined;
    if (first!.kind === 'select' && first!.mode === 'value') {
      return { ...first!, mode: 'presence', at };
    }
    throw new SyntaxProblem(first!.at, 'invalid argument to has() macro');
  }
  if (args.length === 2) {
    if (has(name) && name in ONE) return loop(call, ONE[name]!, [first!], second, undefined);
    if (name === 'map' && has(name)) return loop(call, 'map', [first!], undefined, second);
    if ((name === 'optMap' || name === 'optFlatMap') && has(name)) {
      return bind(at, name, variableOf(first!), target, second!);
    }
    if (name === 'sortBy' && has(name)) {
      const list: Node = { kind: 'name', name: SORTED, at: target.at };
      const keys = loop({ ...call, target: list }, 'map', [first!], undefined, second);
      const sorted: Node = { ...call, name: '@sortByAssociatedKeys', target: list, args: [keys] };
      return bind(at, 'bind', SORTED, target, sorted);
    }
  }
  if (args.length === 3) {
    if (name === 'map' && has(name)) return loop(call, 'map', [first!], second, third);
    if (name === 'bind' && has(name) && target.kind === 'name' && target.name === 'cel') {
      return bind(at, 'bind', variableOf(first!), second!, third!);
    }
    const two = name === 'exists_one' ? 'existsOne' : name;
    if (name !== 'filter' && name in ONE && has(`${two}2`)) {
      return loop(call, ONE[name]!, [first!, second!], third, undefined);
    }
    if (BUILDING.has(name) && has(name)) {
      return loop(call, name as LoopName, [first!, second!], undefined, third);
    }
  }
  if (args.length === 4 && BUILDING.has(name) && has(name)) {
    return loop(call, name as LoopName, [first!, second!], third, fourth);
  }
  return undefined;
}

// Validates well-typed literals: invalid durations and timestamps, mixed lists, and the arguments of format().

import type { Problem } from '../syntax/syntax-error.ts';
import { childrenOf, type CallNode, type Node } from '../syntax/syntax-tree.ts';
import { parseDuration, parseTimestamp, timestampOf } from '../times.ts';
import { userPattern } from '../../values/user-pattern.ts';
import { heldBy, typeText, type ValueType } from '../value-type.ts';
import type { Value } from '../values.ts';
import type { Checked } from './checker.ts';

const SECOND = 1_000_000_000n;

function isPossible(read: (text: string) => unknown, value: Value): boolean {
  if (typeof value !== 'string') return true;
  try {
    read(value);
    return true;
  } catch {
    return false;
  }
}

function isMoment(value: Value): boolean {
  if (typeof value !== 'number') return isPossible(parseTimestamp, value);
  return isPossible(() => timestampOf(BigInt(value) * SECOND), '');
}

/** For each function, a test of whether its last argument is valid. */
const TESTS: Readonly<Record<string, (value: Value) => boolean>> = {
  duration: (value) => isPossible(parseDuration, value),
  timestamp: isMoment,
  matches: (value) => typeof value !== 'string' || userPattern(value).ok,
};

function literalProblem({ name, args }: CallNode): Problem | undefined {
  const arg = args.at(-1);
  if (arg?.kind !== 'literal' || !Object.hasOwn(TESTS, name) || TESTS[name]!(arg.value)) {
    return undefined;
  }
  return { at: arg.at, message: `invalid ${name} argument` };
}

const CLAUSE = /%(?:%|(?:\.\d+)?[sdfebxXo])/g;

/** Checks that a format() call has as many arguments as formatting clauses. */
function formatProblem({ name, target, args, at }: CallNode): Problem | undefined {
  const given = args[0];
  if (name !== 'format' || given?.kind !== 'list') return undefined;
  if (target?.kind !== 'literal' || typeof target.value !== 'string') return undefined;
  const clauses = (target.value.match(CLAUSE) ?? []).filter((clause) => clause !== '%%');
  const invalid = /%/.exec(target.value.replaceAll(CLAUSE, ''));
  if (invalid !== null) {
    const message = 'could not parse formatting clause: there are %s %d %f %e %b %x %X %o %%';
    return { at, message };
  }
  const wanted = clauses.length;
  const found = given.items.length;
  if (found < wanted) return { at, message: `index ${found} out of range` };
  const counts = `(expected ${wanted}, got ${found})`;
  const message = `too many arguments supplied to string.format ${counts}`;
  return found > wanted ? { at, message } : undefined;
}

interface Part {
  readonly node: Node;
  readonly isOptional: boolean;
}

/** All elements of a list or map literal must have the type of the first element. */
function* mixedParts(parts: readonly Part[], typeOf: Checked['typeOf']): Generator<Problem> {
  const types = parts.map(({ node, isOptional }): ValueType => {
    const type = typeOf(node);
    return isOptional ? (heldBy(type) ?? type) : type;
  });
  for (const [i, type] of types.entries()) {
    const expected = typeText(types[0]!);
    const found = typeText(type);
    if (expected === found) continue;
    yield { at: parts[i]!.node.at, message: `expected type '${expected}' but found '${found}'` };
  }
}

/** `mayMix` is for lists and maps within format(), which takes all kinds of values. */
export function literalProblems(checked: Checked, mayMix: boolean): readonly Problem[] {
  const { typeOf } = checked;
  const found: Problem[] = [];
  const visit = (node: Node, isFree: boolean): void => {
    if (node.kind === 'call') {
      const problem = literalProblem(node) ?? formatProblem(node);
      if (problem !== undefined) found.push(problem);
    }
    if (node.kind === 'list' && !isFree) {
      const parts = node.items.map(({ value, isOptional }) => ({ node: value, isOptional }));
      found.push(...[...mixedParts(parts, typeOf)].slice(0, 1));
    }
    if (node.kind === 'map' && !isFree) {
      const keys = node.entries.map(({ key }) => ({ node: key, isOptional: false }));
      const values = node.entries.map(({ value, isOptional }) => ({ node: value, isOptional }));
      found.push(...mixedParts(keys, typeOf), ...mixedParts(values, typeOf));
    }
    const isWithin = isFree || (node.kind === 'call' && node.name === 'format');
    for (const child of childrenOf(node)) visit(child, isWithin);
  };
  visit(checked.root, mayMix);
  return found;
}

// Paths of printer columns, in the part of JSONPath that Kubernetes has for them:
//
//   .spec.size   .metadata.annotations['a.b']   .items[0]   .items[*].name   .conditions[?(@.type=="Ready")].status
//
// These paths come from users and run inside the peer. The CLI's evaluator is therefore not used: its `..` and unions
// can take exponential time.

import { isObject } from '../../../runtime/index.ts';

type Step = (value: unknown) => readonly unknown[];

/** All values at the path. */
export type JsonPath = (object: unknown) => readonly unknown[];

const fieldStep =
  (name: string): Step =>
  (value) =>
    isObject(value) && Object.hasOwn(value, name) ? [value[name]] : [];

const everyStep: Step = (value) =>
  Array.isArray(value) ? value : isObject(value) ? Object.values(value) : [];

const indexStep =
  (index: number): Step =>
  (value) => {
    const item: unknown = Array.isArray(value) ? value.at(index) : undefined;
    return item === undefined ? [] : [item];
  };

const rangeStep =
  (from: string, to: string): Step =>
  (value) =>
    Array.isArray(value) ? value.slice(Number(from), to === '' ? undefined : Number(to)) : [];

const TESTS: Readonly<Record<string, (left: unknown, right: unknown) => boolean>> = {
  '==': (left, right) => left === right,
  '!=': (left, right) => left !== right,
  '<': (left, right) => typeof left === typeof right && (left as number) < (right as number),
  '<=': (left, right) => typeof left === typeof right && (left as number) <= (right as number),
  '>': (left, right) => typeof left === typeof right && (left as number) > (right as number),
  '>=': (left, right) => typeof left === typeof right && (left as number) >= (right as number),
};

const LITERAL = /^(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|(true|false|-?\d+(?:\.\d+)?))$/s;

const unescaped = (text: string): string => text.replaceAll(/\\(.)/gs, '$1');

function literalOf(text: string): { readonly value: unknown } | undefined {
  const found = LITERAL.exec(text);
  if (found === null) return undefined;
  const [, single, double, plain] = found;
  return { value: plain === undefined ? unescaped(single ?? double!) : JSON.parse(plain) };
}

/** `@.type=="Ready"`, or `@.type` alone for items that have the field. */
function filterStep(text: string): Step | undefined {
  const found = /^@([^=!<>]*?)\s*(?:(==|!=|<=|>=|<|>)\s*(.+))?$/s.exec(text.trim());
  const path = found === null ? undefined : parseJsonPath(found[1]!.trim());
  if (path === undefined) return undefined;
  const [, , operator, right] = found!;
  const items = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
  if (operator === undefined)
    return (value) => items(value).filter((item) => path(item).length > 0);
  const literal = literalOf(right!.trim());
  if (literal === undefined) return undefined;
  const test = TESTS[operator]!;
  return (value) =>
    items(value).filter((item) => path(item).some((left) => test(left, literal.value)));
}

const STEP =
  /\.?\[\s*(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|(\*)|(-?\d+)|(-?\d*):(-?\d*)|\?\(((?:"[^"]*"|'[^']*'|[^"')])*)\))\s*\]|\.(\*)|\.?((?:[^.[\]\\]|\\.)+)|\./gsy;

/** The maximum length of a path, because the regular expressions that parse it may take quadratic time. */
const LENGTH_LIMIT = 2_048;

/** Undefined for a path that is not understood, or too long. */
export function parseJsonPath(text: string): JsonPath | undefined {
  if (text.length > LENGTH_LIMIT) return undefined;
  const steps: Step[] = [];
  let end = 0;
  for (const found of text.matchAll(STEP)) {
    const [token, single, double, every, index, from, to, filter, all, name] = found;
    end = found.index + token.length;
    const quoted = single ?? double;
    if (quoted !== undefined) steps.push(fieldStep(unescaped(quoted)));
    else if (every !== undefined || all !== undefined) steps.push(everyStep);
    else if (index !== undefined) steps.push(indexStep(Number(index)));
    else if (from !== undefined) steps.push(rangeStep(from, to!));
    else if (name !== undefined) steps.push(fieldStep(unescaped(name)));
    else if (filter !== undefined) {
      const step = filterStep(filter);
      if (step === undefined) return undefined;
      steps.push(step);
    } else if (text !== '.') return undefined;
  }
  if (end !== text.length) return undefined;
  return (object) =>
    steps.reduce<readonly unknown[]>((values, step) => values.flatMap(step), [object]);
}

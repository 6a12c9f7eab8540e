// Evaluates a JSONPath template on an object, and formats the result as kubectl does.

import { isObject } from '../../../runtime/index.ts';
import type { Operator, Path, Piece, Step, Test } from './template.ts';
import { TemplateError } from './template.ts';

/** The elements of a list, or the values of an object in the order of their keys. */
function membersOf(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value as unknown[];
  if (!isObject(value)) return [];
  return Object.keys(value)
    .sort()
    .map((key) => value[key]);
}

const withAllBelow = (value: unknown): readonly unknown[] => [
  value,
  ...membersOf(value).flatMap(withAllBelow),
];

function listOf(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value as unknown[];
  if (value === undefined || value === null) return [];
  throw new TemplateError(`${JSON.stringify(value)} is not a list`);
}

function at(value: unknown, index: number): readonly unknown[] {
  const list = listOf(value);
  if (value === undefined || value === null) return [];
  const position = index < 0 ? list.length + index : index;
  if (position in list) return [list[position]];
  throw new TemplateError(`index ${index} is out of range for a list of ${list.length}`);
}

function compare(operator: Operator, left: unknown, right: unknown): boolean {
  if (typeof left !== typeof right || typeof left === 'object') {
    throw new TemplateError(`${valueText(left)} cannot be compared with ${valueText(right)}`);
  }
  const [a, b] = [left, right] as [number, number];
  switch (operator) {
    case '==':
      return a === b;
    case '!=':
      return a !== b;
    case '<':
      return a < b;
    case '<=':
      return a <= b;
    case '>':
      return a > b;
    case '>=':
      return a >= b;
  }
}

function passes({ left, compared }: Test, value: unknown): boolean {
  const found = evaluatePath(left, value);
  if (compared === undefined || found.length === 0) return found.length > 0;
  const against = evaluatePath(compared.right, value);
  if (against.length === 0) return false;
  if (found.length > 1 || against.length > 1) {
    throw new TemplateError('a filter can compare only single values, not lists');
  }
  return compare(compared.operator, found[0], against[0]);
}

function take(step: Step, values: readonly unknown[]): readonly unknown[] {
  switch (step.type) {
    case 'value':
      return [step.value];
    case 'field':
      return values.flatMap((value) =>
        isObject(value) && Object.hasOwn(value, step.name) ? [value[step.name]] : [],
      );
    case 'all':
      return values.flatMap(membersOf);
    case 'below':
      return values.flatMap(withAllBelow);
    case 'index':
      return values.flatMap((value) => at(value, step.at));
    case 'slice':
      return values.flatMap((value) =>
        listOf(value)
          .slice(step.from, step.to)
          .filter((_, index) => index % step.step === 0),
      );
    case 'union':
      return step.paths.flatMap((path) => values.flatMap((value) => evaluatePath(path, value)));
    case 'filter':
      return values.flatMap((value) =>
        (Array.isArray(value) ? (value as unknown[]) : []).filter((one) => passes(step.test, one)),
      );
  }
}

/** Repeated `..` and unions select the same values again and again, which would take exponential time. */
const REPETITION_LIMIT = 16;
const ALWAYS_ALLOWED = 10_000;

/** All values at a path. Empty if there are none. Throws TemplateError. */
export function evaluatePath(path: Path, root: unknown): readonly unknown[] {
  let limit: number | undefined;
  return path.reduce<readonly unknown[]>(
    (values, step) => {
      const next = take(step, values);
      if (next.length <= ALWAYS_ALLOWED) return next;
      limit ??= REPETITION_LIMIT * withAllBelow(root).length;
      if (next.length <= limit) return next;
      const why = `the path selects more than ${REPETITION_LIMIT} times as many values as the object has`;
      throw new TemplateError(`${why}: use .. and unions less often`);
    },
    [root],
  );
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (!isObject(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, sorted(value[key])]));
}

/** Texts and numbers are printed as they are, and everything else as JSON, with the HTML escapes of kubectl. */
export function valueText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value);
  return JSON.stringify(sorted(value)).replaceAll(
    /[<>&\u2028\u2029]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Fills in the template. Throws TemplateError. */
export function fillTemplate(pieces: readonly Piece[], value: unknown): string {
  const write = (piece: Piece): string => {
    switch (piece.type) {
      case 'text':
        return piece.text;
      case 'path':
        return evaluatePath(piece.path, value).map(valueText).join(' ');
      case 'range':
        return evaluatePath(piece.path, value)
          .map((one) => fillTemplate(piece.body, one))
          .join('');
    }
  };
  return pieces.map(write).join('');
}

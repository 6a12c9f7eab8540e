// String functions, as in version 2 of cel-go's extension: substring, split, replace, format and others.

import type { Budget } from '../budget.ts';
import { lengthOf, unitIndexOf } from '../characters.ts';
import { itemSizeOf, type Bound } from '../cost/bound.ts';
import { CHARACTER_COST, perCharacter } from '../cost/prices.ts';
import { product, together, UNBOUNDED, type SizeRange } from '../cost/size-range.ts';
import { ExpressionError, noSuchOverload } from '../expression-error.ts';
import { List } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';
import { formatted } from './text-format.ts';

const outOfRange = (index: number): ExpressionError =>
  new ExpressionError(`index out of range: ${index}`);

/** The character's UTF-16 index; one past the last character is allowed. */
function checkedIndex(text: string, index: number): number {
  const position = index < 0 ? undefined : unitIndexOf(text, index);
  if (position === undefined) throw outOfRange(index);
  return position;
}

function charAt(text: string, index: number): string {
  const code = text.codePointAt(checkedIndex(text, index));
  return code === undefined ? '' : String.fromCodePoint(code);
}

function substring(text: string, start: number, end?: number): string {
  if (end !== undefined && start > end) {
    throw new ExpressionError(`invalid substring range. start: ${start}, end: ${end}`);
  }
  const from = checkedIndex(text, start);
  return text.slice(from, end === undefined ? undefined : checkedIndex(text, end));
}

function indexOf(text: string, part: string, from = 0): number {
  if (from < 0) throw outOfRange(from);
  const start = unitIndexOf(text, from);
  if (start === undefined) return part === '' ? lengthOf(text) : -1;
  const position = text.indexOf(part, start);
  return position === -1 ? -1 : lengthOf(text.slice(0, position));
}

function lastIndexOf(text: string, part: string, from?: number): number {
  if (from !== undefined && from < 0) throw outOfRange(from);
  const start = from === undefined ? text.length : unitIndexOf(text, from);
  if (part === '') return start === undefined ? lengthOf(text) : lengthOf(text.slice(0, start));
  if (start === undefined || (from !== undefined && start >= text.length)) return -1;
  const position = text.lastIndexOf(part, start);
  return position === -1 ? -1 : lengthOf(text.slice(0, position));
}

/** Splits into at most `limit` pieces; the last piece holds the rest of the string. */
function split(text: string, separator: string, limit = -1): List {
  if (limit === 0) return new List([]);
  const pieces = separator === '' ? Array.from(text) : text.split(separator);
  if (limit < 0 || pieces.length <= limit) return new List(pieces);
  return new List([...pieces.slice(0, limit - 1), pieces.slice(limit - 1).join(separator)]);
}

function replace(budget: Budget, text: string, part: string, by: string, limit = -1): string {
  const pieces = part === '' ? ['', ...Array.from(text)] : text.split(part);
  if (part === '' && text !== '') pieces.push('');
  const positions = part === '' ? Math.max(1, pieces.length - 1) : pieces.length - 1;
  const count = limit < 0 || limit > positions ? positions : limit;
  // The result may be much longer than the arguments, so its growth is charged too.
  budget.spend(Math.max(0, Math.floor((count * by.length - text.length) * CHARACTER_COST)));
  if (text === '' && part === '') return count > 0 ? by : '';
  const start = pieces.slice(0, count + 1);
  const rest = pieces.slice(count + 1);
  return [start.join(by), ...rest].join(part);
}

function join(budget: Budget, list: List, separator = ''): string {
  const texts = list.toArray().map((item) => {
    if (typeof item !== 'string') throw noSuchOverload();
    return item;
  });
  const gaps = Math.max(0, texts.length - 1);
  const size = texts.reduce((all, { length }) => all + length, gaps * separator.length);
  budget.spend(Math.ceil(size * 2 * CHARACTER_COST));
  return texts.join(separator);
}

const ESCAPES: Readonly<Record<string, string>> = {
  '\u0007': String.raw`\a`,
  '\b': String.raw`\b`,
  '\f': String.raw`\f`,
  '\n': String.raw`\n`,
  '\r': String.raw`\r`,
  '\t': String.raw`\t`,
  '\v': String.raw`\v`,
  '\\': String.raw`\\`,
  '"': String.raw`\"`,
};

const quote = (text: string): string =>
  // Lone surrogates become the replacement character when converted to bytes and back.
  `"${Buffer.from(text)
    .toString()
    // oxlint-disable-next-line no-control-regex
    .replaceAll(/[\u0007\b\f\n\r\t\v\\"]/g, (sign) => ESCAPES[sign]!)}"`;

/** The maximum length of a string after all replacements. */
function replacedSize(
  { size: text }: Bound,
  { size: part }: Bound,
  { size: by }: Bound,
): SizeRange {
  const size = (whole: number, piece: number, other: number, isGrowing: boolean): number => {
    if (piece === 0) return (whole + 1) * other + whole;
    return isGrowing ? Math.ceil(whole / piece) * other : whole;
  };
  return {
    least: size(text.least, part.most, by.least, part.most > by.least),
    most: Math.min(UNBOUNDED, size(text.most, part.least, by.most, by.most > part.least)),
  };
}

function joinedSize(list: Bound, separator?: Bound): SizeRange {
  const { least, most } = list.size;
  const gaps = { least: Math.max(0, least - 1), most: Math.max(0, most - 1) };
  const whole = product(list.size, itemSizeOf(list));
  return separator === undefined ? whole : together(whole, product(separator.size, gaps));
}

/** White space as Go defines it. JavaScript's own trim() differs in two characters. */
const SPACE = /[\t-\r \u0085\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]/;

function trimmed(text: string): string {
  let end = text.length;
  while (end > 0 && SPACE.test(text[end - 1]!)) end--;
  let start = 0;
  while (start < end && SPACE.test(text[start]!)) start++;
  return text.slice(start, end);
}

const twice = (size: number): number => Math.ceil(size * 2 * CHARACTER_COST);
const sameSize = { cost: perCharacter, size: ({ size }: Bound) => size };
const replacing = { spend: replace, cost: twice, size: replacedSize };
const splitting = {
  run: split,
  cost: twice,
  size: ({ size }: Bound, _?: Bound, limit?: Bound) => ({
    least: 0,
    most: typeof limit?.literal === 'number' && limit.literal >= 0 ? limit.literal : size.most,
  }),
};
const joining = {
  spend: join,
  cost: () => 0,
  worst: (list: Bound, separator?: Bound) => perCharacter(joinedSize(list, separator).most),
  size: joinedSize,
};

export const strings: Library = {
  overloads: overloadsOf({
    'string.charAt(int): string': charAt,
    'string.indexOf(string): int': { run: indexOf, cost: perCharacter },
    'string.indexOf(string, int): int': { run: indexOf, cost: perCharacter },
    'string.lastIndexOf(string): int': { run: lastIndexOf, cost: perCharacter },
    'string.lastIndexOf(string, int): int': { run: lastIndexOf, cost: perCharacter },
    'string.lowerAscii(): string': {
      run: (text: string) => text.replaceAll(/[A-Z]+/g, (part) => part.toLowerCase()),
      ...sameSize,
    },
    'string.upperAscii(): string': {
      run: (text: string) => text.replaceAll(/[a-z]+/g, (part) => part.toUpperCase()),
      ...sameSize,
    },
    'string.trim(): string': { run: trimmed, ...sameSize },
    'string.substring(int): string': { run: substring, ...sameSize },
    'string.substring(int, int): string': { run: substring, ...sameSize },
    'string.replace(string, string): string': replacing,
    'string.replace(string, string, int): string': replacing,
    'string.split(string): list(string)': splitting,
    'string.split(string, int): list(string)': splitting,
    'list(string).join(): string': joining,
    'list(string).join(string): string': joining,
    'string.format(list(dyn)): string': { spend: formatted, cost: perCharacter },
    'strings.quote(string): string': {
      run: quote,
      cost: perCharacter,
      size: ({ size }) => ({ least: size.least + 2, most: 2 * size.most + 2 }),
    },
  }),
};

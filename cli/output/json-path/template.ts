// Parses kubectl's dialect of JSONPath into a tree: `{range .items[*]}{.metadata.name}{"\n"}{end}`.
//
// The dialect differs from the standard: text stands outside of braces, `range` and `end` form loops, and a backslash
// escapes a dot in a key.

/** One step of a path, which leads from values to further values. */
export type Step =
  | { readonly type: 'field'; readonly name: string }
  | { readonly type: 'all' }
  | { readonly type: 'below' }
  | { readonly type: 'index'; readonly at: number }
  | {
      readonly type: 'slice';
      readonly from: number | undefined;
      readonly to: number | undefined;
      readonly step: number;
    }
  | { readonly type: 'union'; readonly paths: readonly Path[] }
  | { readonly type: 'filter'; readonly test: Test }
  | { readonly type: 'value'; readonly value: string | number | boolean };

export type Path = readonly Step[];

const OPERATORS = ['==', '!=', '<=', '>=', '<', '>'] as const;
export type Operator = (typeof OPERATORS)[number];

/** `@.a == "b"` compares values, and `@.a` alone tests whether the field exists. */
export interface Test {
  readonly left: Path;
  readonly compared?: { readonly operator: Operator; readonly right: Path };
}

/** A piece of a template. */
export type Piece =
  | { readonly type: 'text'; readonly text: string }
  | { readonly type: 'path'; readonly path: Path }
  | { readonly type: 'range'; readonly path: Path; readonly body: readonly Piece[] };

/** An error in a template, with a message for the user. */
export class TemplateError extends Error {}

const SPACE = /\s/;
const END_OF_NAME = /[\s.,[\]$@{}]/;

/** The position of the closing quote for the one at `open`. */
function closingQuote(text: string, open: number): number {
  for (let at = open + 1; at < text.length; at++) {
    if (text[at] === '\\') at++;
    else if (text[at] === text[open]) return at;
  }
  throw new TemplateError(`${text.slice(open)} lacks its closing quote`);
}

/** The position of the first of `marks` outside of quotes, or -1. */
function findUnquoted(text: string, marks: string, start: number): number {
  for (let at = start; at < text.length; at++) {
    if (text.startsWith(marks, at)) return at;
    if (text[at] === '\\') at++;
    else if (text[at] === '"' || text[at] === "'") at = closingQuote(text, at);
  }
  return -1;
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r' };

/** Replaces the escapes in a quoted text. */
const unquote = (text: string): string =>
  text.replaceAll(
    /\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|(.))/gs,
    (_, byte?: string, unit?: string, one?: string) =>
      one === undefined
        ? String.fromCharCode(Number.parseInt(byte ?? unit!, 16))
        : (ESCAPES[one] ?? one),
  );

function parseTest(text: string): Test {
  const positions = ['!', '<', '>', '='].map((mark) => findUnquoted(text, mark, 0));
  const at = Math.min(...positions.map((position) => (position < 0 ? text.length : position)));
  if (at === text.length) return { left: parsePath(text) };
  const operator = /^[!<>=~]+/.exec(text.slice(at))![0];
  if (!(OPERATORS as readonly string[]).includes(operator)) {
    throw new TemplateError(
      `${operator} is not a comparison operator: use one of ${OPERATORS.join(' ')}`,
    );
  }
  const right = parsePath(text.slice(at + operator.length));
  return {
    left: parsePath(text.slice(0, at)),
    compared: { operator: operator as Operator, right },
  };
}

/** Parses the content of brackets: `*`, `0`, `-1`, `0:3:2`, `'key'`, or several of them. */
function parseBracket(text: string): Path {
  const parts: string[] = [];
  for (let from = 0; from <= text.length;) {
    const comma = findUnquoted(text, ',', from);
    parts.push(text.slice(from, comma < 0 ? undefined : comma).trim());
    from = comma < 0 ? text.length + 1 : comma + 1;
  }
  if (parts.length > 1) return [{ type: 'union', paths: parts.map(parseBracket) }];
  const [only = ''] = parts;
  if (only === '*') return [{ type: 'all' }];
  const key = /^'([^']*)'$|^"([^"]*)"$/.exec(only);
  if (key !== null) return parsePath(`.${key[1] ?? key[2]}`);
  if (/^-?\d+$/.test(only)) return [{ type: 'index', at: Number(only) }];
  const slice = /^(-?\d*):(-?\d*)(?::(-?\d*))?$/.exec(only);
  if (slice === null) throw new TemplateError(`[${only}] is neither an index, a range nor a 'key'`);
  const [, from, to, step] = slice.map((part) => (part ? Number(part) : undefined));
  if (step !== undefined && step < 1)
    throw new TemplateError(`the step of [${only}] must be greater than 0`);
  return [{ type: 'slice', from, to, step: step ?? 1 }];
}

/** The parsed steps, and where the text continues. */
interface Read {
  readonly steps: Path;
  readonly end: number;
}

function readBracket(text: string, at: number): Read {
  const isFilter = text.startsWith('[?(', at);
  const end = isFilter ? findUnquoted(text, ')]', at + 3) : findUnquoted(text, ']', at + 1);
  if (end < 0) throw new TemplateError(`${text.slice(at)} lacks its closing bracket`);
  if (!isFilter) return { steps: parseBracket(text.slice(at + 1, end)), end: end + 1 };
  return { steps: [{ type: 'filter', test: parseTest(text.slice(at + 3, end)) }], end: end + 2 };
}

function readField(text: string, at: number): Read {
  const isBelow = text[at + 1] === '.';
  const start = at + (isBelow ? 2 : 1);
  let end = start;
  while (end < text.length && !END_OF_NAME.test(text[end]!)) end += text[end] === '\\' ? 2 : 1;
  const name = text.slice(start, end).replaceAll(/\\(.)/g, '$1');
  const steps: Step[] = isBelow ? [{ type: 'below' }] : [];
  if (name === '*') steps.push({ type: 'all' });
  else if (name !== '') steps.push({ type: 'field', name });
  return { steps, end };
}

function readWord(text: string, at: number): Read {
  const word = /^[\w+-][\w.]*/.exec(text.slice(at))?.[0] ?? '';
  const isTruth = word === 'true' || word === 'false';
  if (isTruth || /^[+-]?\d+(\.\d+)?$/.test(word)) {
    const value = isTruth ? word === 'true' : Number(word);
    return { steps: [{ type: 'value', value }], end: at + word.length };
  }
  const hint = word === '' ? '' : `: a field begins with a dot, .${word}`;
  throw new TemplateError(`${JSON.stringify(word || text[at])} is not understood${hint}`);
}

function readQuoted(text: string, at: number): Read {
  const end = closingQuote(text, at);
  return { steps: [{ type: 'value', value: unquote(text.slice(at + 1, end)) }], end: end + 1 };
}

/** Parses an expression without its braces. Throws TemplateError. */
export function parsePath(text: string): Path {
  const steps: Step[] = [];
  for (let at = 0; at < text.length;) {
    const one = text[at]!;
    // Both `$` and `@` stand for the value on which the expression is evaluated.
    if (SPACE.test(one) || one === '@' || one === '$') {
      at++;
      continue;
    }
    const readers: Readonly<Record<string, typeof readField>> = {
      '.': readField,
      '[': readBracket,
      '"': readQuoted,
      "'": readQuoted,
    };
    const read = (readers[one] ?? readWord)(text, at);
    steps.push(...read.steps);
    at = read.end;
  }
  return steps;
}

type Part = { readonly type: 'text' | 'action'; readonly text: string };

/** Splits a template into the text outside of braces and the expressions inside. */
function partsOf(template: string): readonly Part[] {
  const found: Part[] = [];
  for (let at = 0; at < template.length;) {
    const open = template.indexOf('{', at);
    const text = template.slice(at, open < 0 ? undefined : open);
    if (text !== '') found.push({ type: 'text', text });
    if (open < 0) break;
    const close = findUnquoted(template, '}', open + 1);
    if (close < 0) throw new TemplateError(`${template.slice(open)} lacks its closing brace`);
    found.push({ type: 'action', text: template.slice(open + 1, close).trim() });
    at = close + 1;
  }
  return found;
}

/** Parses a whole template. Throws TemplateError. */
export function parseTemplate(template: string): readonly Piece[] {
  const whole: Piece[] = [];
  const open: Piece[][] = [whole];
  for (const { type, text } of partsOf(template)) {
    const inner = open.at(-1)!;
    if (type === 'text') inner.push({ type, text });
    else if (/^range\b/.test(text)) {
      const body: Piece[] = [];
      inner.push({ type: 'range', path: parsePath(text.slice('range'.length)), body });
      open.push(body);
    } else if (text !== 'end') inner.push({ type: 'path', path: parsePath(text) });
    else if (open.length > 1) open.pop();
    else throw new TemplateError('{end} has no matching {range …}');
  }
  if (open.length > 1) throw new TemplateError('{range …} lacks its {end}');
  return whole;
}

/**
 * Parses an expression in the forms that kubectl's flags accept: `{.metadata.name}`, `.metadata.name` or
 * `metadata.name`.
 */
export function parseLoosePath(text: string): Path {
  const inner = /^\{(.*)\}$/s.exec(text)?.[1] ?? text;
  return parsePath(/^[.[@$]/.test(inner) ? inner : `.${inner}`);
}

// Writes YAML that all parsers read in the same way, both for YAML 1.1, as in kubectl, and for YAML 1.2. Pure.

import { Document, visit } from 'yaml';
import { int64BoundOf } from '../int64.ts';
import { readScalar } from './scalar.ts';

/** YAML 1.1 reads these as other values: numbers in base 60 such as `12:30`, and the signs `=` and `<<`. */
const OTHERWISE_READ = /^([-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?|=|<<)$/;

/** Characters that are line ends in YAML 1.1 only, or that it does not allow in text. */
const TO_ESCAPE = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** kubectl cannot detect the indentation of a block that begins with a tab or only contains spaces. */
const NO_BLOCK = /^\s*(\t|$)/;

const needsQuotes = (text: string): boolean =>
  readScalar(text) !== text ||
  OTHERWISE_READ.test(text) ||
  NO_BLOCK.test(text) ||
  text.search(TO_ESCAPE) >= 0;

const escaped = (text: string): string =>
  text.replaceAll(TO_ESCAPE, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Writes one document. Keys keep their order, and long lines are not wrapped. */
export function writeYaml(value: unknown): string {
  const document = new Document(value, { aliasDuplicateObjects: false });
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === 'string' && needsQuotes(node.value)) node.type = 'QUOTE_DOUBLE';
      if (typeof node.value === 'number') node.value = int64BoundOf(node.value) ?? node.value;
    },
  });
  // The characters to escape occur only inside quotes in the output, where escapes are allowed.
  return escaped(document.toString({ lineWidth: 0 }));
}

/** The most values that the library writes at once; it needs about 1 kB of memory for each. */
const PIECE_VALUES = 500;
/** This many characters of a string count as one value. */
const VALUE_LENGTH = 100;
/** Deeper than this, a long string is written on one line, because each line of a block would repeat the margin. */
const BLOCK_MARGIN_LIMIT = 16;

/** The number of values, counted only until it exceeds `PIECE_VALUES`. */
function weightOf(value: unknown): number {
  if (typeof value === 'string') return 1 + value.length / VALUE_LENGTH;
  if (typeof value !== 'object' || value === null) return 1;
  let weight = 1;
  for (const child of Array.isArray(value) ? value : Object.values(value)) {
    weight += weightOf(child);
    if (weight > PIECE_VALUES) break;
  }
  return weight;
}

/** Whether `yamlPieces` would divide this value. */
export const isLargeForYaml = (value: unknown): boolean => weightOf(value) > PIECE_VALUES;

/** The text before a value that begins on the next line. Keys above 1,024 characters need the explicit form. */
function headOf(key: string): string {
  const plain = writeYaml({ [key]: 0 });
  return plain.slice(0, -' 0\n'.length);
}

const indented = (text: string, margin: number): string =>
  margin === 0 ? text : text.replaceAll(/^(?=.)/gm, ' '.repeat(margin));

/** Writes a list or an object in pieces that each take little time and memory. Together they are one document. */
export function* yamlPieces(value: object, margin = 0): Generator<string> {
  const isList = Array.isArray(value);
  const children = value as Readonly<Record<string, unknown>>;
  let batch: (readonly [string, unknown])[] = [];
  let weight = 0;
  const flush = (): string => {
    if (batch.length === 0) return '';
    const part = isList ? batch.map(([, item]) => item) : Object.fromEntries(batch);
    batch = [];
    weight = 0;
    return indented(writeYaml(part), margin);
  };
  for (const key of isList ? value.keys() : Object.keys(value)) {
    const child = children[key];
    if (child === undefined && !isList) continue;
    const own = weightOf(child);
    const isBlock = typeof child === 'string' && margin <= BLOCK_MARGIN_LIMIT;
    if (own <= PIECE_VALUES || isBlock) {
      batch.push([String(key), child]);
      weight += own;
      if (weight >= PIECE_VALUES) yield flush();
      continue;
    }
    yield flush() + indented(isList ? '-' : headOf(String(key)), margin);
    if (typeof child === 'string') yield ` ${escaped(JSON.stringify(child))}\n`;
    else {
      yield '\n';
      yield* yamlPieces(child as object, margin + 2);
    }
  }
  yield flush();
}

// Finds the lines of a block that match a query. Pure.
//
// The block is scanned for the longest text first, and only the lines that contain it are tested in full.

import { userPattern } from '../../values/user-pattern.ts';
import type { PeerLogQuery } from './peer-query.ts';
import { literalIn } from './pattern-literal.ts';

/** The byte offsets of a line in its block. */
export interface LinePosition {
  readonly start: number;
  /** Where the line's text begins, after the timestamp, stream and tag. */
  readonly text: number;
  /** The end of the line, without its line feed. */
  readonly end: number;
}

export interface LineTest {
  /** Literals that a block must contain, ignoring case, to have a matching line. */
  readonly literals: readonly Uint8Array[];
  /** The matching lines of a block, oldest first. */
  readonly find: (block: Buffer) => Generator<LinePosition>;
}

interface Literal {
  /** The literal's UTF-8 bytes, as a string with one character per byte. */
  readonly bytes: string;
  readonly isAnyCase: boolean;
}

/** Smart case: a text without capital letters is matched case-insensitively. */
const isAnyCase = (text: string): boolean => text === text.toLowerCase();

const literalOf = (text: string, anyCase: boolean): Literal => ({
  bytes: Buffer.from(text).toString('latin1'),
  isAnyCase: anyCase,
});

const textTest = (text: string): ((line: string) => boolean) =>
  isAnyCase(text) ? (line) => line.toLowerCase().includes(text) : (line) => line.includes(text);

type Texts = Pick<PeerLogQuery, 'contains' | 'not' | 'regexp'>;

/** The expressions must be valid, which `userPattern` checks beforehand. */
export function lineTest({ contains, not, regexp }: Texts): LineTest {
  const wanted = contains.map(textTest);
  const unwanted = not.map(textTest);
  const patterns = regexp.flatMap((text) => {
    const pattern = userPattern(text);
    return pattern.ok ? [pattern] : [];
  });
  const isWanted = (line: string): boolean =>
    wanted.every((has) => has(line)) &&
    !unwanted.some((has) => has(line)) &&
    patterns.every((pattern) => pattern.test(line));
  const isTried = wanted.length + unwanted.length + patterns.length > 0;
  const literals = [
    ...contains.map((text) => literalOf(text, isAnyCase(text))),
    ...regexp.map((text) => literalOf(literalIn(text), false)),
  ].filter(({ bytes }) => bytes !== '');
  const lead = literals.reduce<Literal | undefined>(
    (longest, one) => (one.bytes.length > (longest?.bytes.length ?? 0) ? one : longest),
    undefined,
  );
  return {
    literals: literals.map(({ bytes }) => Buffer.from(bytes, 'latin1')),
    find: function* (block) {
      const positions = lead === undefined ? allLines(block) : linesWith(block, lead);
      for (const position of positions) {
        if (!isTried || isWanted(block.toString('utf8', position.text, position.end)))
          yield position;
      }
    },
  };
}

function* allLines(block: Buffer): Generator<LinePosition> {
  const lines = block.toString('latin1');
  for (let start = 0; start < lines.length;) {
    const position = lineAt(lines, start);
    yield position;
    start = position.end + 1;
  }
}

function* linesWith(
  block: Buffer,
  { bytes, isAnyCase: anyCase }: Literal,
): Generator<LinePosition> {
  const lines = block.toString('latin1');
  // Lower-casing never changes the length of these characters.
  const searched = anyCase ? lines.toLowerCase() : lines;
  const sought = anyCase ? bytes.toLowerCase() : bytes;
  for (let at = searched.indexOf(sought); at !== -1;) {
    const position = lineAt(lines, lines.lastIndexOf('\n', at) + 1);
    const isInText = at >= position.text;
    if (isInText) yield position;
    // A match before the line's text lies in the timestamp or the stream name, and does not count.
    at = searched.indexOf(sought, isInText ? position.end + 1 : position.text);
  }
}

function lineAt(lines: string, start: number): LinePosition {
  const found = lines.indexOf('\n', start);
  const end = found === -1 ? lines.length : found;
  let text = start;
  for (let field = 0; field < 3; field++) text = lines.indexOf(' ', text) + 1 || Infinity;
  // A line that was damaged has no other fields.
  return { start, text: text > end ? start : text, end };
}

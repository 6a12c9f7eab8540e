// Parses CEL literals: numbers within their limits, and strings with their escapes.

import { Double, intOf, Uint, type Value } from '../values.ts';
import { SyntaxProblem } from './syntax-error.ts';
import type { Token } from './tokens.ts';

const SIMPLE: Readonly<Record<string, number>> = {
  a: 7,
  b: 8,
  f: 12,
  n: 10,
  r: 13,
  t: 9,
  v: 11,
  '\\': 92,
  "'": 39,
  '"': 34,
  '`': 96,
  '?': 63,
};

const ESCAPE =
  /\\(?:x([0-9a-fA-F]{2})|X([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-3][0-7]{2})|([abfnrtv\\'"`?]))|\\/gy;

interface Unquoted {
  readonly body: string;
  readonly isRaw: boolean;
}

function unquoted(text: string): Unquoted {
  const start = /^(\w*)("""|'''|"|')/.exec(text)!;
  const body = text.slice(start[0].length, -start[2]!.length).replaceAll(/\r\n?/g, '\n');
  return { body, isRaw: /r/i.test(start[1]!) };
}

/** Calls `plain` for each piece without escapes, and `code` for each escaped character or byte. */
function eachPart(
  token: Token,
  body: string,
  plain: (text: string) => void,
  code: (code: number, isUnicode: boolean) => void,
): void {
  let at = 0;
  while (at < body.length) {
    const next = body.indexOf('\\', at);
    if (next !== at) plain(body.slice(at, next === -1 ? undefined : next));
    if (next === -1) return;
    ESCAPE.lastIndex = next;
    const found = ESCAPE.exec(body)!;
    const hex = found[1] ?? found[2] ?? found[3] ?? found[4];
    if (hex !== undefined) code(Number.parseInt(hex, 16), (found[3] ?? found[4]) !== undefined);
    else if (found[5] !== undefined) code(Number.parseInt(found[5], 8), false);
    else if (found[6] !== undefined) code(SIMPLE[found[6]]!, false);
    else {
      const sign = body.slice(next, next + 2);
      throw new SyntaxProblem(token.at, `Syntax error: unable to unescape string: "${sign}"`);
    }
    at = next + found[0].length;
  }
}

const isCharacter = (code: number): boolean =>
  code <= 0x10_ff_ff && !(code >= 0xd8_00 && code <= 0xdf_ff);

export function textOf(token: Token): string {
  const { body, isRaw } = unquoted(token.text);
  if (isRaw || !body.includes('\\')) return body;
  let text = '';
  eachPart(
    token,
    body,
    (piece) => (text += piece),
    (code) => {
      if (!isCharacter(code)) {
        throw new SyntaxProblem(token.at, 'Syntax error: invalid unicode code point');
      }
      text += String.fromCodePoint(code);
    },
  );
  return text;
}

export function bytesOf(token: Token): Uint8Array {
  const { body, isRaw } = unquoted(token.text);
  if (isRaw) return Buffer.from(body);
  const parts: Uint8Array[] = [];
  eachPart(
    token,
    body,
    (piece) => parts.push(Buffer.from(piece)),
    (code, isUnicode) =>
      parts.push(isUnicode ? Buffer.from(String.fromCodePoint(code)) : Uint8Array.of(code)),
  );
  return new Uint8Array(Buffer.concat(parts));
}

const MOST_INT = 2n ** 63n;
const MOST_UINT = 2n ** 64n;

export function numberOf({ kind, text, at }: Token, isNegative: boolean): Value {
  if (kind === 'double') {
    const value = Number(text);
    if (!Number.isFinite(value)) throw new SyntaxProblem(at, 'invalid double literal');
    return new Double(isNegative ? -value : value);
  }
  if (kind === 'uint') {
    const value = BigInt(text.slice(0, -1));
    if (value >= MOST_UINT) throw new SyntaxProblem(at, 'invalid uint literal');
    return new Uint(value);
  }
  const value = isNegative ? -BigInt(text) : BigInt(text);
  if (value >= MOST_INT || value < -MOST_INT) throw new SyntaxProblem(at, 'invalid int literal');
  return intOf(value);
}

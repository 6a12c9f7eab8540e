// The PromQL lexer: splits the text of a query into tokens.

import { errorAt } from '../query-error.ts';
import { readString } from './strings.ts';

export interface Token {
  /** Keywords also have the kind `name`: the parser tells them apart by position. */
  readonly kind: 'name' | 'number' | 'duration' | 'string' | 'sign' | 'end';
  /** The token's text. For a string literal, this is its value without quotes and escapes. */
  readonly text: string;
  readonly at: number;
}

/** Longer queries are refused. */
export const TEXT_LIMIT = 20_000;

const space = /(?:\s|#[^\n]*)*/y;
const duration = /(?:\d+(?:ms|[smhdwy]))+(?!\w)/y;
const number = /(?:0[xX][\da-fA-F_]+|(?:\d[\d_]*(?:\.[\d_]*)?|\.\d[\d_]*)(?:[eE][+-]?\d+)?)(?!\w)/y;
const name = /[a-zA-Z_:][\w:]*/y;
/** Between `[` and `]` a colon divides the range from the step. */
const nameInRange = /[a-zA-Z_]\w*/y;
const sign = /[=!]~|[=!<>]=|[-+*/%^=<>(){}[\],:@]/y;

function matchAt(pattern: RegExp, text: string, at: number): string {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? '';
}

export function tokensOf(text: string): readonly Token[] {
  if (text.length > TEXT_LIMIT) {
    throw errorAt(text, 0, `the query has ${text.length} characters, the limit is ${TEXT_LIMIT}`);
  }
  const tokens: Token[] = [];
  let inRange = false;
  let at = matchAt(space, text, 0).length;
  const take = (kind: Token['kind'], found: string): boolean => {
    if (found === '') return false;
    tokens.push({ kind, text: found, at });
    at += found.length;
    return true;
  };
  while (at < text.length) {
    if ('"\'`'.includes(text[at]!)) {
      const { value, end } = readString(text, at);
      tokens.push({ kind: 'string', text: value, at });
      at = end;
    } else if (
      !take('duration', matchAt(duration, text, at)) &&
      !take('number', matchAt(number, text, at)) &&
      !take('name', matchAt(inRange ? nameInRange : name, text, at)) &&
      !take('sign', matchAt(sign, text, at))
    ) {
      throw errorAt(text, at, `unexpected character ${JSON.stringify(text[at])}`);
    }
    const last = tokens.at(-1)!;
    if (last.kind === 'sign' && '[]'.includes(last.text)) inRange = last.text === '[';
    at += matchAt(space, text, at).length;
  }
  return [...tokens, { kind: 'end', text: '', at: text.length }];
}

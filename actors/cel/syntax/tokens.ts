// The CEL lexer: splits an expression into identifiers, numbers, quoted strings and operators.

import type { Problem } from './syntax-error.ts';

export type TokenKind =
  | 'name'
  | 'quotedName'
  | 'int'
  | 'uint'
  | 'double'
  | 'string'
  | 'bytes'
  | 'sign'
  | 'end';

export interface Token {
  readonly kind: TokenKind;
  readonly text: string;
  readonly at: number;
}

const WHITE = /(?:[ \t\r\n\f]|\/\/[^\n]*)+/y;
const NAME = /[A-Za-z_][A-Za-z0-9_]*/y;
const QUOTED_NAME = /`[A-Za-z0-9_.\-/ ]+`/y;
const NUMBER =
  /0[xX][0-9a-fA-F]+[uU]?|(?:[0-9]+\.[0-9]+|\.[0-9]+|[0-9]+(?=[eE][+-]?[0-9]))(?:[eE][+-]?[0-9]+)?|[0-9]+[uU]?/y;
const SIGN = /&&|\|\||[<>=!]=|[-+*/%<>!?:.,()[\]{}]/y;
const TEXT_START = /(?:[rR][bB]?|[bB][rR]?)?(?:"""|'''|"|')/y;

function textEnd(text: string, from: number, quote: string, isRaw: boolean): number {
  for (let at = from; at < text.length; at++) {
    if (text.startsWith(quote, at)) return at + quote.length;
    if (text[at] === '\\' && !isRaw) at++;
    else if (quote.length === 1 && (text[at] === '\n' || text[at] === '\r')) break;
  }
  return -1;
}

const numberKind = (text: string): TokenKind => {
  if (/[uU]$/.test(text)) return 'uint';
  return /^0[xX]/.test(text) || /^[0-9]+$/.test(text) ? 'int' : 'double';
};

export interface Tokens {
  readonly tokens: readonly Token[];
  /** Invalid characters are skipped, so that the rest is checked too. */
  readonly problems: readonly Problem[];
}

export function tokensOf(text: string): Tokens {
  const tokens: Token[] = [];
  const problems: Problem[] = [];
  let at = 0;
  const read = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    return pattern.exec(text)?.[0];
  };
  const add = (kind: TokenKind, found: string): void => {
    tokens.push({ kind, text: found, at });
    at += found.length;
  };
  for (;;) {
    at += read(WHITE)?.length ?? 0;
    if (at >= text.length) break;
    const start = read(TEXT_START);
    if (start !== undefined) {
      const quote = /["']+$/.exec(start)![0];
      const end = textEnd(text, at + start.length, quote, /r/i.test(start));
      if (end === -1) {
        at = skipped(text, at, /[^\r\n]*/y, problems);
        continue;
      }
      add(/b/i.test(start) ? 'bytes' : 'string', text.slice(at, end));
      continue;
    }
    const name = read(NAME);
    const number = name === undefined ? read(NUMBER) : undefined;
    const quoted = read(QUOTED_NAME);
    const sign = read(SIGN);
    if (name !== undefined) add('name', name);
    else if (number !== undefined) add(numberKind(number), number);
    else if (quoted !== undefined) add('quotedName', quoted);
    else if (sign !== undefined) add('sign', sign);
    else at = skipped(text, at, /[=&|]?[^]/uy, problems);
  }
  tokens.push({ kind: 'end', text: '<EOF>', at: text.length });
  return { tokens, problems };
}

/** Reports an invalid token, and returns the offset at which to continue. */
function skipped(text: string, at: number, pattern: RegExp, problems: Problem[]): number {
  pattern.lastIndex = at;
  const found = pattern.exec(text)![0];
  problems.push({ at, message: `Syntax error: token recognition error at: '${found}'` });
  return at + found.length;
}

// The parser's cursor over the tokens of a query.

import type { Steps } from '../leaf.ts';
import { errorAt } from '../query-error.ts';
import { tokensOf, type Token } from './tokens.ts';
import { PATTERN_SIZE_LIMIT, PATTERNS_TOO_LARGE } from '../label-pattern.ts';

/** How many operators, calls and parentheses a query may have. It also bounds how deep they nest. */
const PARTS_LIMIT = 500;
/** The maximum number of arguments of a call, matchers of a selector, or labels after `by`, `on` and the like. */
const LIST_LIMIT = 100;

export class Cursor {
  /** The steps of the query, to which `step()` and `range()` refer. */
  readonly steps: Steps;
  readonly #text: string;
  readonly #tokens: readonly Token[];
  #place = 0;
  #parts = 0;
  #patternSize = 0;

  constructor(text: string, steps: Steps) {
    this.steps = steps;
    this.#text = text;
    this.#tokens = tokensOf(text);
  }

  get next(): Token {
    return this.#tokens[this.#place]!;
  }

  take(): Token {
    const { next } = this;
    if (next.kind !== 'end') this.#place++;
    return next;
  }

  isSign(sign: string, ahead = 0): boolean {
    const token = this.#tokens[this.#place + ahead];
    return token?.kind === 'sign' && token.text === sign;
  }

  takeSign(sign: string): boolean {
    const found = this.isSign(sign);
    if (found) this.#place++;
    return found;
  }

  /** Keywords are case-insensitive. */
  isWord(word: string): boolean {
    return this.next.kind === 'name' && this.next.text.toLowerCase() === word;
  }

  /** Whether the next token is one of these keywords. */
  isWordAhead(...words: readonly string[]): boolean {
    const token = this.#tokens[this.#place + 1];
    return token?.kind === 'name' && words.includes(token.text.toLowerCase());
  }

  takeWord(word: string): boolean {
    const found = this.isWord(word);
    if (found) this.#place++;
    return found;
  }

  expectSign(sign: string, where: string): void {
    if (!this.takeSign(sign)) this.refuse(`expected "${sign}" ${where}, found ${this.found}`);
  }

  /** The current token, for an error message. */
  get found(): string {
    const { kind, text } = this.next;
    return kind === 'end' ? 'the end' : JSON.stringify(text);
  }

  /** Counts one more node of the query. */
  deeper(): void {
    if (++this.#parts > PARTS_LIMIT) {
      this.refuse(`more than ${PARTS_LIMIT} operators, calls and parentheses: split the query`);
    }
  }

  /** Called before another item is added to `list`. */
  requireRoom(list: readonly unknown[], items: string): void {
    if (list.length >= LIST_LIMIT) this.refuse(`too many ${items}, the limit is ${LIST_LIMIT}`);
  }

  /** Counts a regular expression before it is compiled. */
  countPattern(size: number, at: number): void {
    this.#patternSize += size;
    if (this.#patternSize > PATTERN_SIZE_LIMIT) this.refuse(PATTERNS_TOO_LARGE, at);
  }

  refuse(problem: string, at = this.next.at): never {
    throw errorAt(this.#text, at, problem);
  }
}

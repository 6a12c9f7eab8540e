// The CEL parser: turns the text of an expression into a syntax tree.

import { BOOL, BYTES, DOUBLE, INT, NULL, STRING, UINT, type ValueType } from '../value-type.ts';
import type { Value } from '../values.ts';
import { bytesOf, numberOf, textOf } from './literals.ts';
import { expandMacro, type MacroName } from './macros.ts';
import { SyntaxProblem, type Problem } from './syntax-error.ts';
import { childrenOf, type Node, type ObjectNode } from './syntax-tree.ts';
import { tokensOf, type Token } from './tokens.ts';

/** How deep an expression may be nested. */
export const DEPTH_LIMIT = 250;
/**
 * The maximum depth of the syntax tree. Operator chains such as `a + b + c` make the tree deeper than the text's
 * nesting.
 */
const TREE_LIMIT = 1_000;
/** The most characters of an expression. */
export const TEXT_LIMIT = 100_000;

/** Operator precedence. */
const STRENGTH: Readonly<Record<string, number>> = {
  '||': 1,
  '&&': 2,
  '<': 3,
  '<=': 3,
  '>': 3,
  '>=': 3,
  '==': 3,
  '!=': 3,
  in: 3,
  '+': 4,
  '-': 4,
  '*': 5,
  '/': 5,
  '%': 5,
};

const CONSTANTS: ReadonlyMap<string, { readonly value: Value; readonly type: ValueType }> = new Map(
  [
    ['true', { value: true, type: BOOL }],
    ['false', { value: false, type: BOOL }],
    ['null', { value: null, type: NULL }],
  ],
);

/** Words reserved for future versions of CEL. They are allowed only as field names. */
export const RESERVED: ReadonlySet<string> = new Set(
  'as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

const EXPECTED =
  "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}";

export interface Grammar {
  readonly macros: ReadonlySet<MacroName>;
  /** Whether field names may be quoted with backticks, as in a.`b-c`. Kubernetes does not enable this. */
  readonly quotedNames?: boolean;
}

class Parser {
  readonly #tokens: readonly Token[];
  readonly #grammar: Grammar;
  #next = 0;
  #depth = 0;

  constructor(tokens: readonly Token[], grammar: Grammar) {
    this.#tokens = tokens;
    this.#grammar = grammar;
  }

  whole(): Node {
    const node = this.#expression();
    const { kind, text, at } = this.#peek;
    if (kind !== 'end') {
      const isLast = this.#tokens[this.#next + 1]!.kind === 'end';
      const problem = `${isLast ? 'extraneous' : 'mismatched'} input '${text}' expecting <EOF>`;
      throw new SyntaxProblem(at, `Syntax error: ${problem}`);
    }
    return node;
  }

  get #peek(): Token {
    return this.#tokens[this.#next]!;
  }

  #take(): Token {
    const token = this.#peek;
    if (token.kind !== 'end') this.#next++;
    return token;
  }

  #isSign(text: string): boolean {
    const { kind, text: found } = this.#peek;
    return kind === 'sign' && found === text;
  }

  #accept(text: string): boolean {
    if (!this.#isSign(text)) return false;
    this.#next++;
    return true;
  }

  #expect(text: string): Token {
    const token = this.#take();
    if (token.kind === 'sign' && token.text === text) return token;
    if (token.kind === 'end' && text !== ':') {
      throw new SyntaxProblem(token.at, `Syntax error: missing '${text}' at '<EOF>'`);
    }
    const found = `mismatched input '${token.text}' expecting '${text}'`;
    throw new SyntaxProblem(token.at, `Syntax error: ${found}`);
  }

  #deeper<T>(read: () => T): T {
    if (++this.#depth > DEPTH_LIMIT) {
      throw new SyntaxProblem(-1, `expression recursion limit exceeded: ${DEPTH_LIMIT}`);
    }
    const result = read();
    this.#depth--;
    return result;
  }

  #expression(): Node {
    return this.#deeper(() => {
      const condition = this.#operation(1);
      const { at } = this.#peek;
      if (!this.#accept('?')) return condition;
      const yes = this.#operation(1);
      this.#expect(':');
      const args = [condition, yes, this.#expression()];
      return { kind: 'call', name: '_?_:_', target: undefined, args, at };
    });
  }

  #operation(least: number): Node {
    let left = this.#unary();
    for (;;) {
      const { kind, text, at } = this.#peek;
      const strength = kind === 'sign' || text === 'in' ? STRENGTH[text] : undefined;
      if (strength === undefined || strength < least || kind === 'string') return left;
      this.#next++;
      const right = this.#operation(strength + 1);
      const name = text === 'in' ? '@in' : `_${text}_`;
      // A chain of `||` or `&&` is one call, so that it is not nested.
      const isRow = strength < 3 && left.kind === 'call' && left.name === name && left.at >= 0;
      const args = isRow && left.kind === 'call' ? [...left.args, right] : [left, right];
      left = { kind: 'call', name, target: undefined, args, at };
    }
  }

  #unary(): Node {
    const { kind, text: sign, at } = this.#peek;
    if (kind !== 'sign' || (sign !== '!' && sign !== '-')) return this.#member();
    const next = this.#tokens[this.#next + 1]!;
    if (sign === '-' && (next.kind === 'int' || next.kind === 'double')) return this.#member();
    let isOdd = false;
    while (this.#accept(sign)) isOdd = !isOdd;
    const operand = this.#deeper(() => this.#member());
    if (!isOdd) return operand;
    return { kind: 'call', name: `${sign}_`, target: undefined, args: [operand], at };
  }

  #member(): Node {
    let node = this.#primary();
    let isName = node.kind === 'name';
    for (;;) {
      const { at } = this.#peek;
      if (this.#accept('.')) {
        const isOptional = this.#accept('?');
        const field = this.#fieldName();
        if (!isOptional && this.#isSign('(')) {
          node = this.#call(field, node);
          isName = false;
        } else {
          const mode = isOptional ? 'optional' : 'value';
          node = { kind: 'select', operand: node, field, mode, at };
          isName &&= !isOptional;
        }
      } else if (this.#accept('[')) {
        const name = this.#accept('?') ? '_[?_]' : '_[_]';
        const args = [node, this.#expression()];
        this.#expect(']');
        node = { kind: 'call', name, target: undefined, args, at };
        isName = false;
      } else if (isName && this.#isSign('{')) {
        node = this.#object(nameOf(node)!);
        isName = false;
      } else return node;
    }
  }

  #fieldName(): string {
    const token = this.#take();
    if (token.kind === 'name' && !CONSTANTS.has(token.text) && token.text !== 'in') {
      return token.text;
    }
    if (token.kind === 'quotedName' && this.#grammar.quotedNames === true) {
      return token.text.slice(1, -1);
    }
    const isWord = token.kind === 'name' && token.text !== 'in';
    const text = token.kind === 'end' ? '' : token.text;
    const found = isWord
      ? `mismatched input '${text}' expecting IDENTIFIER`
      : `no viable alternative at input '.${text}'`;
    throw new SyntaxProblem(token.at, `Syntax error: ${found}`);
  }

  #primary(): Node {
    const token = this.#take();
    const { at } = token;
    switch (token.kind) {
      case 'int':
        return { kind: 'literal', value: numberOf(token, false), type: INT, at };
      case 'uint':
        return { kind: 'literal', value: numberOf(token, false), type: UINT, at };
      case 'double':
        return { kind: 'literal', value: numberOf(token, false), type: DOUBLE, at };
      case 'string':
        return { kind: 'literal', value: textOf(token), type: STRING, at };
      case 'bytes':
        return { kind: 'literal', value: bytesOf(token), type: BYTES, at };
      case 'name':
        if (token.text !== 'in') return this.#named(token, '');
        break;
      case 'sign':
        if (token.text === '(') {
          const node = this.#expression();
          this.#expect(')');
          return node;
        }
        if (token.text === '[') return this.#list(at);
        if (token.text === '{') return this.#map(at);
        if (token.text === '-') {
          // Outside of operator positions, a minus is the sign of a number literal.
          const number = this.#take();
          if (number.kind !== 'int' && number.kind !== 'double') {
            const found = `no viable alternative at input '-${number.text}'`;
            throw new SyntaxProblem(number.at, `Syntax error: ${found}`);
          }
          const type = number.kind === 'int' ? INT : DOUBLE;
          return { kind: 'literal', value: numberOf(number, true), type, at };
        }
        if (token.text === '.' && this.#peek.kind === 'name') return this.#named(this.#take(), '.');
        break;
      case 'quotedName':
      case 'end':
    }
    const found = `mismatched input '${token.text}' expecting ${EXPECTED}`;
    throw new SyntaxProblem(at, `Syntax error: ${found}`);
  }

  #named({ text, at }: Token, dot: string): Node {
    const constant = CONSTANTS.get(text);
    if (constant !== undefined && dot === '') return { kind: 'literal', ...constant, at };
    if (RESERVED.has(text)) throw new SyntaxProblem(at, `reserved identifier: ${text}`);
    if (this.#isSign('(')) return this.#call(dot + text, undefined);
    return { kind: 'name', name: dot + text, at };
  }

  #call(name: string, target: Node | undefined): Node {
    const { at } = this.#expect('(');
    const args = this.#until(')', () => this.#expression());
    const call = { kind: 'call', name, target, args, at } as const;
    return expandMacro(call, this.#grammar.macros) ?? call;
  }

  /** Parses comma-separated items up to `end`. A trailing comma is allowed, except in calls. */
  #until<T>(end: string, read: () => T): readonly T[] {
    const parts: T[] = [];
    while (!this.#accept(end)) {
      if (parts.length > 0) {
        if (this.#peek.kind === 'end') this.#expect(end);
        this.#expect(',');
        if (end !== ')' && this.#accept(end)) break;
      }
      parts.push(read());
    }
    return parts;
  }

  #list(at: number): Node {
    const items = this.#until(']', () => {
      const isOptional = this.#accept('?');
      return { value: this.#expression(), isOptional };
    });
    return { kind: 'list', items, at };
  }

  #map(at: number): Node {
    const entries = this.#until('}', () => {
      const isOptional = this.#accept('?');
      const key = this.#expression();
      this.#expect(':');
      return { key, value: this.#expression(), isOptional };
    });
    return { kind: 'map', entries, at };
  }

  #object(name: string): ObjectNode {
    const { at } = this.#expect('{');
    const fields = this.#until('}', () => {
      const isOptional = this.#accept('?');
      const field = this.#fieldName();
      const colon = this.#expect(':');
      return { name: field, value: this.#expression(), isOptional, at: colon.at };
    });
    return { kind: 'object', name, fields, at };
  }
}

/** The qualified name, such as `a.b.c`, if the node consists only of identifiers. */
export function nameOf(node: Node): string | undefined {
  if (node.kind === 'name') return node.name;
  if (node.kind !== 'select' || node.mode !== 'value') return undefined;
  const start = nameOf(node.operand);
  return start === undefined ? undefined : `${start}.${node.field}`;
}

/** The first node that is too deep for the code that walks the tree. */
function tooDeep(root: Node): Node | undefined {
  const open: (readonly [Node, number])[] = [[root, 1]];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const [node, depth] = next;
    if (depth > TREE_LIMIT) return node;
    for (const child of childrenOf(node)) open.push([child, depth + 1]);
  }
  return undefined;
}

/** Returns the syntax tree, or all syntax errors. */
export function parse(text: string, grammar: Grammar): Node | readonly Problem[] {
  if (text.length > TEXT_LIMIT) {
    const size = `size: ${text.length}, limit: ${TEXT_LIMIT}`;
    return [{ at: -1, message: `expression code point size exceeds limit: ${size}` }];
  }
  const { tokens, problems } = tokensOf(text);
  try {
    const root = new Parser(tokens, grammar).whole();
    const deep = tooDeep(root);
    if (deep !== undefined) {
      const message = `more than ${TREE_LIMIT} operators are nested`;
      return [{ at: deep.at, message }];
    }
    return problems.length === 0 ? root : problems;
  } catch (error) {
    if (!(error instanceof SyntaxProblem)) throw error;
    return [...problems, { at: error.at, message: error.message }];
  }
}

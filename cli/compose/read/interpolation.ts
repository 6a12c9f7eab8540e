// Interpolation: replaces $NAME, ${NAME}, ${NAME:-default}, ${NAME:+other}, ${NAME:?message} and $$.

import type { YamlNode } from '../../../runtime/index.ts';
import type { Diagnostics } from './diagnostics.ts';
import { mapChildren } from './tree.ts';

export type Variables = ReadonlyMap<string, string>;
export type Lookup = (name: string) => string | undefined;

/** The values of the variables that each line has read, by `FILE:LINE`. */
export type Substitutions = Map<string, Set<string>>;

interface Scope {
  readonly lookup: Lookup;
  readonly at: string;
  readonly diagnostics: Diagnostics;
}

/** The index of the brace that closes the one at `open`. If the braces are unbalanced, the line's last closes it. */
function findClosingBrace(text: string, open: number): number {
  let depth = 0;
  let last = -1;
  for (let index = open; index < text.length && text[index] !== '\n'; index++) {
    if (text[index] === '{') depth++;
    if (text[index] !== '}') continue;
    last = index;
    if (--depth === 0) break;
  }
  return last;
}

function evaluate(name: string, operator: string, operand: string, scope: Scope): string {
  const { lookup, at, diagnostics } = scope;
  const value = lookup(name);
  const isSet = operator.startsWith(':') ? Boolean(value) : value !== undefined;
  if (operator.endsWith('+')) return isSet ? interpolate(operand, scope) : '';
  if (isSet) return value!;
  if (operator.endsWith('-')) return interpolate(operand, scope);
  const remedy = 'Set it in .env or in the shell';
  if (operator === '') {
    const literal = 'or write $$ for a literal $';
    diagnostics.warn(
      'variable-unset',
      at,
      `the variable ${name} is not set, so it is empty. ${remedy}, ${literal}.`,
    );
  } else {
    const reason = operand === '' ? '' : ` (${interpolate(operand, scope)})`;
    diagnostics.error(at, `the required variable ${name} has no value${reason}. ${remedy}.`);
  }
  return '';
}

export function interpolate(text: string, scope: Scope): string {
  const reference = /\$(?:\$|([_a-z]\w*)|\{)/gi;
  let result = '';
  let done = 0;
  for (let match = reference.exec(text); match !== null; match = reference.exec(text)) {
    result += text.slice(done, match.index);
    if (match[0] === '$$') result += '$';
    else if (match[1] !== undefined) result += evaluate(match[1], '', '', scope);
    else {
      const end = findClosingBrace(text, match.index + 1);
      const inner = end < 0 ? '' : text.slice(match.index + 2, end);
      const [, name, operator = '', operand = ''] =
        /^([_a-z]\w*)(?:(:?[-+?])(.*))?$/is.exec(inner) ?? [];
      if (name === undefined) {
        const written = end < 0 ? /^\S+/.exec(text.slice(match.index))![0] : `\${${inner}}`;
        const remedy = 'Write ${NAME} or ${NAME:-default}, or $$ for a literal $';
        scope.diagnostics.error(scope.at, `"${written}" is not a valid variable. ${remedy}.`);
        return text;
      }
      result += evaluate(name, operator, operand, scope);
      reference.lastIndex = end + 1;
    }
    done = reference.lastIndex;
  }
  return result + text.slice(done);
}

/** Interpolates all values, but no keys. */
export function interpolateTree(
  node: YamlNode,
  variables: Variables,
  reader: Diagnostics & { readonly substitutions?: Substitutions },
): YamlNode {
  if (node.tag === '!reset') return node;
  if (typeof node.value !== 'string')
    return mapChildren(node, (value) => interpolateTree(value, variables, reader));
  const lookup: Lookup = (name) => {
    const value = variables.get(name);
    if (value && name !== 'COMPOSE_PROJECT_NAME')
      reader.substitutions?.getOrInsertComputed(node.at, () => new Set()).add(value);
    return value;
  };
  return { ...node, value: interpolate(node.value, { lookup, at: node.at, diagnostics: reader }) };
}

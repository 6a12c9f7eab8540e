// Parses the rule of a Traefik router into alternatives, each with one host and one path. Pure.

import type { Route } from '../route.ts';
import { ANY_HOST } from './proxy-routes.ts';

export interface RuleMatch extends Partial<Pick<Route, 'host' | 'path' | 'match' | 'allow'>> {
  /** A further condition that an Ingress cannot have. The alternative matches fewer requests than its other fields say. */
  readonly condition?: string;
}

const TOKEN = /\s*(&&|\|\||[!()]|(\w+)\(((?:\s*(?:`[^`]*`|"[^"]*")\s*,?)*)\))/y;
const ALTERNATIVES_LIMIT = 256;

function matcher(name: string, values: readonly string[]): readonly RuleMatch[] {
  const isLiteral = values.every((value) => !/[{}\s]/.test(value));
  switch (isLiteral ? name.toLowerCase() : '') {
    case 'host':
    case 'hostheader':
      return values.map((host) => ({ host: host.toLowerCase() }));
    case 'pathprefix':
      return values.map((path) => ({ path, match: 'prefix' }));
    case 'path':
      return values.map((path) => ({ path, match: 'exact' }));
    case 'clientip':
      return [{ allow: values }];
    default:
      return [{ condition: name }];
  }
}

function both(one: RuleMatch, other: RuleMatch): RuleMatch {
  const repeated = (['host', 'path', 'allow'] as const).find((key) => key in one && key in other);
  return { ...other, ...one, ...(repeated && { condition: `a second ${repeated}` }) };
}

/** Traefik 3 writes several ranges as `ClientIP(a) || ClientIP(b)`. They become one allow list. */
function mergeAllowLists(all: readonly RuleMatch[]): readonly RuleMatch[] {
  const groups = Map.groupBy(all, ({ host, path, match, condition }) =>
    JSON.stringify([host, path, match, condition]),
  );
  return [...groups.values()].map(
    (same) =>
      same.find(({ allow }) => allow === undefined) ?? {
        ...same[0],
        allow: same.flatMap(({ allow }) => allow!),
      },
  );
}

/** A rule that cannot be parsed may match any request. */
export function parseRule(rule: string): readonly RuleMatch[] {
  const text = rule.trim();
  const pattern = new RegExp(TOKEN);
  const tokens: RegExpExecArray[] = [];
  for (let token = pattern.exec(text); token !== null; token = pattern.exec(text))
    tokens.push(token);
  let isValid = tokens.map(([all]) => all).join('') === text;
  const accept = (sign: string): boolean => tokens[0]?.[1] === sign && tokens.shift() !== undefined;
  const operand = (): readonly RuleMatch[] => {
    if (accept('!'))
      return operand()
        .slice(0, 1)
        .map(() => ({ condition: 'a negation' }));
    if (accept('(')) {
      const inner = alternatives();
      isValid &&= accept(')');
      return inner;
    }
    const [, , name, values = ''] = tokens.shift() ?? [];
    isValid &&= name !== undefined;
    return matcher(
      name ?? '',
      [...values.matchAll(/`[^`]*`|"[^"]*"/g)].map(([quoted]) => quoted.slice(1, -1)),
    );
  };
  const conjunction = (): readonly RuleMatch[] => {
    let all = operand();
    while (isValid && accept('&&')) {
      const next = operand();
      all = all.flatMap((one) => next.map((other) => both(one, other)));
      isValid &&= all.length <= ALTERNATIVES_LIMIT;
    }
    return all;
  };
  const alternatives = (): readonly RuleMatch[] => {
    const all = [...conjunction()];
    while (isValid && accept('||')) all.push(...conjunction());
    return all;
  };
  const all = alternatives();
  return isValid && tokens.length === 0
    ? mergeAllowLists(all)
    : [{ host: ANY_HOST, condition: 'its syntax' }];
}

// Decides whether the RBAC rules that a user holds cover the rules that the user is granting.

import type { PolicyRule } from 'kubernetes-types/rbac/v1.d.ts';
import { coversPath } from './rule-matching.ts';
import { listHas } from '../../kinds/values/first-index.ts';

const ALL = '*';

/** The most combinations of verb and resource in one rule; a larger rule must be split. */
const ACTIONS_LIMIT = 50_000;

/** The search ends after this many uncovered resources. */
const MISSING_LIMIT = 100;

/** The most comparisons of a wanted rule or permission with a held rule. */
const COMPARISONS_LIMIT = 5_000_000;

export type Covering =
  /** Empty when everything is covered. */
  | { readonly type: 'judged'; readonly missing: readonly PolicyRule[] }
  | { readonly type: 'too-many'; readonly actions: number; readonly limit: number };

const hasAll = (
  held: readonly string[] | undefined = [],
  wanted: readonly string[] | undefined = [],
): boolean => listHas(held, ALL) || wanted.every((one) => listHas(held, one));

function resourcesCover(
  held: readonly string[] | undefined = [],
  wanted: readonly string[] | undefined = [],
): boolean {
  if (listHas(held, ALL)) return true;
  return wanted.every((one) => {
    if (listHas(held, one)) return true;
    const slash = one.indexOf('/');
    return slash >= 0 && listHas(held, `${ALL}${one.slice(slash)}`);
  });
}

/** A rule without resourceNames covers all objects, so only a user with rights to all objects may grant it. */
function namesCover(
  held: readonly string[] | undefined = [],
  wanted: readonly string[] | undefined = [],
): boolean {
  if (held.length === 0) return true;
  return wanted.length > 0 && wanted.every((one) => listHas(held, one));
}

const covers = (held: PolicyRule, wanted: PolicyRule): boolean =>
  hasAll(held.verbs, wanted.verbs) &&
  hasAll(held.apiGroups, wanted.apiGroups) &&
  resourcesCover(held.resources, wanted.resources) &&
  namesCover(held.resourceNames, wanted.resourceNames) &&
  (wanted.nonResourceURLs ?? []).every((path) =>
    (held.nonResourceURLs ?? []).some((pattern) => coversPath(pattern, path)),
  );

const actionsOf = ({
  verbs,
  apiGroups = [],
  resources = [],
  resourceNames = [],
  nonResourceURLs = [],
}: PolicyRule): number =>
  verbs.length *
  (nonResourceURLs.length +
    apiGroups.length * resources.length * Math.max(1, resourceNames.length));

/** Splits a rule into rules with one verb and one resource each. */
function* singleActions(rule: PolicyRule): Generator<PolicyRule> {
  if (rule.verbs.length === 0) return;
  const { apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] } = rule;
  const names = resourceNames.length === 0 ? [undefined] : resourceNames;
  for (const path of nonResourceURLs) {
    for (const verb of rule.verbs) yield { nonResourceURLs: [path], verbs: [verb] };
  }
  for (const group of apiGroups) {
    for (const resource of resources) {
      for (const name of names) {
        const target = { apiGroups: [group], resources: [resource] };
        const which = name === undefined ? {} : { resourceNames: [name] };
        for (const verb of rule.verbs) yield { ...target, ...which, verbs: [verb] };
      }
    }
  }
}

/** The rules in `wanted` that `held` does not cover, grouped by resource. */
export function uncovered(held: readonly PolicyRule[], wanted: readonly PolicyRule[]): Covering {
  const limit = Math.min(ACTIONS_LIMIT, Math.floor(COMPARISONS_LIMIT / held.length));
  if (wanted.length > limit) return { type: 'too-many', actions: wanted.length, limit };
  const left = wanted.filter((rule) => !held.some((own) => covers(own, rule)));
  const actions = left.reduce((sum, rule) => sum + actionsOf(rule), 0);
  if (actions > limit) return { type: 'too-many', actions, limit };
  const missing = new Map<string, { readonly what: object; readonly verbs: Set<string> }>();
  for (const rule of left) {
    for (const action of singleActions(rule)) {
      if (held.some((own) => covers(own, action))) continue;
      const { verbs, ...what } = action;
      const key = JSON.stringify(what);
      if (!missing.has(key)) missing.set(key, { what, verbs: new Set() });
      missing.get(key)!.verbs.add(verbs[0]!);
      // This many missing rules are enough to refuse the role and explain why.
      if (missing.size > MISSING_LIMIT) return judged(missing.values());
    }
  }
  return judged(missing.values());
}

const judged = (
  missing: Iterable<{ readonly what: object; readonly verbs: Set<string> }>,
): Covering => ({
  type: 'judged',
  missing: [...missing].map(({ what, verbs }) => ({ ...what, verbs: [...verbs] })),
});

const quoted = (list: readonly string[]): string =>
  `[${list.map((one) => JSON.stringify(one)).join(' ')}]`;

/** A rule as text, such as `{APIGroups:["apps"], Resources:["deployments"], Verbs:["get" "list"]}`. */
export function ruleText(rule: PolicyRule): string {
  const parts: readonly (readonly [string, readonly string[] | undefined])[] = [
    ['APIGroups', rule.apiGroups],
    ['Resources', rule.resources],
    ['ResourceNames', rule.resourceNames],
    ['NonResourceURLs', rule.nonResourceURLs],
    ['Verbs', rule.verbs],
  ];
  const texts = parts.flatMap(([name, list]) =>
    list === undefined || list.length === 0 ? [] : [`${name}:${quoted(list)}`],
  );
  return `{${texts.join(', ')}}`;
}

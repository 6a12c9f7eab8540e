// Finds the alerting rules of each namespace in its ConfigMaps and PrometheusRules. Pure.

import type { CustomKind, KindId, KubernetesObject } from '../../../kinds/kinds.ts';
import { hash64 } from '../../../kinds/values/stable-hash.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { RULES_LIMIT } from '../../../promql/rules/rule-file.ts';
import type { AlertingRule, IgnoredRule, RuleFile } from '../../../promql/rules/rule-file.ts';
import { PROMETHEUS_RULE, refusedFile, ruleFilesOf } from '../../../promql/rules/rule-objects.ts';
import { RULES_LABEL, rulesLabelOf } from '../../../promql/rules/rule-objects.ts';
import { RULE_NAMES } from '../rule-names.ts';

/** A server of prometheus-operator. */
const PROMETHEUS: CustomKind = 'prometheuses.monitoring.coreos.com';
const OBJECTS_LIMIT = 50;

export interface NamespaceRule extends AlertingRule {
  /** Such as `configmap/shop-rules`. */
  readonly source: string;
  /** Stays the same while the rule keeps its place, name and labels, so that its alerts survive other edits. */
  readonly key: string;
}

export interface NamespaceRules {
  readonly rules: readonly NamespaceRule[];
  readonly ignored: readonly (IgnoredRule & { readonly source: string })[];
}

export type RuleView = Pick<ObjectView, 'count' | 'kinds' | 'list' | 'listContaining'>;

const isServed = (view: RuleView, kind: KindId): boolean => view.kinds().stored(kind) !== undefined;

function ruleObjects(view: RuleView, namespace?: string) {
  const maps = view
    .listContaining('ConfigMap', [RULES_LABEL], namespace)
    .filter((object) => rulesLabelOf(object) === 'true');
  const custom = isServed(view, PROMETHEUS_RULE) ? view.list(PROMETHEUS_RULE, namespace) : [];
  return [
    ...maps.map((object) => ({ kind: 'ConfigMap', object: object as KubernetesObject })),
    ...custom.map((object) => ({ kind: PROMETHEUS_RULE, object: object as KubernetesObject })),
  ];
}

/** Rules for another Prometheus expect its series, so that here their `absent()` would fire. */
function whySkipped(view: RuleView, object: KubernetesObject): string | undefined {
  const label = rulesLabelOf(object);
  if (label === 'false') return `it has the label ${RULES_LABEL}=false`;
  if (label === 'true' || !isServed(view, PROMETHEUS) || view.count(PROMETHEUS) === 0)
    return undefined;
  return `it is left to the Prometheus of prometheus-operator: add the label ${RULES_LABEL}=true to have Skein evaluate it too`;
}

export const namespacesWithRules = (view: RuleView): ReadonlySet<string> =>
  new Set(ruleObjects(view).map(({ object }) => object.metadata?.namespace ?? ''));

export const hasEvaluatedRules = (view: RuleView): boolean =>
  ruleObjects(view).some(({ object }) => whySkipped(view, object) === undefined);

/** Calls `changed` with the namespace whose rules may have changed, or with none if those of all may have. */
export const watchRules = (
  view: Pick<ObjectView, 'watch'>,
  changed: (namespace?: string) => void,
): (() => void) =>
  view.watch(['ConfigMap', PROMETHEUS_RULE, PROMETHEUS], ({ kind, key, object, previous }) => {
    const isLabelled = [object, previous].some((one) => rulesLabelOf(one) !== undefined);
    if (kind === PROMETHEUS_RULE || (kind === 'ConfigMap' && isLabelled)) changed(key.namespace);
    else if (kind === PROMETHEUS && (object === undefined || previous === undefined)) changed();
  });

/** Stored objects never change, so each version is read once. */
const readFiles = new WeakMap<KubernetesObject, ReadonlyMap<string, RuleFile>>();

export function rulesOfNamespace(view: RuleView, namespace: string): NamespaceRules {
  const rules: NamespaceRule[] = [];
  const ignored: NamespaceRules['ignored'][number][] = [];
  const occurrences = new Map<string, number>();
  const add = (source: string, file: RuleFile): void => {
    ignored.push(...file.ignored.map((one) => ({ ...one, source })));
    for (const rule of file.rules) {
      const { group, name, labels } = rule;
      const place = JSON.stringify([source, group, name, labels.map((it) => [it.name, it.text])]);
      const occurrence = occurrences.get(place) ?? 0;
      occurrences.set(place, occurrence + 1);
      if (rules.length < RULES_LIMIT)
        rules.push({ ...rule, source, key: hash64(place + occurrence) });
      else ignored.push({ reason: 'invalid', source, group, name, message: TOO_MANY });
    }
  };
  let objects = 0;
  for (const { kind, object } of ruleObjects(view, namespace)) {
    const source = `${kind === 'ConfigMap' ? 'configmap' : 'prometheusrule'}/${object.metadata?.name}`;
    const message = whySkipped(view, object);
    if (message !== undefined) {
      ignored.push({ reason: 'unsupported', source, group: '', name: '', message });
    } else if (++objects > OBJECTS_LIMIT || rules.length >= RULES_LIMIT) {
      add(source, refusedFile(TOO_MANY));
    } else {
      const files = readFiles.getOrInsertComputed(object, () =>
        ruleFilesOf(kind, object, { namespace, reserved: RULE_NAMES }),
      );
      for (const file of files.values()) add(source, file);
    }
  }
  return { rules, ignored };
}

const TOO_MANY = `a namespace may have ${RULES_LIMIT} rules in ${OBJECTS_LIMIT} objects: remove some`;

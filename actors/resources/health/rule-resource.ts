// Users' alerting rules with their state, as a read-only API resource.

import { createPace } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import type { AlertRuleObject } from '../../api/prometheus/rule-groups.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import { uidOfNamespace } from '../../objects/namespace-uid.ts';
import type { NamedTemplate } from '../../promql/rules/rule-file.ts';
import { namespacesWithRules } from '../../zone/health/user-rules/namespace-rules.ts';
import { rulesOfNamespace } from '../../zone/health/user-rules/namespace-rules.ts';
import { isPending, statusRecords } from '../../zone/health/user-rules/rule-records.ts';
import { storedAlerts, versionOf } from '../../zone/health/user-rules/rule-records.ts';
import type { RulePlace } from '../../zone/health/user-rules/rule-records.ts';
import { apiVersion, reply, timeText } from '../extra-replies.ts';
import { textAt, type AlertDependencies } from './alert-dependencies.ts';

type Records = AlertDependencies['store']['view'];

const KIND = 'AlertRule';

const textsOf = (templates: readonly NamedTemplate[]): Readonly<Record<string, string>> =>
  Object.fromEntries(templates.map(({ name, text }) => [name, text]));

function statusOf(records: Records, place: RulePlace): AlertRuleObject['status'] {
  const { rule, namespace, namespaceUid } = place;
  const stored = statusRecords.at(`${namespace}/${rule.key}`).read(records);
  const last = stored?.version === versionOf(rule, namespaceUid) ? stored : undefined;
  const alerts = storedAlerts(records, namespace, rule.key)
    .filter((alert) => alert.namespaceUid === namespaceUid)
    .map((alert) => ({
      labels: alert.sample!.labels,
      annotations: alert.sample!.annotations,
      state: isPending(records, alert) ? ('pending' as const) : ('firing' as const),
      activeAt: timeText(alert.sinceMs),
      value: alert.sample!.value,
    }));
  const active = alerts.find(({ state }) => state === 'firing') ?? alerts[0];
  const healthy = active?.state ?? (last === undefined ? 'unknown' : 'inactive');
  return {
    state: last?.error === undefined ? healthy : 'failing',
    ...(last?.error !== undefined && { error: last.error }),
    warnings: [...rule.warnings, ...(last?.warning === undefined ? [] : [last.warning])],
    alerts,
  };
}

function rulesIn({ store, objects }: AlertDependencies, namespace: string): AlertRuleObject[] {
  const { rules, ignored } = rulesOfNamespace(objects.view, namespace);
  const namespaceUid = uidOfNamespace(objects.view, namespace);
  const head = (name: string) => ({ kind: KIND, apiVersion, metadata: { name, namespace } });
  return [
    ...rules.map((rule) => ({
      ...head(rule.key),
      spec: {
        source: rule.source,
        group: rule.group,
        alert: rule.name,
        expr: rule.expr,
        intervalSeconds: rule.intervalMs / 1_000,
        forSeconds: rule.forMs / 1_000,
        keepFiringForSeconds: rule.keepFiringForMs / 1_000,
        labels: textsOf(rule.labels),
        annotations: textsOf(rule.annotations),
      },
      status: statusOf(store.view, { rule, namespace, namespaceUid }),
    })),
    ...ignored.map(({ source, group, name, message }, at) => ({
      ...head(hash64(`${source}/${at}`)),
      spec: { source, group, alert: name },
      status: { state: 'ignored' as const, error: message, warnings: [], alerts: [] },
    })),
  ];
}

export const ruleResource = (deps: AlertDependencies): ExtraResource => ({
  plural: 'alertrules',
  singular: 'alertrule',
  kind: KIND,
  description:
    "The alerting rules in a namespace's ConfigMaps and PrometheusRules, with their state, their alerts, and why " +
    'they fail or are ignored.',
  namespaced: true,
  verbs: ['list'],
  columns: [
    { name: 'Alert', type: 'string', cell: textAt('spec', 'alert') },
    { name: 'Source', type: 'string', cell: textAt('spec', 'source') },
    { name: 'State', type: 'string', cell: textAt('status', 'state') },
    { name: 'Error', type: 'string', cell: textAt('status', 'error') },
  ],
  handler: async ({ namespace }) => {
    const pace = createPace(deps.clock);
    const items: AlertRuleObject[] = [];
    for (const name of namespace === '' ? namespacesWithRules(deps.objects.view) : [namespace]) {
      items.push(...rulesIn(deps, name));
      await pace.rest();
    }
    return reply({ kind: `${KIND}List`, apiVersion, metadata: {}, items });
  },
});

// Warns about alerting rules that will not take effect as written. They are not refused, since a chart's
// PrometheusRule may be meant for another Prometheus.

import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { ruleFileProblems } from '../../promql/rules/rule-file.ts';
import { PROMETHEUS_RULE, ruleFilesOf, rulesLabelOf } from '../../promql/rules/rule-objects.ts';

export function ruleWarnings(kind: KindId, object: KubernetesObject): readonly string[] {
  const label = rulesLabelOf(object);
  const hasRules =
    kind === PROMETHEUS_RULE ? label !== 'false' : kind === 'ConfigMap' && label === 'true';
  if (!hasRules) return [];
  const scope = { namespace: object.metadata?.namespace ?? '', reserved: [] };
  return [...ruleFilesOf(kind, object, scope).values()]
    .flatMap(ruleFileProblems)
    .map((problem) => `Skein's alerts: ${problem}`);
}

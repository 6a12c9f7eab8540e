// Symptoms that controllers report in conditions: an autoscaler that cannot scale, a namespace that cannot be deleted.

import type { Stored } from '../../../kinds/kinds.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { PROGRESS_MS } from './container-symptoms.ts';
import { describeRemedy, editRemedy } from './remedies.ts';
import { MINUTE_MS, shortened, subjectOf, subjectText, type Problem } from './symptom.ts';

/** New pods have no metrics for this long. */
const METRICS_DELAY_MS = 3 * MINUTE_MS;

export function autoscalerProblems(
  autoscaler: Stored<'HorizontalPodAutoscaler'>,
): readonly Problem[] {
  const failed = autoscaler.status?.conditions?.find(
    ({ status, reason }) => status === 'False' && reason?.startsWith('Failed'),
  );
  if (failed === undefined) return [];
  const subject = subjectOf('HorizontalPodAutoscaler', autoscaler);
  const { kind = '', name = '' } = autoscaler.spec?.scaleTargetRef ?? {};
  const target = { ...subject, kind, name };
  const { message = '', reason, lastTransitionTime } = failed;
  const resource = /missing request for (\S+)/.exec(message)?.[1];
  const sinceMs = parseTimestamp(lastTransitionTime) ?? 0;
  const isCertain =
    resource !== undefined || reason === 'FailedGetScale' || reason === 'FailedLoneWriter';
  return [
    {
      rule: 'cannot-scale',
      impact: 'risk',
      title: `${subjectText(subject)} cannot scale ${name}`,
      why: shortened(message),
      remedies: [
        resource === undefined
          ? editRemedy('Correct its target or its metrics', subject)
          : editRemedy(`Give each container a request for ${resource}`, target),
      ],
      causes: isCertain ? [] : [target],
      sinceMs,
      normalUntilMs: sinceMs + (isCertain ? 15_000 : METRICS_DELAY_MS),
      afterMs: PROGRESS_MS,
    },
  ];
}

export function namespaceProblems(namespace: Stored<'Namespace'>): readonly Problem[] {
  const sinceMs = parseTimestamp(namespace.metadata.deletionTimestamp);
  if (sinceMs === undefined) return [];
  const subject = subjectOf('Namespace', namespace);
  const reasons = (namespace.status?.conditions ?? []).filter(({ status }) => status === 'True');
  return [
    {
      rule: 'stuck-terminating',
      impact: 'risk',
      title: `${subjectText(subject)} does not terminate`,
      why: shortened(reasons.map(({ message }) => message).join('; ')),
      remedies: [
        describeRemedy(
          'Start the controllers of these finalizers, or remove the finalizers from the objects',
          subject,
        ),
      ],
      sinceMs,
      normalUntilMs: sinceMs + 2 * MINUTE_MS,
      afterMs: 60 * MINUTE_MS,
    },
  ];
}

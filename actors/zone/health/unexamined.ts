// The note that a diagnosis is incomplete, so that the absence of other findings is not mistaken for health. Pure.

import { NOT_EXAMINED, type Finding, type Subject } from '../../objects/health/finding.ts';
import { DOCTOR } from './doctor-findings.ts';
import { subjectText } from './symptoms/symptom.ts';

const NAMED_LIMIT = 3;

export interface Unexamined {
  readonly lacksTraffic: boolean;
  readonly lacksPorts: boolean;
  /** The workloads whose logs came too late, could not be read, or were beyond the limit. */
  readonly unreadLogs: readonly Subject[];
}

export function unexaminedNote(
  namespace: string,
  { lacksTraffic, lacksPorts, unreadLogs }: Unexamined,
): readonly Finding[] {
  const more = unreadLogs.length - NAMED_LIMIT;
  const workloads =
    unreadLogs.slice(0, NAMED_LIMIT).map(subjectText).join(', ') +
    (more > 0 ? ` and ${more} more` : '');
  const missing = [
    lacksTraffic && 'the metrics of requests',
    lacksPorts && 'the ports of some pods',
    unreadLogs.length > 0 && `the logs of ${workloads}`,
  ].filter(Boolean);
  if (missing.length === 0) return [];
  return [
    {
      kind: DOCTOR,
      namespace,
      name: NOT_EXAMINED,
      rule: NOT_EXAMINED,
      impact: 'note',
      title: `A fault may be missing, because these were not examined: ${missing.join('; ')}`,
      remedies: [{ text: 'Ask again, or ask about one namespace or workload' }],
    },
  ];
}

// Symptoms of a machine, read from its Node, and of a federated zone.

import { findCondition } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ZoneOutage } from '../../../objects/federation/failover-records.ts';
import { isEphemeralNode, isScaledDown } from '../../../objects/scheduling/zone-growth.ts';
import { describeRemedy, runRemedy } from './remedies.ts';
import { MINUTE_MS, NEVER, subjectOf, type Problem } from './symptom.ts';

/** A machine counts as lost after this time. A peer restart or a brief outage takes less. */
const LOST_AFTER_MS = MINUTE_MS;
/** An ephemeral machine has been removed by then, unless it stores volumes. */
const EPHEMERAL_LOST_AFTER_MS = 10 * MINUTE_MS;
const SHORT_AFTER_MS = 5 * MINUTE_MS;

export const MACHINE_LOST = 'machine-lost';

const SHORTAGES = [
  ['DiskPressure', 'disk'],
  ['MemoryPressure', 'memory'],
  ['PIDPressure', 'processes'],
] as const;

export function machineProblems(node: Stored<'Node'>): readonly Problem[] {
  const subject = subjectOf('Node', node);
  const { name } = subject;
  const conditions = node.status?.conditions;
  const ready = findCondition(conditions, 'Ready');
  if (ready !== undefined && ready.status !== 'True') {
    const isAway = ready.status === 'Unknown';
    if (isScaledDown(node)) return [];
    return [
      {
        rule: MACHINE_LOST,
        impact: 'degraded',
        title: `Machine ${name} is ${isAway ? 'lost' : 'not ready'}`,
        why: ready.message,
        remedies: isAway
          ? [
              {
                text: isEphemeralNode(node)
                  ? 'Wait: an ephemeral machine is removed after five minutes, unless it stores volumes'
                  : 'Start the machine or its peer',
              },
              runRemedy(
                'If it is permanently gone, with its data, remove it',
                '',
                'peers',
                'remove',
                name,
              ),
            ]
          : [describeRemedy('Check its conditions', subject)],
        machines: [name],
        sinceMs: parseTimestamp(ready.lastTransitionTime),
        afterMs: isAway && isEphemeralNode(node) ? EPHEMERAL_LOST_AFTER_MS : LOST_AFTER_MS,
      },
    ];
  }
  return SHORTAGES.flatMap(([type, what]): readonly Problem[] => {
    const found = findCondition(conditions, type);
    if (found?.status !== 'True') return [];
    return [
      {
        rule: 'machine-short',
        impact: 'degraded',
        title: `Machine ${name} is low on ${what}`,
        why: found.message,
        remedies: [
          describeRemedy('See what runs there', subject),
          runRemedy('See what the pods use', '', 'top', 'pods', '-A'),
        ],
        machines: [name],
        sinceMs: parseTimestamp(found.lastTransitionTime),
        afterMs: SHORT_AFTER_MS,
      },
    ];
  });
}

/** `zone-alerts-actor.ts` raises the alert, because only one of the remaining zones should send it. */
export const zoneProblem = ({ title, remedy, sinceMs, isCritical }: ZoneOutage): Problem => ({
  rule: 'zone-unreachable',
  impact: isCritical ? 'degraded' : 'risk',
  title: title.replace(/^z/, 'Z'),
  remedies: [
    runRemedy(
      remedy.replace(/^./, (first) => first.toUpperCase()),
      '',
      'zones',
    ),
  ],
  sinceMs,
  afterMs: NEVER,
});

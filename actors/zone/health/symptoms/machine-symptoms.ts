// Symptoms of a machine, read from its Node.

import { findCondition } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { Symptom } from '../alert.ts';

/** A machine counts as lost after this time. A peer restart or a brief outage takes less. */
const LOST_AFTER_MS = 60_000;
const SHORT_AFTER_MS = 300_000;

export const MACHINE_LOST = 'machine-lost';

const SHORTAGES = [
  ['DiskPressure', 'disk'],
  ['MemoryPressure', 'memory'],
  ['PIDPressure', 'processes'],
] as const;

export function machineSymptoms({ metadata, status }: Stored<'Node'>): readonly Symptom[] {
  const name = metadata?.name ?? '';
  const thing = { kind: 'Node', namespace: '', name, machines: [name] };
  const ready = findCondition(status?.conditions, 'Ready');
  if (ready !== undefined && ready.status !== 'True') {
    const isAway = ready.status === 'Unknown';
    return [
      {
        ...thing,
        rule: MACHINE_LOST,
        severity: 'warning',
        title: `Machine ${name} is ${isAway ? 'lost' : 'not ready'}`,
        why: ready.message,
        remedy: isAway
          ? `Start the machine or its peer. If it is permanently gone: skein peers remove ${name}`
          : `Check its conditions: skein describe node ${name}`,
        sinceMs: parseTimestamp(ready.lastTransitionTime),
        afterMs: LOST_AFTER_MS,
      },
    ];
  }
  return SHORTAGES.flatMap(([type, what]): readonly Symptom[] => {
    const found = findCondition(status?.conditions, type);
    if (found?.status !== 'True') return [];
    return [
      {
        ...thing,
        rule: 'machine-short',
        severity: 'warning',
        title: `Machine ${name} is low on ${what}`,
        why: found.message,
        remedy: `See what is using it: skein describe node ${name}; skein top pods -A`,
        sinceMs: parseTimestamp(found.lastTransitionTime),
        afterMs: SHORT_AFTER_MS,
      },
    ];
  });
}

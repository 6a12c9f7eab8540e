// The PriorityLevelConfigurations that every cluster has, with Kubernetes' names and numbers.

import type { PriorityLevelConfiguration } from 'kubernetes-types/flowcontrol/v1.d.ts';
import { AUTO_UPDATE_SPEC } from './auto-update.ts';

type Spec = NonNullable<PriorityLevelConfiguration['spec']>;

const level = (name: string, spec: Spec): PriorityLevelConfiguration => ({
  metadata: { name, annotations: { [AUTO_UPDATE_SPEC]: 'true' } },
  spec,
});

const queuing = (
  name: string,
  nominalConcurrencyShares: number,
  lendablePercent: number,
  [queues, handSize]: readonly [number, number],
): PriorityLevelConfiguration =>
  level(name, {
    type: 'Limited',
    limited: {
      nominalConcurrencyShares,
      lendablePercent,
      limitResponse: { type: 'Queue', queuing: { queues, handSize, queueLengthLimit: 50 } },
    },
  });

/** The mandatory priority levels. Their specs are immutable, apart from the field `exempt`. */
export const MANDATORY_LEVELS: readonly PriorityLevelConfiguration[] = [
  level('exempt', {
    type: 'Exempt',
    exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 },
  }),
  level('catch-all', {
    type: 'Limited',
    limited: {
      nominalConcurrencyShares: 5,
      lendablePercent: 0,
      limitResponse: { type: 'Reject' },
    },
  }),
];

export const BUILT_IN_LEVELS: readonly PriorityLevelConfiguration[] = [
  ...MANDATORY_LEVELS,
  queuing('system', 30, 33, [64, 6]),
  queuing('node-high', 40, 25, [64, 6]),
  queuing('leader-election', 10, 0, [16, 4]),
  queuing('workload-high', 40, 50, [128, 6]),
  queuing('workload-low', 100, 90, [128, 6]),
  queuing('global-default', 20, 50, [128, 6]),
];

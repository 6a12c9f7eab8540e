// The zone's eviction policy: how long the pods of an unreachable node wait before they are replaced and deleted. Pure.

import { z } from 'zod';
import { defineRecord, type StoreView } from '../../../consensus/index.ts';
import type { RecordRule } from '../store/proposed-writes.ts';

export const evictionPolicyKey = '/skein/eviction-policy';
/** The API resource through which users change the policy. */
export const EVICTION_POLICIES = 'evictionpolicies';

const DAY_SECONDS = 86_400;

const between = (min: number, max: number): z.ZodNumber => {
  const error = `must be a whole number from ${min} to ${max}`;
  return z.number({ error }).int({ error }).min(min, { error }).max(max, { error });
};

const policySchema = z.strictObject({
  /** While the machine's kernel responds, replacements start this much later. */
  replacementDelaySeconds: between(0, DAY_SECONDS),
  /** A pod with a controller is deleted after its node has been unreachable for this long. */
  deleteAfterSeconds: between(0, DAY_SECONDS),
  deleteJobAfterSeconds: between(0, DAY_SECONDS),
  /** Like `deleteAfterSeconds`, for pods without a controller. */
  deleteUnmanagedAfterSeconds: between(0, DAY_SECONDS),
  /** While the machine's kernel responds, no pod is deleted earlier than this. */
  deleteRespondingAfterSeconds: between(0, DAY_SECONDS),
  /** The pods of at most this many nodes are deleted in a minute. */
  nodesPerMinute: between(1, 6_000),
  /** How long the zone waits for an unreachable node before it replaces the node's single writers. */
  writerLeaseSeconds: between(5, 600),
});

export type EvictionPolicy = Readonly<z.infer<typeof policySchema>>;

export const evictionPolicyRecord = defineRecord<Partial<EvictionPolicy>>(
  evictionPolicyKey,
  z.record(z.string(), z.number()),
);

const DEFAULT_POLICY: EvictionPolicy = {
  replacementDelaySeconds: 30,
  deleteAfterSeconds: 150,
  deleteJobAfterSeconds: 60,
  deleteUnmanagedAfterSeconds: 300,
  deleteRespondingAfterSeconds: 300,
  nodesPerMinute: 6,
  // Outlasts a crash and a restart by systemd, and leaves 7 s of the failover target for an election and a start.
  writerLeaseSeconds: 18,
};

const NO_WAITING = {
  replacementDelaySeconds: 0,
  deleteAfterSeconds: 0,
  deleteJobAfterSeconds: 0,
  deleteUnmanagedAfterSeconds: 0,
  deleteRespondingAfterSeconds: 0,
} as const;

const PRESETS = {
  default: DEFAULT_POLICY,
  '0.2.0': { ...DEFAULT_POLICY, ...NO_WAITING, writerLeaseSeconds: 5 },
} as const satisfies Record<string, EvictionPolicy>;

/** What users send: the fields to change, applied to `preset` if there is one. */
export const evictionPolicyChange = policySchema
  .partial()
  .extend({ preset: z.enum(['default', '0.2.0'], 'must be "default" or "0.2.0"').optional() });

export const changedPolicy = (
  old: EvictionPolicy,
  { preset, ...fields }: z.infer<typeof evictionPolicyChange>,
): EvictionPolicy =>
  ({ ...(preset === undefined ? old : PRESETS[preset]), ...fields }) as EvictionPolicy;

/** The eviction policy in force. */
export function evictionPolicy(records: Pick<StoreView, 'get'>): EvictionPolicy {
  return { ...DEFAULT_POLICY, ...evictionPolicyRecord.read(records) };
}

export const evictionPolicyRule: RecordRule = {
  prefix: evictionPolicyKey,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'user' &&
    behalf.action.resource === EVICTION_POLICIES &&
    behalf.action.verb === 'create'
      ? undefined
      : 'the eviction policy is changed through its resource',
};

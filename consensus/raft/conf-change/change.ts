// Changes of the Raft configuration, as data and as the bytes of a `config` entry.

import { SkeinError } from '../../../runtime/index.ts';
import type { ReplicaId } from '../types.ts';

/** One step of a change. Adding an existing member changes its kind: a learner becomes a voter, a voter a learner. */
export interface ConfStep {
  readonly type: 'add-voter' | 'add-learner' | 'remove';
  readonly id: ReplicaId;
}

/**
 * auto: a single step is done at once; several go through a joint configuration that is left automatically. implicit:
 * always joint, left automatically. explicit: joint until a change without steps is proposed.
 */
export type Transition = 'auto' | 'implicit' | 'explicit';

/** A change without steps leaves the joint configuration. */
export interface ConfChange {
  readonly transition: Transition;
  readonly steps: readonly ConfStep[];
  /** Data for the shell, such as the address of a new replica; Raft does not read it. */
  readonly context?: string | undefined;
}

/** Leaves a joint configuration. */
export const leaveJoint: ConfChange = { transition: 'auto', steps: [] };

/** How many steps one change may have. */
export const CONF_STEPS_LIMIT = 64;

/** How a change is carried out: in one step, by entering a joint configuration, or by leaving it. */
export function kindOf(change: ConfChange): 'simple' | 'enter-joint' | 'leave-joint' {
  if (change.steps.length === 0) return 'leave-joint';
  return change.transition === 'auto' && change.steps.length === 1 ? 'simple' : 'enter-joint';
}

/**
 * Encodes the data of a config entry. Leaving a joint configuration takes no bytes, so that no size limit can ever
 * refuse it.
 */
export function encodeConfChange(change: ConfChange): Uint8Array {
  if (change.steps.length === 0 && change.context === undefined) return new Uint8Array(0);
  return Buffer.from(
    JSON.stringify({
      transition: change.transition,
      steps: change.steps.map(({ type, id }) => ({ type, id })),
      context: change.context,
    }),
  );
}

/** Decodes the data of a config entry. Throws `corrupt` when it is malformed. */
export function decodeConfChange(data: Uint8Array): ConfChange {
  if (data.length === 0) return leaveJoint;
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(data).toString('utf8'));
  } catch (error) {
    throw new SkeinError('corrupt', 'the data of a config entry is not JSON', {}, error);
  }
  if (!isConfChange(value)) {
    throw new SkeinError('corrupt', 'the data of a config entry is not a configuration change', {
      data: JSON.stringify(value).slice(0, 200),
    });
  }
  return value;
}

/** Throws `invalid` unless every replica can encode the change and decode it. */
export function checkConfChange(change: ConfChange): void {
  if (isConfChange(change)) return;
  throw new SkeinError(
    'invalid',
    `a configuration change needs a transition and at most ${CONF_STEPS_LIMIT} steps with replica ids`,
    { change: JSON.stringify(change).slice(0, 200) },
  );
}

function isConfChange(value: unknown): value is ConfChange {
  if (typeof value !== 'object' || value === null) return false;
  const change = value as Partial<ConfChange>;
  return (
    (change.transition === 'auto' ||
      change.transition === 'implicit' ||
      change.transition === 'explicit') &&
    (change.context === undefined || typeof change.context === 'string') &&
    Array.isArray(change.steps) &&
    change.steps.length <= CONF_STEPS_LIMIT &&
    change.steps.every(isConfStep)
  );
}

function isConfStep(value: unknown): value is ConfStep {
  if (typeof value !== 'object' || value === null) return false;
  const step = value as Partial<ConfStep>;
  return (
    (step.type === 'add-voter' || step.type === 'add-learner' || step.type === 'remove') &&
    Number.isSafeInteger(step.id) &&
    step.id! > 0
  );
}

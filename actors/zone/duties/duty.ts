// Duties, the singletons of a zone: their type, and their lock in the log, which guards the holder's writes.

import { z } from 'zod';
import type { Compare, KeyValue, StoreView } from '../../../consensus/index.ts';
import { defineRecords, prefixEnd } from '../../../consensus/index.ts';
import {
  spawnLoop,
  type ActorRef,
  type LoopDefinition,
  type Spawn,
  type Supervision,
} from '../../../runtime/index.ts';
import type { KindName, ObjectKey } from '../../kinds/kinds.ts';
import type { ObjectWrite } from '../../objects/objects.ts';

type Records = Pick<StoreView, 'get'>;

/** The prefix of all duties' locks. */
export const DUTY_PREFIX = '/skein/duties/';

export const dutyKey = (name: string): string => `${DUTY_PREFIX}${name}`;

/** Proves that a duty is held: valid while the lock's create revision is still the same. */
export interface DutyLock {
  readonly key: string;
  readonly createRevision: number;
}

/** Add this to every transaction of a duty, so that the writes of a former holder fail. */
export const lockCompare = (lock: DutyLock): Compare => ({
  target: 'create',
  key: lock.key,
  is: '=',
  to: lock.createRevision,
});

/**
 * What a duty may do with objects of a kind. `bind` assigns a pod to a node and sets the matching status. `delete`
 * also allows to mark an object as being deleted if it must end first or has finalizers.
 */
export type DutyRight =
  | 'create'
  | 'update'
  | 'update-metadata'
  | 'update-status'
  | 'bind'
  | 'delete';

/** Rights by kind; `custom` applies to users' kinds, and `all` to every kind. Events about its work are always allowed. */
export type DutyRights = Readonly<
  Partial<Record<KindName | 'custom' | 'all', readonly DutyRight[]>>
>;

/** Reports whether a duty has any work to do. */
export interface DutyNeed {
  readonly exists: () => boolean;
  /** Calls `changed` when the duty may have become needed. Returns a function that stops the watch. */
  readonly watch: (changed: () => void) => () => void;
}

/** A task that one peer of the zone performs at a time. */
export interface DutyDefinition {
  /** The duty's name, which must be unique in the zone and a valid DNS label. */
  readonly name: string;
  /** Everything that the duty's holder may write; the leader refuses all other writes. */
  readonly writes: DutyRights;
  /**
   * For a duty that may write in some namespaces only: why it may not write this object, although `writes` allows it.
   */
  readonly refuse?: (
    key: ObjectKey,
    type: ObjectWrite['type'],
    records: Records,
  ) => string | undefined;
  /**
   * No peer takes the duty before it is needed, so until then it costs nothing. By default, a duty is always needed.
   */
  readonly need?: DutyNeed;
  /** The work keeps no state that matters, so the duty may be moved to spread the load. */
  readonly isMovable?: true;
  /** A witness may take the duty, because a zone may have only witnesses. */
  readonly isForWitnesses?: true;
  /**
   * Starts the work as a child actor, which is stopped before the lease can end. Name the child with `workName`, since
   * an earlier one may still be stopping.
   */
  readonly spawn: (spawn: Spawn, lock: DutyLock) => ActorRef<never>;
}

/** The name of the child actor, which differs each time the duty is taken. */
export const workName = (name: string, lock: DutyLock): string => `${name}-${lock.createRevision}`;

/** The `spawn` of a duty whose work is one reconcile loop. */
export const loopWork =
  (name: string, define: (lock: DutyLock) => LoopDefinition): DutyDefinition['spawn'] =>
  (spawn, lock) =>
    spawnLoop(spawn, workName(name, lock), define(lock)).ref;

/** Work that fails is restarted, a few times per minute. */
export const WORK_SUPERVISION: Supervision = {
  directive: 'restart',
  maxRestarts: 5,
  withinMs: 60_000,
  backoffMs: 200,
};

/** The value of a duty's lock names the peer id of the holder. */
export const dutyLockRecords = defineRecords(
  DUTY_PREFIX,
  z.object({ peer: z.string(), leaseId: z.number() }),
);

/** Undefined when the value is invalid. */
export const parseHolder = dutyLockRecords.parse;

/** The locks that this peer holds. The leader deletes them in the transaction that sets its node to NotReady. */
export function dutiesHeldBy(view: StoreView, peer: string): readonly KeyValue[] {
  return view
    .range(DUTY_PREFIX, prefixEnd(DUTY_PREFIX))
    .kvs.filter((kv) => parseHolder(kv.value)?.peer === peer);
}

// The records in the log that say on which peer each replica lives; the leader writes them before a replica may follow.

import { z } from 'zod';
import type { ReplicaId } from '../raft/types.ts';
import { absentKey, atRevision } from '../store/compares.ts';
import { prefixEnd } from '../store/store.ts';
import type { Operation, StoreView, Transaction } from '../store/store.ts';
import { defineRecords } from '../store/typed-record.ts';
import type { Sender, ReplicaTraits } from './protocol.ts';

export interface ReplicaRecord extends ReplicaTraits {
  readonly replica: ReplicaId;
  readonly peer: string;
  /** The highest incarnation number that leaders have seen from the replica; absent in records of older releases. */
  readonly life?: number;
}

const prefix = '/skein/replicas/';
const end = prefixEnd(prefix);
export const isReplicaKey = (key: string): boolean => key.startsWith(prefix);
export const replicaKey = (replica: ReplicaId): string => `${prefix}${replica}`;

export const storedReplicas = defineRecords<ReplicaRecord>(
  prefix,
  z.object({
    replica: z.number(),
    peer: z.string(),
    domain: z.string(),
    life: z.number().exactOptional(),
    isWitness: z.literal(true).exactOptional(),
  }),
);

export const replicaRecord = (view: StoreView, replica: ReplicaId): ReplicaRecord | undefined =>
  storedReplicas.at(String(replica)).read(view);

/** All replicas of the zone, oldest first. If a peer has two, the later one counts. */
export function replicaRecords(view: StoreView): readonly ReplicaRecord[] {
  return [...view.range(prefix, end).kvs]
    .sort((a, b) => a.createRevision - b.createRevision)
    .map(storedReplicas.decode);
}

export function recordReplica({ replica, peer, life }: Sender, traits: ReplicaTraits): Transaction {
  const key = replicaKey(replica);
  const { domain, isWitness } = traits;
  const record: ReplicaRecord = { replica, peer, domain, life, ...(isWitness && { isWitness }) };
  return {
    compare: [absentKey(key)],
    success: [storedReplicas.at(String(replica)).put(record)],
  };
}

/** Stores a new incarnation number in an existing record, unless the record was changed or removed meanwhile. */
export function recordIncarnation(
  view: StoreView,
  replica: ReplicaId,
  incarnation: number,
): Transaction {
  const key = replicaKey(replica);
  const kv = view.get(key)!;
  const record: ReplicaRecord = { ...storedReplicas.decode(kv), life: incarnation };
  return {
    compare: [atRevision(key, kv.modRevision)],
    success: [storedReplicas.at(String(replica)).put(record)],
  };
}

/** Removes all replicas except a new one, which replaces `before` on its peer. */
export function onlyReplica(before: ReplicaRecord | undefined, replica: ReplicaId): Transaction {
  const key = replicaKey(replica);
  const others = [
    { type: 'delete', key: prefix, end: key },
    { type: 'delete', key: `${key}\0`, end },
  ] as const;
  if (before === undefined) return { compare: [], success: others };
  const { life: _, ...kept } = before;
  const record: ReplicaRecord = { ...kept, replica };
  return { compare: [], success: [...others, storedReplicas.at(String(replica)).put(record)] };
}

/**
 * Removes the records of all replicas of a peer. The leader then gives their votes to other replicas, and no message
 * from a removed replica restores it.
 */
export const forgetReplicasOf = (view: StoreView, peer: string): readonly Operation[] =>
  replicaRecords(view)
    .filter((record) => record.peer === peer)
    .map(({ replica }) => ({ type: 'delete', key: replicaKey(replica) }));

export function forgetReplica(replica: ReplicaId): Transaction {
  return { compare: [], success: [{ type: 'delete', key: replicaKey(replica) }] };
}

// The messages about geo-replicated volumes between peers: snapshot transfers, and the status of a node's volumes.

import { z } from 'zod';
import type { Mesh } from '../../../mesh/index.ts';
import { formatAddress, question } from '../../../runtime/index.ts';
import type { ActorRef, ActorSystem, Protocol } from '../../../runtime/index.ts';
import type { StoredVolume } from './snapshot-store.ts';
import type { VolumeContent } from './volume-trash.ts';

/** The mesh protocol of the peer that has a volume. Other zones reach it through the federation service `data`. */
export const PULL_PROTOCOL = 'geo-pull';
const STATUS_TIMEOUT_MS = 2_000;

const name = z.string().max(253);
const SNAPSHOT_NAME = /^r-(\d{6})-(\d{15})$/;
const snapshotNameSchema = z.string().regex(SNAPSHOT_NAME);

/** Snapshots for replication sort by the term of their tree, and then by the primary's wall clock. */
export const snapshotName = (term: number, takenMs: number): string =>
  `r-${String(term).padStart(6, '0')}-${String(Math.floor(takenMs)).padStart(15, '0')}`;
export const isReplicationSnapshot = (snapshot: string): boolean => SNAPSHOT_NAME.test(snapshot);
export const termOf = (snapshot: string): number => Number(SNAPSHOT_NAME.exec(snapshot)?.[1] ?? 0);
export const takenMsOf = (snapshot: string): number =>
  Number(SNAPSHOT_NAME.exec(snapshot)?.[2] ?? 0);

/** The snapshot that is newer than every tree, as on a standby; undefined if a tree has the newest data. */
export function leadingSnapshot({ terms, snapshots }: StoredVolume): string | undefined {
  const newest = snapshots.findLast(isReplicationSnapshot);
  return newest !== undefined && termOf(newest) > (terms.at(-1) ?? -1) ? newest : undefined;
}

/** How new a volume's data is, for its record in the trash. */
export function contentOf(stored: StoredVolume): VolumeContent {
  const snapshot = leadingSnapshot(stored);
  return snapshot === undefined
    ? { term: stored.terms.at(-1) }
    : { term: termOf(snapshot), snapshotMs: takenMsOf(snapshot) };
}

export const pullRequest = z.object({
  namespace: name,
  claim: name,
  id: name,
  /** The snapshots that the standby has, oldest first. */
  has: z.array(snapshotNameSchema).max(16).readonly(),
  /** Asks for a whole snapshot, because a delta could not be applied. */
  isFull: z.boolean(),
});
export type PullRequest = z.infer<typeof pullRequest>;

const pullOffer = z.object({
  /** Contains every write before the request. If the standby lacks it, its stream follows. */
  snapshot: snapshotNameSchema,
  isDelta: z.boolean(),
  /** The version of the charter's `fence` under which all writers of the volume have deadlines. */
  fence: z.int().optional(),
  isLeaseHeld: z.boolean(),
  /** The `stoppedAt` of the move for which the writers have stopped, which makes this snapshot final. */
  finalAt: z.int().optional(),
});
export type PullOffer = z.infer<typeof pullOffer>;

/** The primary's messages: an offer or an error, then chunks, then `end`. The standby acknowledges each chunk. */
export const pullMessage = z.union([
  z.custom<Uint8Array>((value) => value instanceof Uint8Array),
  z.literal('end'),
  pullOffer,
  z.object({ error: z.string().max(2_000) }),
]);

const volumeStatus = z.object({
  id: name,
  /** The terms of its writable trees. */
  terms: z.array(z.int()).readonly(),
  /** The newest complete snapshot. */
  snapshot: snapshotNameSchema.optional(),
  /** The last completed pull in this run of the peer; `ageMs` counts from before its request. */
  synced: pullOffer.extend({ ageMs: z.number(), tookMs: z.number() }).optional(),
  /** How long the primary has sent no data. */
  silentMs: z.number().optional(),
  /** How many pulls have completed since the current move began. */
  moveRounds: z.int().optional(),
  /** Why the last pull failed. */
  problem: z.string().optional(),
});
export type VolumeStatus = z.infer<typeof volumeStatus>;

export interface StatusRequest {
  readonly type: 'status';
  readonly replyTo: ActorRef<readonly VolumeStatus[]>;
}

export const statusProtocol: Protocol<StatusRequest> = {
  path: 'geo-volumes',
  lane: 'control',
  messages: { status: { faultOf: question() } },
};

/** The status of a node's volumes; none if its peer does not respond. */
export async function requestVolumeStatuses(
  system: Pick<ActorSystem, 'ask' | 'ref'>,
  mesh: Pick<Mesh, 'memberNamed'>,
  node: string,
): Promise<readonly VolumeStatus[]> {
  const member = mesh.memberNamed(node);
  if (member === undefined || member.status === 'dead') return [];
  const response = await system.ask<StatusRequest, readonly VolumeStatus[]>(
    system.ref(formatAddress({ peer: member.peer, path: statusProtocol.path })),
    (replyTo) => ({ type: 'status', replyTo }),
    STATUS_TIMEOUT_MS,
  );
  return (response.ok && z.array(volumeStatus).safeParse(response.value).data) || [];
}

// Limits the zone's state to what every replica can hold in memory. The smallest limit counts.
//
//   state near a replica's limit --reported repeatedly--> leader: refuses growth, accepts deletions
//
// Otherwise replicas without enough memory would crash again and again, until nobody could delete anything.

import { SkeinError } from '../../runtime/index.ts';
import type { Disk } from '../log/disk.ts';
import { snapshotIndexOf } from '../log/snapshot-file.ts';
import type { Transaction } from '../store/store.ts';
import type { RemoteMessage } from './protocol.ts';
import type { Holdings, MemoryShares, Replica } from './replica.ts';
import { leadingPeer } from './routes.ts';
import { DISK_REPORT_INTERVAL_MS } from './timing.ts';
import { eventsFullReason } from '../store/capacity.ts';

/** The memory that a peer has for the zone's log and state. */
export interface ZoneMemory {
  readonly bytes: number;
  /** How the user can provide more memory, as the end of a sentence. */
  readonly remedy: string;
}

const mebibyte = 1 << 20;
/** The upper bounds of the memory shares: more would not be useful, even with unlimited memory. */
const most: MemoryShares = {
  stateBytes: Number.POSITIVE_INFINITY,
  logBytes: 96 * mebibyte,
  historyBytes: 64 * mebibyte,
  snapshotBytes: 2_048 * mebibyte,
};
/** Reading a state also needs memory for the log after it, and for garbage that is not collected yet. */
const READING_BYTES = 48 * mebibyte;
/** The memory needed per byte of state. For example, a state of 512 MB takes about 600 MB. */
const MEMORY_PER_BYTE = 1.1;
/** The lowest limit on the state's size, which is enough for a new zone. */
const MIN_STATE_BYTES = 16 * mebibyte;

export function sharesOf(memory: ZoneMemory | undefined): MemoryShares {
  if (memory === undefined) return most;
  const { bytes } = memory;
  const stateBytes = Math.max(MIN_STATE_BYTES, Math.floor(bytes * 0.4));
  // Every accepted state must be readable after a restart, including the reserve for changes.
  const readable = Math.max(stateBytes * 1.25, (bytes - READING_BYTES) / MEMORY_PER_BYTE);
  return {
    stateBytes,
    logBytes: Math.min(most.logBytes, Math.floor(bytes / 8)),
    historyBytes: Math.min(most.historyBytes, Math.floor(bytes / 8)),
    snapshotBytes: Math.min(most.snapshotBytes, Math.floor(readable)),
  };
}

/** Once the state reaches this fraction of a replica's memory limit, the replica reports the limit to the leader. */
const NEAR_PART = 7 / 8;
/** A report that was not repeated for this long no longer counts. */
const REPORT_TIMEOUT_MS = 5_000;

export const createHoldings = (): Holdings => ({
  told: new Map(),
  reportedAtMs: Number.NEGATIVE_INFINITY,
});

/** Called with each tick. */
export function considerMemory(replica: Replica, nowMs: number): void {
  const { holdings, machine, shares, self } = replica;
  for (const [id, { atMs }] of holdings.told) {
    if (nowMs - atMs > REPORT_TIMEOUT_MS) holdings.told.delete(id);
  }
  if (machine.liveBytes() < shares.stateBytes * NEAR_PART) return;
  const peer = leadingPeer(replica);
  if (peer === undefined || nowMs - holdings.reportedAtMs < DISK_REPORT_INTERVAL_MS) return;
  holdings.reportedAtMs = nowMs;
  if (peer === self.peer) return;
  replica.replicaAt(peer).tell({ type: 'holds', from: self, bytes: shares.stateBytes });
}

export function handleMemoryReport(
  { holdings }: Replica,
  { from, bytes }: Extract<RemoteMessage, { type: 'holds' }>,
  nowMs: number,
): void {
  holdings.told.set(from.replica, { peer: from.peer, bytes, atMs: nowMs });
}

/**
 * Why the leader refuses a transaction that would make the state grow. Undefined for all others, in particular
 * deletions.
 */
export function refusalForMemory(
  replica: Replica,
  transaction: Transaction,
): SkeinError | undefined {
  const { holdings, machine, shares, self, nameOf } = replica;
  const own = { peer: self.peer, bytes: shares.stateBytes };
  const least = [...holdings.told.values()].reduce(
    (one, other) => (other.bytes < one.bytes ? other : one),
    own,
  );
  const refusal = machine.growthRefusal(transaction, least.bytes);
  if (refusal === undefined || refusal.details['reason'] === eventsFullReason) return refusal;
  const [held, may] = [machine.liveBytes(), least.bytes].map((n) => Math.round(n / mebibyte));
  return new SkeinError(
    'overloaded',
    `the zone holds ${held} MB, and ${nameOf(least.peer)} has memory for ${may} MB: delete what is not needed, or give that peer more memory`,
    { reason: memoryFullReason },
  );
}

/** Marks errors about missing memory, in their details. */
export const memoryFullReason = 'memory-full';

/**
 * Checks the size of a state before it is read, because a state that is too large would crash this process. Rejects
 * with `overloaded` and the remedy.
 */
export async function assertHeld(
  disk: Disk,
  directory: string,
  memory: ZoneMemory | undefined,
): Promise<void> {
  if (memory === undefined) return;
  const snapshots = (await disk.list(directory)).filter(
    (name) => snapshotIndexOf(name) !== undefined,
  );
  const newest = snapshots.sort().at(-1);
  const bytes = newest === undefined ? 0 : await disk.sizeBytes(`${directory}/${newest}`);
  if (bytes <= sharesOf(memory).snapshotBytes) return;
  const [held, may] = [bytes, memory.bytes].map((n) => Math.round(n / mebibyte));
  throw new SkeinError(
    'overloaded',
    `the zone's state takes ${held} MB, and this peer has ${may} MB of memory for it: ${memory.remedy}`,
    { reason: memoryFullReason },
  );
}

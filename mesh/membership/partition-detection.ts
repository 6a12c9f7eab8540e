// Distinguishes a network partition from dead peers: many peers that become unreachable at once suggest a partition.
// Pure.
//
//             a third of the living, and at least three, silent within a short window
//    whole ----------------------------------------------------------------------------> partitioned
//      ^                                                                                     |
//      +--- they are back, or it has lasted so long that they are taken for dead ------------+

import type { MemberStatus, Outlook } from '../mesh.ts';
import type { MeshTiming } from '../timing.ts';
import type { PeerId } from '../transport.ts';

/**
 * The minimum number of unreachable peers for a partition. Fewer peers may well fail together, with one switch or rack.
 */
const MIN_UNREACHABLE = 3;

/** A partition is assumed when at least one in this many of the previously alive members is unreachable. */
const UNREACHABLE_SHARE = 3;

export interface PartitionDetector {
  readonly note: (peer: PeerId, status: MemberStatus | undefined, nowMs: number) => void;
  /** `alive` is the number of members that are alive and not suspected, including this peer. */
  readonly judge: (alive: number, nowMs: number) => Outlook;
}

export function createPartitionDetector(timing: MeshTiming): PartitionDetector {
  /** Suspect and dead members, and since when each has been unreachable; sorted by time. */
  const silentSince = new Map<PeerId, number>();
  let isPartitioned = false;
  let sinceMs = 0;

  /** The map is sorted by time, so the oldest entries come first. */
  const dropOlderThan = (limitMs: number): void => {
    for (const [peer, at] of silentSince) {
      if (at > limitMs) return;
      silentSince.delete(peer);
    }
  };

  const countSince = (fromMs: number): number => {
    let count = 0;
    for (const at of silentSince.values()) if (at > fromMs) count += 1;
    return count;
  };

  return {
    note: (peer, status, nowMs) => {
      if (status !== 'suspect' && status !== 'dead') silentSince.delete(peer);
      else if (!silentSince.has(peer)) silentSince.set(peer, nowMs);
    },
    judge: (alive, nowMs) => {
      dropOlderThan(nowMs - timing.partitionMemoryMs);
      const recent = isPartitioned
        ? silentSince.size
        : countSince(nowMs - timing.partitionWindowMs);
      const isMany = recent >= MIN_UNREACHABLE && recent * UNREACHABLE_SHARE >= alive + recent;
      if (isMany !== isPartitioned) {
        isPartitioned = isMany;
        sinceMs = nowMs;
      }
      const state = isPartitioned ? 'partitioned' : 'whole';
      return { state, alive, silent: silentSince.size, sinceMs };
    },
  };
}

// Tracks which replicas have reported a full disk. They repeat the report while it lasts, so no report means that they
// have space again.

import { voteResult } from '../raft/quorum/joint.ts';
import type { ConfState, ReplicaId } from '../raft/types.ts';

/** A report counts for this long unless it is repeated. */
const REPORT_TIMEOUT_MS = 5_000;
/** The most replicas in the table, more than a zone has. */
const REPORTS_LIMIT = 1_024;

export interface DiskFullTable {
  readonly told: (replica: ReplicaId, hasRoom: boolean, nowMs: number) => void;
  /** The replicas with a full disk, as far as known. */
  readonly short: (nowMs: number) => ReadonlySet<ReplicaId>;
}

export function createDiskFullTable(): DiskFullTable {
  const toldAtMs = new Map<ReplicaId, number>();

  const forgetOld = (nowMs: number): void => {
    for (const [replica, atMs] of toldAtMs) {
      if (nowMs - atMs > REPORT_TIMEOUT_MS) toldAtMs.delete(replica);
    }
  };

  return {
    told: (replica, hasRoom, nowMs) => {
      forgetOld(nowMs);
      toldAtMs.delete(replica);
      if (!hasRoom && toldAtMs.size < REPORTS_LIMIT) toldAtMs.set(replica, nowMs);
    },
    short: (nowMs) => {
      forgetOld(nowMs);
      return new Set([...toldAtMs.keys()].sort((a, b) => a - b));
    },
  };
}

/** Whether too few voters have disk space to commit anything, in any majority that has to agree. */
export function lacksSpaceForQuorum(conf: ConfState, short: ReadonlySet<ReplicaId>): boolean {
  return voteResult(conf, (id) => !short.has(id)) !== 'won';
}

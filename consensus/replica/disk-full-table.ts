// Tracks which replicas have reported a full disk. They repeat the report while it lasts, so no report means that they
// have space again.

import { voteResult } from '../raft/quorum/joint.ts';
import type { ConfState, ReplicaId } from '../raft/types.ts';

/** A report counts for this long unless it is repeated. */
const REPORT_TIMEOUT_MS = 5_000;
/** The most replicas in the table, more than a zone has. */
const REPORTS_LIMIT = 1_024;

export interface DiskFullTable {
  readonly told: (replica: ReplicaId, hasSpace: boolean, nowMs: number) => void;
  /** The replicas with a full disk, as far as known. */
  readonly short: (nowMs: number) => ReadonlySet<ReplicaId>;
}

export function createDiskFullTable(): DiskFullTable {
  const reportedAtMs = new Map<ReplicaId, number>();

  const forgetOld = (nowMs: number): void => {
    for (const [replica, atMs] of reportedAtMs) {
      if (nowMs - atMs > REPORT_TIMEOUT_MS) reportedAtMs.delete(replica);
    }
  };

  return {
    told: (replica, hasSpace, nowMs) => {
      forgetOld(nowMs);
      reportedAtMs.delete(replica);
      if (!hasSpace && reportedAtMs.size < REPORTS_LIMIT) reportedAtMs.set(replica, nowMs);
    },
    short: (nowMs) => {
      forgetOld(nowMs);
      return new Set([...reportedAtMs.keys()].sort((a, b) => a - b));
    },
  };
}

/** Whether too few voters have disk space to commit anything, in any majority that has to agree. */
export function lacksSpaceForQuorum(conf: ConfState, short: ReadonlySet<ReplicaId>): boolean {
  return voteResult(conf, (id) => !short.has(id)) !== 'won';
}

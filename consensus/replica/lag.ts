// Measures how long a replica's process stalls, so that election timeouts and leases can allow for it. Pure.
//
// The mesh averages lag over seconds (mesh/lag.ts). An election is caused by the longest stall, not by the average one,
// and starvation comes in bursts, so this measure keeps the long stalls of the last minutes.

import type { ReplicaId } from '../raft/types.ts';

/** A tick that is this late counts as a stall. Each such amount of lag adds one election timeout. */
const LAG_STEP_MS = 300;
const TIMEOUT_FACTOR_LIMIT = 8;
const STALL_WINDOW_MS = 120_000;
/** The longest stalls are ignored: a pause or two, such as a heap snapshot, do not predict another. */
const IGNORED_STALLS = 2;
/** A report of another replica expires after this time. Each of its messages repeats the report. */
const REPORT_TIMEOUT_MS = 30_000;

export interface LagMeter {
  /** Call this with each tick; `lateMs` is the time since it was due. */
  readonly tick: (lateMs: number, nowMs: number) => void;
  /** How long the recurring stalls of this process last; 0 on a healthy machine. */
  readonly ownMs: () => number;
  /** Records the lag in a message of another replica. */
  readonly report: (id: ReplicaId, lagMs: number, nowMs: number) => void;
  /** The lag that a replica has reported; 0 if it reports none. */
  readonly reportedMs: (id: ReplicaId) => number;
}

interface Sample {
  readonly lagMs: number;
  readonly atMs: number;
}

export function createLagMeter(): LagMeter {
  /** The recent stalls, longest first. Stalls do not overlap, so the time window bounds their number. */
  let stalls: readonly Sample[] = [];
  const reports = new Map<ReplicaId, Sample>();
  return {
    tick: (lateMs, nowMs) => {
      stalls = stalls.filter(({ atMs }) => nowMs - atMs < STALL_WINDOW_MS);
      if (lateMs >= LAG_STEP_MS) {
        const stall = { lagMs: Math.round(lateMs), atMs: nowMs };
        stalls = [...stalls, stall].sort((a, b) => b.lagMs - a.lagMs);
      }
      for (const [id, { atMs }] of reports) {
        if (nowMs - atMs >= REPORT_TIMEOUT_MS) reports.delete(id);
      }
    },
    ownMs: () => stalls[IGNORED_STALLS]?.lagMs ?? 0,
    report: (id, lagMs, nowMs) => {
      if (lagMs > 0) reports.set(id, { lagMs, atMs: nowMs });
      else reports.delete(id);
    },
    reportedMs: (id) => reports.get(id)?.lagMs ?? 0,
  };
}

/** The lag that a leader must expect of the fastest majority of `voters`, itself included. */
export function quorumLagMs(
  meter: LagMeter,
  leader: ReplicaId,
  voters: readonly ReplicaId[],
): number {
  const followers = voters.filter((id) => id !== leader).map((id) => meter.reportedMs(id));
  const needed = Math.floor(voters.length / 2);
  return Math.max(meter.ownMs(), ...followers.sort((a, b) => a - b).slice(0, needed));
}

/** The factor for timeouts at this lag; 1 without lag. */
export const timeoutFactorOf = (lagMs: number): number =>
  Math.min(TIMEOUT_FACTOR_LIMIT, 1 + Math.floor(lagMs / LAG_STEP_MS));

// The batch queue: the Jobs whose pods wait for nodes. All Jobs that may fit are tried in one pass and in order, so
// that none overtakes another because it was tried at a better moment.
//
//           add                 take
//   (none) -----> to be tried ----------> tried
//                      ^                    | something changed
//                      +--------------------+   (not before the backoff after the last pass is over)

import { NOTHING, plus, type Amounts } from './dominant-share.ts';
import type { WaitingJob } from './job-order.ts';

const FIRST_BACKOFF_MS = 50;
const BACKOFF_LIMIT_MS = 10_000;
/**
 * After this time, the Jobs are tried even if nothing has changed, since some decisions depend on how long they have
 * waited.
 */
const RECHECK_INTERVAL_MS = 60_000;
/**
 * In a long queue, a pass tries this many Jobs in order, and as many others in rotation, so that every Job is tried.
 */
export const PASS_LIMIT = 100;

/** The data about its Job that a waiting pod provides. */
export interface JobOfPod extends Omit<WaitingJob, 'asked'> {
  readonly isGang: boolean;
}

interface Entry extends JobOfPod {
  asked: Amounts;
  /** The resources that each waiting pod requests, keyed by the pod's work key. */
  readonly pods: Map<string, Amounts>;
  /** The pods that were not tried yet. */
  readonly fresh: Set<string>;
  /** The value of the queue's change counter when the Job was last tried. */
  triedAt: number;
}

/** Pods that are tried together. */
export interface Turn {
  readonly keys: readonly string[];
  readonly isOfJobs: boolean;
  /** The uid of the pods' Job, if the Job is a gang. */
  readonly gang?: string;
}

/** Puts Jobs in order; at most `limit` are returned. */
export type Order = <J extends WaitingJob>(jobs: readonly J[], limit: number) => readonly J[];

export interface JobQueue {
  /** Adds a new or changed pod. */
  readonly add: (key: string, job: JobOfPod, asked: Amounts) => void;
  readonly remove: (key: string) => void;
  /** Requeues a gang that was incomplete. */
  readonly renew: (uid: string) => void;
  /** Call this when a change in the zone may have made waiting Jobs schedulable. */
  readonly stir: () => void;
  /** When the next pass is due; undefined when there is nothing to try. */
  readonly dueMs: (nowMs: number) => number | undefined;
  /** The priority of the Job that is next; undefined when none is due. */
  readonly next: (nowMs: number, order: Order) => number | undefined;
  /** The pods of the next gang, or of the next Jobs that are not gangs, at most `limit`. */
  readonly take: (limit: number) => Turn;
  /** Reports how many of the taken pods were placed or will soon have capacity, and which were refused. */
  readonly settle: (nowMs: number, helped: number, refused: readonly string[]) => void;
  /** How many pods were not tried yet. */
  readonly eager: () => number;
  readonly size: () => number;
}

/** Stores only keys and amounts, so its size is bounded by the number of waiting pods. */
export function createJobQueue(): JobQueue {
  const jobs = new Map<string, Entry>();
  const jobOfKey = new Map<string, string>();
  /** The remainder of the current pass, in order. */
  let toCheck: Entry[] = [];
  let changes = 0;
  let fresh = 0;
  /** Whether a Job that was tried before may fit now. */
  let isStirred = false;
  const rest = { fromMs: 0, untilMs: 0, inVain: 0, refused: 0, helped: 0 };

  const isOpen = (job: Entry): boolean => job.fresh.size > 0 || job.triedAt < changes;
  const setFresh = (job: Entry, key: string, isFresh: boolean): void => {
    if (job.fresh.has(key) === isFresh) return;
    if (isFresh) job.fresh.add(key);
    else job.fresh.delete(key);
    fresh += isFresh ? 1 : -1;
  };
  const remove = (key: string): void => {
    const job = jobs.get(jobOfKey.get(key) ?? '');
    if (job === undefined) return;
    setFresh(job, key, false);
    jobOfKey.delete(key);
    job.asked = plus(job.asked, job.pods.get(key) ?? NOTHING, -1);
    job.pods.delete(key);
    if (job.pods.size === 0) jobs.delete(job.uid);
  };
  const begin = (order: Order): void => {
    const open = [...jobs.values()].filter(isOpen);
    const first = order(open, PASS_LIMIT);
    const known = new Set(first);
    const others = open.filter((job) => !known.has(job)).sort((a, b) => a.triedAt - b.triedAt);
    toCheck = [...first, ...others.slice(0, PASS_LIMIT)];
    isStirred = others.length > PASS_LIMIT;
  };
  /** Skips Jobs that have been placed, or tried since the pass began. */
  const head = (): Entry | undefined => {
    while (
      toCheck[0] !== undefined &&
      !(jobs.get(toCheck[0].uid) === toCheck[0] && isOpen(toCheck[0]))
    ) {
      toCheck.shift();
    }
    return toCheck[0];
  };
  const takeFrom = (job: Entry, limit: number): readonly string[] => {
    const isWhole = job.isGang || job.triedAt < changes;
    const keys = isWhole ? [...job.pods.keys()] : [...job.fresh];
    job.triedAt = changes;
    const taken = keys.slice(0, limit);
    for (const key of taken) setFresh(job, key, false);
    for (const key of keys.slice(limit)) setFresh(job, key, true);
    toCheck.shift();
    return taken;
  };
  const dueMs = (nowMs: number): number | undefined => {
    if (jobs.size === 0) return undefined;
    if (fresh > 0 || head() !== undefined) return nowMs;
    return isStirred ? rest.untilMs : rest.fromMs + RECHECK_INTERVAL_MS;
  };

  return {
    add: (key, job, asked) => {
      remove(key);
      const entry = jobs.getOrInsertComputed(job.uid, () => ({
        ...job,
        asked: NOTHING,
        pods: new Map<string, Amounts>(),
        fresh: new Set<string>(),
        triedAt: changes,
      }));
      entry.asked = plus(entry.asked, asked);
      jobOfKey.set(key, job.uid);
      entry.pods.set(key, asked);
      setFresh(entry, key, true);
    },
    remove,
    renew: (uid) => {
      const job = jobs.get(uid);
      if (job !== undefined) for (const key of job.pods.keys()) setFresh(job, key, true);
    },
    stir: () => {
      changes += 1;
      isStirred = true;
    },
    dueMs,
    next: (nowMs, order) => {
      if ((dueMs(nowMs) ?? Infinity) > nowMs) return undefined;
      if (head() === undefined) {
        if (fresh === 0 && !isStirred) changes += 1;
        begin(order);
      }
      return head()?.priority;
    },
    take: (limit) => {
      const first = head();
      if (first?.isGang === true)
        return { keys: takeFrom(first, Infinity), isOfJobs: true, gang: first.uid };
      const keys: string[] = [];
      for (let job = head(); job !== undefined && !job.isGang; job = head()) {
        if (keys.length >= limit) break;
        keys.push(...takeFrom(job, limit - keys.length));
      }
      return { keys, isOfJobs: true };
    },
    settle: (nowMs, helped, refused) => {
      const uids = new Set(refused.map((key) => jobOfKey.get(key) ?? ''));
      // If one pod found no node, the Job's other pods need not be tried until something changes.
      for (const uid of uids) {
        const job = jobs.get(uid);
        if (job !== undefined) for (const key of job.fresh) setFresh(job, key, false);
      }
      rest.helped += helped;
      rest.refused += uids.size;
      if (head() !== undefined) return;
      rest.inVain = rest.helped > 0 ? 0 : rest.inVain + 1;
      const restMs = Math.max(FIRST_BACKOFF_MS, rest.refused) * 2 ** Math.max(0, rest.inVain - 1);
      Object.assign(rest, {
        fromMs: nowMs,
        untilMs: nowMs + Math.min(restMs, BACKOFF_LIMIT_MS),
        helped: 0,
        refused: 0,
      });
    },
    eager: () => fresh,
    size: () => jobOfKey.size,
  };
}

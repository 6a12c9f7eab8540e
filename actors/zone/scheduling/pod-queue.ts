// The scheduler's queue for all pods but those of Jobs: pods to try now, by priority then age, and pods that found no node and wait.
//
//            add                 take            placed
//   (none) ------> eager --------------> (out) ----------> (none)
//                    ^                      | unplaced
//                    |  something changed   v
//                    +------------------ resting     (not before its backoff is over)

import sortedBtree from 'sorted-btree';
import type { Stored } from '../../kinds/kinds.ts';

const FIRST_BACKOFF_MS = 50;
const BACKOFF_LIMIT_MS = 10_000;
/** A waiting pod is tried again after this time even if nothing has changed, in case a change was missed. */
export const RECHECK_INTERVAL_MS = 300_000;

interface Waiting {
  readonly key: string;
  readonly priority: number;
  readonly createdMs: number;
}

interface Resting extends Waiting {
  /** The pod is not tried before this time, whatever changes. */
  readonly notBeforeMs: number;
  /** The pod is tried at this time even if nothing changes. */
  readonly dueMs: number;
}

export interface PodQueue {
  /** Adds a new or changed pod: it is tried next, and earlier failures are forgotten. */
  readonly add: (key: string, pod: Stored<'Pod'>) => void;
  /** Returns a pod that was taken but not tried. */
  readonly putBack: (key: string, pod: Stored<'Pod'>) => void;
  readonly remove: (key: string) => void;
  /** Takes up to `limit` pods of at least this priority: highest priority first, then oldest. */
  readonly take: (limit: number, priority?: number) => readonly string[];
  /**
   * Call this when a pod found no node or its binding failed: the pod backs off, for longer each time.
   * `awaitsOtherPods` means that it is blocked by pod affinity or topology spread, so new pods may unblock it too.
   */
  readonly rest: (
    key: string,
    pod: Stored<'Pod'>,
    nowMs: number,
    awaitsOtherPods?: boolean,
  ) => void;
  /**
   * Call this after a change that may make pods schedulable: waiting pods are tried as soon as their backoff allows.
   * `company` requeues only the pods that are blocked by pod affinity or topology spread.
   */
  readonly stir: (scope?: 'all' | 'company') => void;
  /** Requeues the pods whose wait is over, and returns when the next pod is due; undefined if no pod is waiting. */
  readonly wake: (nowMs: number) => number | undefined;
  readonly eager: () => number;
  readonly resting: () => number;
}

function waiting(key: string, { spec, metadata }: Stored<'Pod'>): Waiting {
  const createdMs = Date.parse(metadata.creationTimestamp ?? '') || 0;
  return { key, priority: spec?.priority ?? 0, createdMs };
}

const before = (a: Waiting, b: Waiting): number =>
  b.priority - a.priority ||
  a.createdMs - b.createdMs ||
  (a.key < b.key ? -1 : Number(a.key > b.key));

const byMoment =
  (what: 'notBeforeMs' | 'dueMs') =>
  (a: Resting, b: Resting): number =>
    a[what] - b[what] || (a.key < b.key ? -1 : Number(a.key > b.key));

/** A sorted set of pods, which can also be removed by key. */
function createSortedQueue<T extends Waiting>(order: (a: T, b: T) => number) {
  const line = new sortedBtree.default<T, undefined>(undefined, order);
  const known = new Map<string, T>();
  const remove = (key: string): boolean => {
    const pod = known.get(key);
    return pod !== undefined && known.delete(key) && line.delete(pod);
  };
  return {
    size: () => known.size,
    has: (key: string) => known.has(key),
    first: () => line.minKey(),
    add: (pod: T): void => {
      remove(pod.key);
      known.set(pod.key, pod);
      line.set(pod, undefined);
    },
    remove,
  };
}

/** Stores only the keys of pods, so its size is bounded by their number in the zone. */
export function createPodQueue(): PodQueue {
  const eager = createSortedQueue<Waiting>(before);
  /** The pods for which nothing has changed since they were tried. */
  const resting = createSortedQueue<Resting>(byMoment('dueMs'));
  /** The waiting pods that are blocked by pod affinity or topology spread, which a new pod may unblock. */
  const lonely = createSortedQueue<Resting>(byMoment('dueMs'));
  /** The pods for which something has changed. They are tried after their back-off. */
  const stirred = createSortedQueue<Resting>(byMoment('notBeforeMs'));
  const failures = new Map<string, number>();

  const forget = (key: string): void => {
    for (const line of [eager, resting, lonely, stirred]) line.remove(key);
    failures.delete(key);
  };
  return {
    add: (key, pod) => {
      forget(key);
      eager.add(waiting(key, pod));
    },
    putBack: (key, pod) => eager.add(waiting(key, pod)),
    remove: forget,
    take: (limit, priority = -Infinity) => {
      const taken: string[] = [];
      for (let pod = eager.first(); pod !== undefined; pod = eager.first()) {
        if (taken.length === limit || pod.priority < priority) break;
        eager.remove(pod.key);
        taken.push(pod.key);
      }
      return taken;
    },
    rest: (key, pod, nowMs, awaitsOtherPods = false) => {
      if (eager.has(key)) return;
      const failed = failures.get(key) ?? 0;
      failures.set(key, failed + 1);
      const restMs = Math.min(FIRST_BACKOFF_MS * 2 ** failed, BACKOFF_LIMIT_MS);
      for (const line of [resting, lonely, stirred]) line.remove(key);
      const line = awaitsOtherPods ? lonely : resting;
      line.add({
        ...waiting(key, pod),
        notBeforeMs: nowMs + restMs,
        dueMs: nowMs + RECHECK_INTERVAL_MS,
      });
    },
    stir: (scope = 'all') => {
      for (const line of scope === 'all' ? [resting, lonely] : [lonely]) {
        for (let pod = line.first(); pod !== undefined; pod = line.first()) {
          line.remove(pod.key);
          stirred.add(pod);
        }
      }
    },
    wake: (nowMs) => {
      /** Requeues the due pods of one waiting set, and returns when the set's next pod is due. */
      const wakeLine = (line: typeof resting, what: 'notBeforeMs' | 'dueMs'): number => {
        for (let pod = line.first(); pod !== undefined; pod = line.first()) {
          if (pod[what] > nowMs) return pod[what];
          line.remove(pod.key);
          eager.add(pod);
        }
        return Infinity;
      };
      const nextMs = Math.min(
        wakeLine(resting, 'dueMs'),
        wakeLine(lonely, 'dueMs'),
        wakeLine(stirred, 'notBeforeMs'),
      );
      return nextMs === Infinity ? undefined : nextMs;
    },
    eager: eager.size,
    resting: () => resting.size() + lonely.size() + stirred.size(),
  };
}

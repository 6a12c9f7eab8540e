// The order of the batch queue: by priority, then the namespace whose Jobs hold the smallest share, then age. Pure.

import { plus, shareOf, type Amounts } from './dominant-share.ts';

export interface WaitingJob {
  readonly uid: string;
  readonly namespace: string;
  readonly priority: number;
  /** When the Job was created, Unix ms. */
  readonly sinceMs: number;
  /** The resources that the Job's waiting pods request. */
  readonly asked: Amounts;
}

const byAge = (a: WaitingJob, b: WaitingJob): number =>
  b.priority - a.priority || a.sinceMs - b.sinceMs || (a.uid < b.uid ? -1 : Number(a.uid > b.uid));

/**
 * The first `limit` Jobs in queue order. From a Job's turn on, its requests count as held by its namespace, so that
 * namespaces take turns.
 */
export function inTurn<J extends WaitingJob>(
  jobs: readonly J[],
  heldBy: (namespace: string) => Amounts,
  zone: Amounts,
  limit = Infinity,
): readonly J[] {
  const lines = new Map<
    string,
    { readonly jobs: J[]; next: number; held: Amounts; share: number }
  >();
  for (const job of jobs.toSorted(byAge)) {
    const line = lines.get(job.namespace);
    if (line !== undefined) line.jobs.push(job);
    else {
      const held = heldBy(job.namespace);
      lines.set(job.namespace, { jobs: [job], next: 0, held, share: shareOf(held, zone) });
    }
  }
  const turns: J[] = [];
  while (turns.length < Math.min(limit, jobs.length)) {
    let first: { readonly jobs: J[]; next: number; held: Amounts; share: number } | undefined;
    for (const line of lines.values()) {
      const one = line.jobs[line.next];
      const other = first?.jobs[first.next];
      if (one === undefined) continue;
      const order =
        other === undefined
          ? -1
          : other.priority - one.priority || line.share - first!.share || byAge(one, other);
      if (order < 0) first = line;
    }
    const job = first!.jobs[first!.next]!;
    turns.push(job);
    first!.next += 1;
    first!.held = plus(first!.held, job.asked);
    first!.share = shareOf(first!.held, zone);
  }
  return turns;
}

// Chooses the next target to scrape, so that the slow targets of one namespace do not delay those of others. Pure.

import { labelValue } from '../../../promql/labels.ts';
import type { ScrapeTarget } from './scrape-target.ts';

interface Queue {
  readonly namespace: string;
  /** The targets still to scrape, in reverse order: the next target is last. */
  readonly waiting: ScrapeTarget[];
  running: number;
  usedMs: number;
}

export interface NextScrape {
  readonly target: ScrapeTarget;
  readonly namespace: string;
  readonly done: (tookMs: number) => void;
}

/** The namespace with the fewest running scrapes goes next, then the one that has used the least time. */
export function* scrapeOrder(targets: readonly ScrapeTarget[]): Generator<NextScrape> {
  const queues = new Map<string, Queue>();
  for (const target of targets.toReversed()) {
    const namespace = labelValue(target.labels, 'namespace');
    const queue = queues.getOrInsertComputed(namespace, () => ({
      namespace,
      waiting: [],
      running: 0,
      usedMs: 0,
    }));
    queue.waiting.push(target);
  }
  while (queues.size > 0) {
    const queue = [...queues.values()].reduce((a, b) =>
      (a.running - b.running || a.usedMs - b.usedMs) < 0 ? a : b,
    );
    const { namespace, waiting } = queue;
    const target = waiting.pop()!;
    if (waiting.length === 0) queues.delete(namespace);
    queue.running++;
    const done = (tookMs: number): void => {
      queue.running--;
      queue.usedMs += tookMs;
    };
    yield { target, namespace, done };
  }
}

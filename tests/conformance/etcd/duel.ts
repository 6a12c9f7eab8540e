// Sends the same steps to both stores, and compares every pair of responses.

import assert from 'node:assert/strict';
import type { Compare, Operation, Revision, Transaction } from '../../../consensus/index.ts';
import type { Contestant, Watched } from './contestant.ts';
import { lastKey, type Step } from './steps.ts';

/** How long etcd may take to deliver a watch event. */
/** Events take milliseconds, so this timeout is reached only if an event never comes. */
const tellLimitMs = 30_000;
const lookAgainMs = 5;

export interface Duel {
  readonly etcd: Contestant;
  readonly skein: Contestant & { readonly restart?: () => void };
  /** Both stores' id of the lease with this number. */
  readonly leaseId: (lease: number) => number;
  /** Both stores keep all from here on. */
  readonly compacted: Revision;
}

interface WatchPair {
  readonly from: string;
  readonly end: string;
  readonly etcd: Watched;
  readonly skein: Watched;
}

/** Answers compared so far. */
export interface Score {
  answers: number;
  events: number;
}

/** Throws at the first answer that differs. */
export async function play(duel: Duel, steps: readonly Step[], score: Score): Promise<void> {
  const watches: WatchPair[] = [];
  let { compacted } = duel;

  /** Sends the same request to both stores. */
  const both = async <T>(ask: (of: Contestant) => Promise<T>, step: unknown): Promise<T> => {
    const [skein, etcd] = [await ask(duel.skein), await ask(duel.etcd)];
    score.answers += 1;
    assert.deepEqual(
      skein,
      etcd,
      `answers to ${JSON.stringify(step)} differ: Skein's, then etcd's`,
    );
    return skein;
  };

  /** A write that every watch receives, which shows that no earlier event is still in flight. */
  const mark = async (): Promise<void> => {
    const open = watches.filter(({ skein }) => !skein.isCompacted);
    const keys = new Set(open.map(({ from }) => from));
    if (keys.size > 0) {
      const success = [...keys].map((key): Operation => ({ type: 'put', key, value: 'mark' }));
      await both((store) => store.transact({ compare: [], success }), 'mark');
    }
    for (const watch of watches) {
      await settle(watch);
      const where = `a watch of [${watch.from}, ${watch.end})`;
      assert.deepEqual(watch.skein, watch.etcd, `${where} heard otherwise: Skein's, then etcd's`);
    }
  };

  for (const step of steps) {
    const newest = await duel.skein.revision();
    // Below 1 etcd reads the newest: see the table of differences.
    const at = (back: number): Revision => Math.max(1, newest - back);
    switch (step.type) {
      case 'transact': {
        const transaction = resolve(step.transaction, at, duel.leaseId);
        await both((store) => store.transact(transaction), transaction);
        break;
      }
      case 'range': {
        const { from, end, limit, back } = step;
        const options = { revision: at(back), limit };
        await both((store) => store.range(from, end, options), { ...step, ...options });
        break;
      }
      case 'count':
        await both((store) => store.count(step.from, step.end, at(step.back)), step);
        break;
      case 'grant':
        await both((store) => store.grant(duel.leaseId(step.lease)), step);
        break;
      case 'revoke':
        await both((store) => store.revoke(duel.leaseId(step.lease)), step);
        break;
      case 'compact': {
        // etcd would end a watch that has not caught up yet.
        await mark();
        const done = await both((store) => store.compact(at(step.back)), step);
        if (done === 'compacted') compacted = at(step.back);
        break;
      }
      case 'watch': {
        // etcd refuses to watch an empty range.
        const [from, end] = ordered(step.from, step.end);
        // For the compacted revision itself, etcd sends the remaining events and Skein none: see the table of
        // differences.
        const after = at(step.back) === compacted - 1 ? compacted - 2 : at(step.back);
        const [skein, etcd] = [
          await duel.skein.watch(from, end, after),
          await duel.etcd.watch(from, end, after),
        ];
        watches.push({ from, end, skein, etcd });
        break;
      }
      case 'restart':
        duel.skein.restart?.();
        break;
    }
  }
  await mark();
  for (const { skein } of watches) score.events += skein.received.length;
  const newest = await duel.skein.revision();
  const revisions = Array.from({ length: newest - compacted + 1 }, (_, at) => compacted + at);
  await Promise.all(
    revisions.map((revision) =>
      both((store) => store.range('a', lastKey(), { revision }), `all at ${revision}`),
    ),
  );
}

const ordered = (a: string, b: string): readonly [string, string] =>
  a === b ? [a, `${a}\0`] : a < b ? [a, b] : [b, a];

/** Waits until etcd has delivered as many events as Skein, which delivers at once. The caller compares them. */
async function settle({ skein, etcd }: WatchPair): Promise<void> {
  const limit = Date.now() + tellLimitMs;
  const isThere = (): boolean =>
    etcd.isCompacted === skein.isCompacted &&
    (etcd.received.length > skein.received.length ||
      (etcd.received.length === skein.received.length &&
        (etcd.received.at(-1)?.[1].length ?? 0) >= (skein.received.at(-1)?.[1].length ?? 0)));
  while (!isThere() && Date.now() < limit) {
    await new Promise<void>((again) => setTimeout(again, lookAgainMs));
  }
}

/** Resolves relative revisions and lease numbers to their current values. */
function resolve(
  { compare, success, failure = [] }: Transaction,
  at: (back: number) => Revision,
  leaseId: (lease: number) => number,
): Transaction {
  const lease = (number: number): number => (number === 0 ? 0 : leaseId(number));
  const resolved = (each: Compare): Compare => {
    if (each.target === 'create' || each.target === 'mod') return { ...each, to: at(each.to) };
    return each.target === 'lease' ? { ...each, to: lease(each.to) } : each;
  };
  const operation = (each: Operation): Operation =>
    each.type === 'put' ? { ...each, lease: lease(each.lease ?? 0) } : each;
  return {
    compare: compare.map(resolved),
    success: success.map(operation),
    failure: failure.map(operation),
  };
}

import { deepEqual, equal } from 'node:assert/strict';
import { nextStage } from '../../../../../actors/zone/federation/distribution/staged-failover.ts';

/** Workloads with these numbers of replicas, none of them ready. */
const workloads = (...copies: readonly number[]) =>
  copies.map((count, at) => ({ order: `${at}`, copies: count, ready: 0 }));

describe('the failover stages for a lost zone', () => {
  it('have twenty pods or a tenth of the free capacity, regardless of the size of one workload', () => {
    equal(nextStage(workloads(8, 12), undefined, 0, 5).wave, undefined);
    deepEqual(nextStage(workloads(8, 8, 8), undefined, 0, 5).wave, { upTo: '1', sinceMs: 5 });
    deepEqual(nextStage(workloads(50, 8), undefined, 0, 5).wave, { upTo: '0', sinceMs: 5 });
    equal(nextStage(workloads(8, 8, 8), undefined, 24, 5).wave, undefined);
  });

  it('follow each other when four of five pods are ready, or after a minute', () => {
    const all = workloads(20, 20, 20);
    const first = nextStage(all, undefined, 0, 0).wave;
    equal(nextStage(all, first, 0, 59_999).wave, first);
    deepEqual(nextStage(all, first, 0, 60_000).wave, { upTo: '1', sinceMs: 60_000 });
    const ready = all.with(0, { ...all[0]!, ready: 16 });
    deepEqual(nextStage(ready, first, 0, 3_000).wave, { upTo: '1', sinceMs: 3_000 });
    const more = ready.with(1, { ...ready[1]!, ready: 20 });
    equal(nextStage(more, { upTo: '1', sinceMs: 3_000 }, 0, 4_000).wave, undefined);
  });
});

// Temporary pods and Leases are deleted when their lifetime has passed, and no other object is.

import assert from 'node:assert/strict';
import { collectTemporary } from '../../../../../actors/zone/replication/garbage-collection/temporary-collector.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { viewOf } from '../../../objects/view-of.ts';

const CREATED = '2026-01-01T00:00:00Z';
const TEMPORARY = { 'skein.dev/temporary': 'backup' };

function planAfter(
  seconds: number,
  kind: 'Pod' | 'Lease',
  labels: Record<string, string>,
  lifetime: string,
): ReturnType<typeof collectTemporary> {
  const annotations = { 'skein.dev/lifetime-seconds': lifetime };
  const metadata = {
    name: 'a',
    namespace: 'shop',
    creationTimestamp: CREATED,
    labels,
    annotations,
  };
  const moment = { nowMs: Date.parse(CREATED) + seconds * 1_000, random: createSeededRandom(1) };
  return collectTemporary(viewOf([{ kind, object: { metadata } }]), 'shop/a', moment);
}

for (const kind of ['Pod', 'Lease'] as const)
  describe(`a ${kind} with a lifetime`, () => {
    it('stays until its lifetime has passed', () => {
      assert.deepEqual(planAfter(170, kind, TEMPORARY, '180'), {
        writes: [],
        requeueAfterMs: 10_000,
      });
      assert.equal(planAfter(180, kind, TEMPORARY, '180').writes.length, 1);
    });

    it('stays without the label, or if the lifetime is no number', () => {
      assert.deepEqual(planAfter(999, kind, {}, '180').writes, []);
      for (const lifetime of ['', '-1', 'soon'])
        assert.deepEqual(planAfter(999, kind, TEMPORARY, lifetime).writes, []);
    });
  });

// Leader election on a Lease: each candidate uses a different peer, and one of them loses its peer.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { PEER_NAMES } from '../../cli/machines/demo/demo-cluster.ts';
import type { PeerName } from '../e2e/cluster.ts';
import { takePart, type Term } from './lease-elector.ts';
import { configAt, useSharedCluster } from './shared-cluster.ts';

const TIMING = { leaseMs: 3_000, renewMs: 2_000, retryMs: 200 };

describe('a leader elected on a Lease', function () {
  const shared = useSharedCluster();

  it('is followed by another when its peer dies, and there are never two', async () => {
    const { cluster } = shared();
    const terms: Term[] = [];
    const updates = new EventEmitter();
    const over = new AbortController();
    const candidates = PEER_NAMES.map((identity) => {
      const place = { namespace: 'default', name: 'election', identity };
      const onTerm = (term: Term): void => {
        terms.push(term);
        updates.emit('term');
      };
      return takePart(configAt(cluster, identity), place, TIMING, onTerm, over.signal);
    });
    while (terms.length === 0) await once(updates, 'term');
    const lost = terms.at(-1)!.identity;
    await cluster.kill([lost as PeerName]);
    while (terms.at(-1)!.identity === lost) await once(updates, 'term');
    over.abort();
    await Promise.all(candidates);
    await cluster.flock.restartDead();
    for (const [index, { fromMs }] of terms.entries()) {
      const before = terms[index - 1]?.untilMs ?? 0;
      assert.ok(before <= fromMs, `two at once: ${JSON.stringify(terms)}`);
    }
  });
});

// When failed sandboxes show that a node cannot start pods.

import assert from 'node:assert/strict';
import { sandboxFailures } from '../../../../actors/node/health/sandbox-failures.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';

const waiting = {
  metadata: { namespace: 'shop', name: 'web', uid: 'u' },
  spec: { nodeName: 'one' },
  status: { phase: 'Pending' },
};
const startedAt = (time: string) => ({
  metadata: { uid: 'other' },
  spec: { nodeName: 'one' },
  status: { containerStatuses: [{ state: { running: { startedAt: time } } }] },
});

function failures(count: number, ...pods: readonly object[]) {
  const event = {
    reason: 'FailedCreatePodSandBox',
    message: 'no runc',
    involvedObject: { uid: 'u' },
    firstTimestamp: '2026-01-02T00:00:00Z',
    count,
  };
  const list = (kind: string) => (kind === 'Event' ? [event] : pods);
  return sandboxFailures({ list, listContaining: list } as unknown as ObjectView);
}

describe('failed sandboxes', () => {
  it('count against a node on which nothing has started since', () => {
    assert.deepEqual(failures(3, waiting, startedAt('2026-01-01T00:00:00Z')), [
      { node: 'one', pod: 'shop/web', why: 'no runc' },
    ]);
  });

  it('do not if they are rare, their pod is gone, or another pod started', () => {
    assert.deepEqual(failures(1, waiting), []);
    assert.deepEqual(failures(3), []);
    assert.deepEqual(failures(3, waiting, startedAt('2026-01-03T00:00:00Z')), []);
  });
});

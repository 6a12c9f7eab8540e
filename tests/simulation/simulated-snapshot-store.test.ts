// The simulated snapshot store passes the port's contract, and loses unsynced writes in a power cut.

import { deepEqual } from 'node:assert/strict';
import type { Clock } from '../../runtime/index.ts';
import { snapshotStoreContract } from '../actors/node/storage/snapshot-store-contract.ts';
import { createSimulatedSnapshotHost } from './simulated-snapshot-store.ts';

const clock: Clock = {
  monotonicMs: () => 0,
  wallMs: () => 0,
  setTimer: (_delayMs, fire) => {
    queueMicrotask(fire);
    return { cancel: () => undefined };
  },
};

describe('the simulated snapshot store', () => {
  let machines = 0;
  snapshotStoreContract(() => {
    const host = createSimulatedSnapshotHost(`machine-${++machines}`);
    return {
      store: host.store(clock),
      restart: () => host.store(clock),
      write: (path, value, bytes = 1) => host.write(path, value, { bytes, isSynced: false }),
      read: host.read,
      directory: '/copy',
    };
  });

  it('keeps only synced writes in a power cut', async () => {
    const host = createSimulatedSnapshotHost('one');
    const store = host.store(clock);
    await store.create('pvc-1', 1);
    await store.createLive('pvc-1', 0);
    const path = store.livePath('pvc-1', 0);
    host.write(path, 1);
    host.write(path, 2, { isSynced: false });
    host.cutPower();
    deepEqual(host.read(path), [1]);
  });
});

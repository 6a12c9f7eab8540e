// Which snapshots and files of a geo-replicated volume a node deletes.

import { deepEqual } from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { createVolumeLoop } from '../../../../../actors/node/storage/geo/volume-loop.ts';
import type { GeoDependencies } from '../../../../../actors/node/storage/geo/volume-replication.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import type { ReplicatedClaim } from '../../../../../actors/objects/federation/charter.ts';
import { snapshotName } from '../../../../../actors/objects/storage/geo-protocol.ts';
import type { PullRequest } from '../../../../../actors/objects/storage/geo-protocol.ts';
import { duplexOf, ok, unwrap } from '../../../../../runtime/index.ts';
import { spawnOn } from '../../../../runtime/simulated-system.ts';
import { createSimulatedSnapshotHost } from '../../../../simulation/simulated-snapshot-store.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { viewOf } from '../../../objects/view-of.ts';
import { withPendingRestore } from '../../../../../actors/objects/storage/pending-restore.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const VOLUME = { id: 'v', namespace: 'shop', claim: 'data' };

/** Zone a is the primary, and b the standby. Both begin with a tree of term 0. */
async function openPair(
  promoted?: ReplicatedClaim['promoted'],
  objects: Parameters<typeof viewOf>[0] = [],
) {
  const simulation = createSimulation(1);
  const pass = (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms });
  const claims = {
    data: { id: 'v', storage: '1Mi', className: '', accessModes: [], reclaimPolicy: '', promoted },
  };
  const charter = testCharter({
    zones: { a: {}, b: {} },
    namespaces: { shop: { writers: { zone: 'a', standby: 'b', claims } } },
  });
  const open = (_zone: string, _service: string, request: unknown) => {
    const [there, back] = [new PassThrough(), new PassThrough()];
    void primary.loop.serve(
      'b',
      request as PullRequest,
      duplexOf({ readable: there, writable: back }).on('error', () => undefined),
    );
    return Promise.resolve(
      ok(duplexOf({ readable: back, writable: there }).on('error', () => undefined)),
    );
  };
  const nodeIn = (zone: string) => {
    const peer = simulation.peer(zone);
    const { clock } = peer;
    const [host, store] = [createSimulatedSnapshotHost(zone), createMemoryStore()];
    const records = Object.entries({ [ownZoneKey]: zone, [charterKey]: JSON.stringify(charter) });
    store.apply({
      compare: [],
      success: records.map(([key, value]) => ({ type: 'put', key, value })),
    });
    const volumes = host.store(clock);
    const deps: GeoDependencies = {
      node: zone,
      volumes,
      store,
      view: viewOf(objects),
      federation: { open },
      isClaimUsed: () => Promise.resolve(false),
      proof: () => ({ fence: undefined, isLeaseHeld: false }),
      sinceBootMs: clock.monotonicMs,
      clock,
      log: createRingLogger(clock, 10),
      spawn: spawnOn(peer),
    };
    const loop = createVolumeLoop(deps, VOLUME, 'v');
    void volumes
      .create('v', 2 ** 20)
      .then(() => volumes.createLive('v', 0))
      .then(loop.wake);
    const stored = async () => unwrap((await Promise.all([volumes.inspect('v'), pass(100)]))[0]);
    return { host, volumes, loop, stored };
  };
  const primary = nodeIn('a');
  const standby = nodeIn('b');
  await pass(5_000);
  return { primary, standby, pass };
}

describe('the snapshot that a standby has', () => {
  it('stays on both sides until a newer one is complete', async () => {
    const { primary, standby, pass } = await openPair();
    const [first] = (await standby.stored()).snapshots;
    const haveFirst = async (): Promise<readonly boolean[]> => [
      (await primary.stored()).snapshots.includes(first!),
      (await standby.stored()).snapshots.includes(first!),
    ];
    primary.host.write(primary.volumes.livePath('v', 0), 1);
    primary.host.faults.brokenSends = 1_000;
    await pass(30_000);
    deepEqual(await haveFirst(), [true, true]);
    primary.host.faults.brokenSends = 0;
    await pass(30_000);
    deepEqual(await haveFirst(), [false, false]);
  });

  it('is never of a volume that a restore has yet to fill', async () => {
    const object = withPendingRestore({
      metadata: { namespace: 'shop', name: 'data', annotations: {} },
    });
    const { standby, pass } = await openPair(undefined, [
      { kind: 'PersistentVolumeClaim', object },
    ]);
    await pass(30_000);
    deepEqual((await standby.stored()).snapshots, []);
  });
});

describe('the files of a former primary', () => {
  it('are deleted without a copy only if the takeover has lost nothing', async () => {
    for (const [isLossless, terms] of [
      [true, []],
      [false, [0]],
    ] as const) {
      const { standby } = await openPair({ term: 1, snapshot: snapshotName(0, 1), isLossless });
      deepEqual((await standby.stored()).terms, terms);
    }
  });
});

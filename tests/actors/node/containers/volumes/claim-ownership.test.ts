// A claim is prepared once per pod. After that, owners and modes of its files are the pod's own.

import assert from 'node:assert/strict';
import { chmodSync, chownSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { PodSandbox } from '../../../../../actors/node/containers/driver/container-driver.ts';
import { createNodeVolumes } from '../../../../../actors/node/containers/volumes/node-volumes.ts';
import type { NodeVolumes } from '../../../../../actors/node/containers/volumes/node-volumes.ts';
import { valueOf } from '../driver-compliance.ts';
import { createStoredObjects, type StoredObjects } from '../stored-objects.ts';
import { makeDiskHarness, needsMounts, type DiskHarness } from './disk-harness.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

describe('a claim with fsGroup', () => {
  const FS_GROUP = 4_321;
  const user = { uid: 1_234, gid: 1_234 };
  let root: string;
  let harness: DiskHarness;
  let objects: StoredObjects;
  let volumes: NodeVolumes;
  const { clock, random } = createSimulation('ownership').peer('peer');
  const open = (): NodeVolumes =>
    createNodeVolumes({
      nodeName: 'node-a',
      hostIP: () => '127.70.3.1',
      objects: objects.view,
      disk: harness.reopen(),
      signToken: () => assert.fail('no token is needed'),
      clock,
      random,
      log: createRingLogger(clock),
    });
  const start = async (pod: Stored<'Pod'>): Promise<void> => {
    valueOf(await volumes.prepare(pod));
    valueOf(await volumes.mountsOf(pod, pod.spec!.containers[0]!, { user } as PodSandbox));
  };
  const podWithClaim = (uid: string, status: Pod['status'] = {}): Stored<'Pod'> => ({
    metadata: { name: 'db', namespace: 'default', uid },
    spec: {
      securityContext: { fsGroup: FS_GROUP },
      containers: [{ name: 'main', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
    status,
  });
  const keyFile = (): readonly number[] => {
    const { gid, mode } = statSync(join(root, 'key'));
    return [gid, mode & 0o777];
  };
  before(function () {
    needsMounts(this);
  });
  beforeEach(async () => {
    harness = makeDiskHarness();
    objects = createStoredObjects();
    volumes = open();
    root = valueOf(await harness.disk.makeClaim('pv'));
    writeFileSync(join(root, 'key'), '', { mode: 0o400 });
    await objects.put('PersistentVolumeClaim', {
      metadata: { name: 'data' },
      spec: { volumeName: 'pv' },
      status: { phase: 'Bound' },
    });
    const { uid } = objects.view.get('PersistentVolumeClaim', 'default', 'data')!.metadata;
    await objects.put('PersistentVolume', {
      metadata: { name: 'pv', namespace: '' },
      spec: { local: { path: root }, claimRef: { namespace: 'default', name: 'data', uid } },
    });
  });

  afterEach(async () => {
    await volumes.close();
    objects.close();
    valueOf(await harness.disk.removeClaim('pv'));
    await harness.close();
  });

  it('is prepared once per pod, across restarts of containers and of the peer', async () => {
    const pod = podWithClaim('first');
    await start(pod);
    assert.deepEqual(keyFile(), [FS_GROUP, 0o660]);
    chmodSync(join(root, 'key'), 0o400);
    chownSync(root, 7, 7);
    await start(pod);
    await volumes.close();
    volumes = open();
    await start(pod);
    assert.deepEqual([...keyFile(), statSync(root).uid], [FS_GROUP, 0o400, 7]);
    valueOf(await volumes.release('first'));
    await start(podWithClaim('second'));
    assert.deepEqual(keyFile(), [FS_GROUP, 0o660]);
  });

  it('is not prepared again for a pod that release 0.2.0 started', async () => {
    const main = { name: 'main', image: '', imageID: '', ready: false, restartCount: 1 };
    await start(podWithClaim('old', { containerStatuses: [{ ...main, containerID: 'a' }] }));
    assert.equal(keyFile()[1], 0o400);
  });
});

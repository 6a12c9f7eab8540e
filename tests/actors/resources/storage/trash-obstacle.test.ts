// Whether the trash would keep the data of a claim, by its class, its policy and its machines.

import assert from 'node:assert/strict';
import { REPLICATED_PROVISIONER } from '../../../../actors/objects/storage/replicated-volumes.ts';
import {
  LOCAL_PROVISIONER,
  PROVISIONED_BY,
} from '../../../../actors/objects/storage/volume-claims.ts';
import {
  trashObstacle,
  type MachineTrash,
} from '../../../../actors/resources/storage/trash-obstacle.ts';

const MACHINES = new Map<string, MachineTrash>([
  ['spacious', { type: 'known', fullProvisioners: [] }],
  ['full', { type: 'known', fullProvisioners: [LOCAL_PROVISIONER, REPLICATED_PROVISIONER] }],
  ['full-of-replicas', { type: 'known', fullProvisioners: [REPLICATED_PROVISIONER] }],
  ['off', { type: 'unknown' }],
]);

function reasonOn(
  machines: readonly string[],
  { provisioner = LOCAL_PROVISIONER, policy = 'Delete', keepSeconds = 60, isOfPod = false } = {},
): string | undefined {
  const owner = { apiVersion: 'v1', kind: 'Pod', name: 'web', uid: 'web', controller: true };
  const metadata = { name: 'data', namespace: 'shop', uid: 'data' };
  const claim = { metadata: { ...metadata, ownerReferences: isOfPod ? [owner] : [] } };
  const volume = {
    metadata: { name: 'volume', uid: 'volume', annotations: { [PROVISIONED_BY]: provisioner } },
    spec: { persistentVolumeReclaimPolicy: policy },
  };
  return trashObstacle({ keepSeconds, machines: MACHINES }, { claim, volume, machines })?.reason;
}

describe('the obstacle of the trash', () => {
  it('is that of the machine with the data, on the disk of its class', () => {
    assert.deepEqual(
      [...MACHINES.keys()].map((machine) => reasonOn([machine])),
      [undefined, 'DiskFull', undefined, 'Unknown'],
    );
  });

  it('exists for a replicated volume only if no replica is known to be kept', () => {
    const provisioner = REPLICATED_PROVISIONER;
    assert.deepEqual(
      ['spacious', 'full-of-replicas', 'off'].map((other) =>
        reasonOn(['full', other], { provisioner }),
      ),
      [undefined, 'DiskFull', 'Unknown'],
    );
  });

  it('can be the class or the setting', () => {
    assert.equal(reasonOn([], { provisioner: 'ebs.csi.aws.com' }), 'NoTrash');
    assert.equal(reasonOn(['spacious'], { keepSeconds: 0 }), 'TurnedOff');
  });

  it('does not concern retained or ephemeral volumes', () => {
    assert.equal(reasonOn(['full'], { policy: 'Retain' }), undefined);
    assert.equal(reasonOn(['full'], { isOfPod: true }), undefined);
  });
});

// What a node publishes about its CSI drivers.

import assert from 'node:assert/strict';
import { createCsiNode } from '../../../../../actors/node/storage/csi/csi-node.ts';
import { createSystemClock, createSystemRandom } from '../../../../../runtime/index.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import type { KindName } from '../../../../../actors/kinds/kinds.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { valueOf } from '../../containers/driver-compliance.ts';

describe('the CSI drivers that a node publishes', () => {
  it('are published again after the Node of a running peer was deleted', async () => {
    const objects = createObjects(createMemoryStore());
    const { view } = objects;
    const write = async (type: 'create' | 'delete', kind: KindName, object: object) =>
      valueOf(await objects.write([{ type, kind, object }]));
    const clock = createSystemClock();
    const register = createCsiNode({ nodeName: 'a', objects, clock, random: createSystemRandom() });
    const topology = { 'example.com/rack': 'r1' };
    const driver = { name: 'disks', nodeId: 'machine-1', volumeLimit: 0, topology };
    const told = () => [
      view.get('CSINode', '', 'a')?.spec.drivers.map(({ nodeID }) => nodeID),
      view.get('Node', '', 'a')?.metadata?.labels,
    ];

    await write('create', 'Node', { metadata: { name: 'a' } });
    valueOf(await register.welcome(driver));
    assert.deepEqual(told(), [['machine-1'], topology]);
    await write('delete', 'Node', view.get('Node', '', 'a')!);
    await write('delete', 'CSINode', view.get('CSINode', '', 'a')!);
    valueOf(await register.keepOnly(['disks']));
    assert.deepEqual(told(), [undefined, undefined]);

    await write('create', 'Node', { metadata: { name: 'a' } });
    valueOf(await register.keepOnly(['disks']));
    assert.deepEqual(told(), [['machine-1'], topology]);
    const { revision } = view;
    const before = revision();
    valueOf(await register.keepOnly(['disks']));
    assert.equal(revision(), before);
    valueOf(await register.keepOnly([]));
    assert.deepEqual(told()[0], []);
    objects.close();
  });
});

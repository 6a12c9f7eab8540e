// A device goes to only one pod, even with concurrent schedulers, and a pending pod names the claim that blocks it.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { KindName, KubernetesObject, ObjectTypes } from '../../../../../actors/kinds/kinds.ts';
import type { ResourceSlice } from '../../../../../actors/kinds/resource/device-kinds.ts';
import type { Objects, ObjectView } from '../../../../../actors/objects/objects.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { bindings } from '../../../../../actors/zone/scheduling/binding.ts';
import type { ClusterView } from '../../../../../actors/zone/scheduling/cluster-view.ts';
import { createClusterReader } from '../../../../../actors/zone/scheduling/cluster-reader.ts';
import { createPodCounts } from '../../../../../actors/zone/scheduling/affinity/pod-counts.ts';
import { pendingPod } from '../../../../../actors/zone/scheduling/demand.ts';
import { explainPod } from '../../../../../actors/zone/scheduling/explanation.ts';
import { schedule } from '../../../../../actors/zone/scheduling/schedule.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { testNode } from '../../replication/cluster.ts';
import { claim, deviceClass, gpu, slice } from './devices.ts';

const podWith = (name: string, nodeSelector: Record<string, string> = {}): Pod => {
  // The published declarations are older.
  const entry = { name: 'gpu', resourceClaimName: name };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default', uid: `pod-${name}` },
    spec: { nodeSelector, containers: [{ name: 'a', image: 'x' }], resourceClaims: [entry] },
    status: { phase: 'Pending' },
  };
};

describe('a scheduler that gives devices', () => {
  let objects: Objects;
  let view: () => ClusterView;

  const begin = async (offered: ResourceSlice, pods: readonly Pod[]): Promise<void> => {
    const store = createMemoryStore();
    objects = createObjects(store);
    const create = (kind: KindName, object: KubernetesObject) =>
      ({ type: 'create', kind, object: object as ObjectTypes[KindName] }) as const;
    const nodes = ['n', 'm'].map((name) => testNode(name, { metadata: { labels: { name } } }));
    const written = await objects.write([
      ...nodes.map((node) => create('Node', node)),
      create('DeviceClass', deviceClass()),
      create('ResourceSlice', offered),
      ...pods.map((pod) => create('Pod', pod)),
      ...pods.map(({ metadata }) => create('ResourceClaim', claim(metadata!.name!))),
    ]);
    assert.ok(written.ok);
    const mesh = { member: () => undefined, memberNamed: () => undefined };
    // As in a large zone, where few objects stay parsed.
    const forgetful: ObjectView = {
      ...objects.view,
      get: (kind, namespace, name) => structuredClone(objects.view.get(kind, namespace, name)),
    };
    const reader = createClusterReader({
      objects: forgetful,
      records: store.view,
      mesh,
      podCounts: createPodCounts(objects.view),
      nominated: () => [],
    });
    view = () => reader.read(0);
  };
  const pending = (name: string) =>
    pendingPod(objects.view.get('Pod', 'default', name)!, undefined);
  /** What one scheduler would write, decided from the zone as it is now. */
  const decide = (name: string) => {
    const now = view();
    return bindings(now, schedule(now, [pending(name)], createSeededRandom(1)), 1, 0);
  };
  const write = async (parcels: ReturnType<typeof decide>): Promise<readonly string[]> => {
    const done = await Promise.all(parcels.map(({ writes, also }) => objects.write(writes, also)));
    return done.map((one) => (one.ok ? 'written' : one.error.code));
  };

  it('loses the race to another one on the same node', async () => {
    await begin(slice([gpu('a')]), [podWith('one'), podWith('two')]);
    const [first, second] = [decide('one'), decide('two')];
    assert.deepEqual(await write(first), ['written']);
    const { status } = objects.view.get('ResourceClaim', 'default', 'one')!;
    assert.equal(status?.allocation?.devices?.results?.[0]?.device, 'a');
    assert.deepEqual(await write(second), ['conflict']);
    assert.deepEqual(decide('two'), []);
  });

  it('loses it as well where the device can be used from two nodes', async () => {
    const pods = [podWith('one', { name: 'n' }), podWith('two', { name: 'm' })];
    await begin(slice([gpu('a')], { allNodes: true }), pods);
    const [first, second] = [decide('one'), decide('two')];
    assert.deepEqual(await write(first), ['written']);
    assert.deepEqual(await write(second), ['conflict']);
    assert.deepEqual(decide('two'), []);
  });

  it('says which claim cannot be fulfilled on a node, and what is missing', async () => {
    await begin(slice([gpu('a')]), [podWith('one'), podWith('two')]);
    await write(decide('one'));
    const { summary, nodes } = explainPod(view(), pending('two'));
    assert.equal(summary, 'It is pending. 0/2 nodes are available: 2 cannot allocate all claims.');
    assert.deepEqual(
      nodes.map(({ node, remedy }) => [node, remedy]),
      [
        ['m', 'resourceclaim "two": request gpu needs 1: 0 of class gpu match, 0 free'],
        ['n', 'resourceclaim "two": request gpu needs 1: 1 of class gpu match, 0 free'],
      ],
    );
  });
});

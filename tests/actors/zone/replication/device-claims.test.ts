// Claims on devices from their making to their end, in a whole zone: no device is given twice, and none is lost.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { deviceKey } from '../../../../actors/kinds/resource/claim-status-validation.ts';
import { claim, deviceClass, gpu, slice, desired } from '../scheduling/devices/devices.ts';
import { createCluster, type Cluster } from './cluster.ts';

const NODES = ['one', 'two', 'three'];

/** A pod with one claim: by its name, or by its template. */
const user = (name: string, entry: object): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', uid: `pod-${name}` },
  spec: {
    containers: [{ name: 'main', image: 'x', resources: { claims: [{ name: 'gpu' }] } }],
    resourceClaims: [{ name: 'gpu', ...entry }],
  },
});

const fromTemplate = { resourceClaimTemplateName: 'one-gpu' };

const claims = (cluster: Cluster): readonly Stored<'ResourceClaim'>[] =>
  cluster.eye().objects.view.list('ResourceClaim');
const pod = (cluster: Cluster, name: string): Stored<'Pod'> | undefined =>
  cluster.eye().objects.view.get('Pod', 'default', name);
const given = (cluster: Cluster): readonly string[] =>
  claims(cluster).flatMap(({ status }) =>
    (status?.allocation?.devices?.results ?? []).map(deviceKey),
  );
const isPlaced = (cluster: Cluster, name: string): boolean =>
  pod(cluster, name)?.spec?.nodeName !== undefined;

/** Each node has two devices of its own. */
async function createDevices(seed: number): Promise<Cluster> {
  const cluster = await createCluster(seed, NODES);
  await cluster.create('DeviceClass', deviceClass());
  for (const node of NODES) {
    const pool = { name: node, generation: 1, resourceSliceCount: 1 };
    const own = slice([gpu('a'), gpu('b')], { nodeName: node, pool }, node);
    await cluster.create('ResourceSlice', own);
  }
  await cluster.create('ResourceClaimTemplate', {
    metadata: { name: 'one-gpu', namespace: 'default', uid: 'template' },
    spec: { spec: { devices: { requests: [{ name: 'gpu', exactly: desired() }] } } },
  });
  return cluster;
}

const finish = (cluster: Cluster, name: string): Promise<void> =>
  cluster.change('Pod', name, (one) => ({ ...one, status: { ...one.status, phase: 'Succeeded' } }));

describe('claims on devices', () => {
  it('are created from the template of each pod, and allocate every device once', async () => {
    const cluster = await createDevices(1);
    const names = ['p0', 'p1', 'p2', 'p3', 'p4', 'p5', 'p6', 'p7'];
    for (const name of names) await cluster.create('Pod', user(name, fromTemplate));
    const placed = (): readonly string[] => names.filter((name) => isPlaced(cluster, name));
    await cluster.until('all devices are given', () => placed().length === 6);
    await cluster.run(5_000);
    assert.equal(placed().length, 6);
    assert.equal(new Set(given(cluster)).size, 6);
    for (const name of placed()) {
      const { spec, status } = pod(cluster, name)!;
      const own = claims(cluster).find(
        ({ metadata }) => metadata?.name === status?.resourceClaimStatuses?.[0]?.resourceClaimName,
      );
      assert.equal(own?.status?.allocation?.devices?.results?.[0]?.pool, spec?.nodeName);
      assert.deepEqual(own?.status?.reservedFor, [{ resource: 'pods', name, uid: `pod-${name}` }]);
    }
    const waiting = names.find((name) => !isPlaced(cluster, name))!;
    const [condition] = pod(cluster, waiting)!.status!.conditions!;
    assert.equal(condition?.message, '0/3 nodes are available: 3 cannot allocate all claims.');
    await finish(cluster, placed()[0]!);
    await cluster.until('one that waited has the device', () => placed().length === 7);
    assert.equal(new Set(given(cluster)).size, 6);
  });

  it('are allocated once although the scheduler dies between decisions', async () => {
    const cluster = await createDevices(2);
    const names = Array.from({ length: 12 }, (_, i) => `p${i}`);
    for (const [i, name] of names.entries()) {
      await cluster.create('Pod', user(name, fromTemplate));
      if (i === 4) cluster.kill('two', 20);
      const twice = given(cluster).filter((key, at, all) => all.indexOf(key) < at);
      assert.deepEqual(twice, []);
    }
    const placed = (): readonly string[] => names.filter((name) => isPlaced(cluster, name));
    await cluster.until('devices of the living are given', () => placed().length >= 4);
    await cluster.run(10_000);
    const all = given(cluster);
    assert.equal(new Set(all).size, all.length);
  });

  it('are shared by pods on one node, and give their devices back after the last', async () => {
    const cluster = await createDevices(3);
    await cluster.create('ResourceClaim', claim('shared'));
    for (const name of ['a', 'b']) {
      await cluster.create('Pod', user(name, { resourceClaimName: 'shared' }));
    }
    await cluster.until('both run', () => isPlaced(cluster, 'a') && isPlaced(cluster, 'b'));
    assert.equal(pod(cluster, 'a')?.spec?.nodeName, pod(cluster, 'b')?.spec?.nodeName);
    assert.equal(claims(cluster)[0]?.status?.reservedFor?.length, 2);
    await finish(cluster, 'a');
    await cluster.until('one is left', () => claims(cluster)[0]?.status?.reservedFor?.length === 1);
    assert.equal(given(cluster).length, 1);
    await finish(cluster, 'b');
    await cluster.until('the claim is free', () => given(cluster).length === 0);
    assert.deepEqual(claims(cluster)[0]?.metadata?.finalizers ?? [], []);
  });

  it('report a missing template, and continue once it exists', async () => {
    const cluster = await createDevices(4);
    await cluster.create('ResourceClaim', claim('other'));
    await cluster.create('Pod', user('late', { resourceClaimTemplateName: 'later' }));
    const events = (): readonly string[] =>
      cluster
        .eye()
        .objects.view.list('Event')
        .map(({ message = '' }) => message);
    const missing = 'PodResourceClaim gpu: resource claim template "later" not found';
    await cluster.until('it says so', () => events().includes(missing));
    await cluster.create('ResourceClaimTemplate', {
      metadata: { name: 'later', namespace: 'default', uid: 'later' },
      spec: { spec: { devices: { requests: [{ name: 'gpu', exactly: desired() }] } } },
    });
    await cluster.until('it runs', () => isPlaced(cluster, 'late'));
  });
});

// A restored zone has its objects, and nothing of the machines that are gone.

import assert from 'node:assert/strict';
import { isRestorePending } from '../../../../../actors/objects/storage/pending-restore.ts';
import { removeStaleState } from '../../../../../actors/peer/host/restore/stale-state.ts';
import { parseStoreKey, storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import type { KindName, KubernetesObject } from '../../../../../actors/kinds/kinds.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';

const NOW_MS = Date.parse('2026-01-02T03:04:05Z');

const member = { peer: 'p1', name: 'one', zone: 'default', addresses: [], sealingKey: '' };
const records: Readonly<Record<string, unknown>> = {
  '/skein/cluster': { name: 'skein-1' },
  '/skein/peers/p1': { ...member, admittedAtMs: 5 },
  '/skein/peers/p0': { ...member, admittedAtMs: 1, endedAtMs: 2, endedBy: 'leaving' },
  '/skein/peer-names/one': 'p1',
  '/skein/authority/p1': 'sealed',
  '/skein/allocations/one': {},
  '/skein/fences/one': {},
  '/skein/pod-ranges/127.64.0.0/24': 'p1',
  '/skein/node-ranges/10.244.0.0/24': 'one',
  '/skein/duties/scheduler': {},
  '/skein/tokens/t': {},
  '/skein/service-addresses/10.96.0.1': 'default/kubernetes',
};

const owned = {
  ownerReferences: [{ kind: 'ReplicaSet', name: 'web', uid: 'r', controller: true }],
};
const at = (node: string, phase = 'Running') => ({
  spec: { nodeName: node, containers: [] },
  status: { phase, podIP: '127.64.0.2' },
});

const objects: readonly (readonly [KindName, object])[] = [
  ['Node', { metadata: { name: 'one' } }],
  ['Event', { metadata: { name: 'told', namespace: 'default' } }],
  ['ConfigMap', { metadata: { name: 'kept', namespace: 'default' }, data: { a: 'b' } }],
  ['Pod', { metadata: { name: 'web-1', namespace: 'default', ...owned }, ...at('one') }],
  [
    'Pod',
    {
      metadata: { name: 'job-1', namespace: 'default', finalizers: ['x'], ...owned },
      ...at('one'),
    },
  ],
  ['Pod', { metadata: { name: 'alone', namespace: 'default' }, ...at('one') }],
  ['Pod', { metadata: { name: 'done', namespace: 'default' }, ...at('one', 'Succeeded') }],
  ['Pod', { metadata: { name: 'waiting', namespace: 'default' }, spec: { containers: [] } }],
  [
    'PersistentVolume',
    {
      metadata: {
        name: 'here',
        annotations: { 'pv.kubernetes.io/provisioned-by': 'skein.dev/local' },
        finalizers: ['skein.dev/local-directory'],
      },
    },
  ],
  [
    'PersistentVolumeClaim',
    {
      metadata: {
        name: 'old',
        namespace: 'default',
        annotations: { 'skein.dev/old-volume-of': 'here' },
      },
      spec: { volumeName: 'here' },
    },
  ],
  ['PersistentVolume', { metadata: { name: 'elsewhere' }, spec: { nfs: {} } }],
  ...['here', 'elsewhere'].map((volume): [KindName, object] => [
    'PersistentVolumeClaim',
    {
      metadata: {
        name: volume,
        namespace: 'default',
        annotations: { mine: 'yes', 'volume.kubernetes.io/selected-node': 'one' },
      },
      spec: { volumeName: volume, accessModes: ['ReadWriteOnce'] },
      status: { phase: 'Bound' },
    },
  ]),
];

describe('removing the state of lost machines', () => {
  const store = createMemoryStore({ isBlank: true });
  const get = (kind: KindName, name: string): unknown => {
    const namespace = ['Node', 'PersistentVolume'].includes(kind) ? '' : 'default';
    const kv = store.view.get(storeKey({ kind, namespace, name }));
    return kv === undefined ? undefined : JSON.parse(kv.value);
  };

  before(() => {
    const put = (key: string, value: unknown) =>
      store.apply({ compare: [], success: [{ type: 'put', key, value: JSON.stringify(value) }] });
    for (const [key, value] of Object.entries(records)) put(key, value);
    for (const [kind, object] of objects) {
      const { name = '', namespace = '' } = (object as KubernetesObject).metadata ?? {};
      put(storeKey({ kind, namespace, name }), object);
    }
    for (const success of removeStaleState(store.view, NOW_MS, (_, claim) => claim !== 'old'))
      store.apply({ compare: [], success });
  });

  it('ends the old members, and frees what they held', () => {
    const left = store.view.range('/skein/', '/skein0').kvs;
    assert.deepEqual(
      left.map(({ key }) => key),
      [
        '/skein/cluster',
        '/skein/peers/p0',
        '/skein/peers/p1',
        '/skein/service-addresses/10.96.0.1',
        '/skein/tokens/t',
      ],
    );
    const [, before, ended] = left.map(({ value }) => JSON.parse(value) as object);
    assert.deepEqual(before, records['/skein/peers/p0']);
    assert.deepEqual(ended, {
      ...member,
      admittedAtMs: 5,
      endedAtMs: NOW_MS,
      endedBy: 'removal',
    });
  });

  it('forgets the old data of a claim, which no backup has', () => {
    assert.equal(get('PersistentVolumeClaim', 'old'), undefined);
  });

  it('leaves pods to their controllers, and lets those without one wait for a node', () => {
    const names = store.view
      .range('/registry/pods/', '/registry/pods0')
      .kvs.map(({ key }) => parseStoreKey(key)?.name);
    assert.deepEqual(names, ['alone', 'job-1', 'waiting']);
    const alone = get('Pod', 'alone') as { spec: object; status: object };
    assert.deepEqual([alone.spec, alone.status], [{ containers: [] }, { phase: 'Pending' }]);
    const kept = get('Pod', 'job-1') as { metadata: object; status: { phase: string } };
    assert.equal(kept.status.phase, 'Failed');
    assert.ok('deletionTimestamp' in kept.metadata);
    assert.equal(get('Node', 'one'), undefined);
    assert.equal(get('Event', 'told'), undefined);
    assert.notEqual(get('ConfigMap', 'kept'), undefined);
  });

  it('gives claims on lost disks new volumes that wait for their data, and keeps other volumes', () => {
    assert.equal(get('PersistentVolume', 'here'), undefined);
    assert.notEqual(get('PersistentVolume', 'elsewhere'), undefined);
    const claim = get('PersistentVolumeClaim', 'here') as Record<string, unknown>;
    assert.deepEqual(claim['spec'], { accessModes: ['ReadWriteOnce'] });
    assert.deepEqual(claim['status'], { phase: 'Pending' });
    assert.deepEqual((claim['metadata'] as KubernetesObject['metadata'])?.annotations, {
      mine: 'yes',
      'skein.dev/pending-restore': 'true',
    });
    const other = get('PersistentVolumeClaim', 'elsewhere') as { spec: object };
    assert.ok(!isRestorePending(other as object));
    assert.deepEqual(other.spec, { volumeName: 'elsewhere', accessModes: ['ReadWriteOnce'] });
  });
});

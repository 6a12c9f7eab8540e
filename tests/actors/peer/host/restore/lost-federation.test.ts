// A zone that is restored without its federation owns its mirrors, and starts no pod before its claim has its data.

import assert from 'node:assert/strict';
import type { KindName, KubernetesObject, Stored } from '../../../../../actors/kinds/kinds.ts';
import { charterKey } from '../../../../../actors/objects/federation/charter.ts';
import { zonesPrefix } from '../../../../../actors/objects/federation/record-prefixes.ts';
import { loadedImages } from '../../../../../actors/objects/images/loaded-images.ts';
import { isRestorePending } from '../../../../../actors/objects/storage/pending-restore.ts';
import { storeKey, storePrefix } from '../../../../../actors/objects/store/object-keys.ts';
import {
  removeFederation,
  WAS_SPREAD,
} from '../../../../../actors/peer/host/restore/lost-federation.ts';
import { prefixEnd } from '../../../../../consensus/index.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { entryOf } from '../../../zone/federation/charter/charter-clients.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;
const IMAGE = {
  name: 'docker.io/library/web:1',
  digest: DIGEST,
  blobs: [{ digest: DIGEST, sizeBytes: 1 }],
};

const replicated = {
  id: 'pvc-1',
  storage: '1Gi',
  className: 'geo-replicated',
  accessModes: ['ReadWriteOnce'],
  reclaimPolicy: 'Delete',
};
const CHARTER = {
  epoch: 1,
  version: 9,
  voters: ['paris'],
  zones: { paris: entryOf('paris'), london: entryOf('london') },
  namespaces: {
    shop: {
      home: 'london',
      term: 3,
      writers: { zone: 'london', claims: { 'data-db-0': replicated }, statefulSets: ['db'] },
    },
  },
};

const claim = (namespace: string, name: string, spec = {}): [KindName, object] => [
  'PersistentVolumeClaim',
  { metadata: { namespace, name }, spec },
];
const OBJECTS: readonly (readonly [KindName, object])[] = [
  ['Namespace', { metadata: { name: 'shop' } }],
  ['Placement', { metadata: { namespace: 'shop', name: 'placement' } }],
  [
    'StatefulSet',
    {
      metadata: { namespace: 'shop', name: 'db' },
      spec: {
        replicas: 2,
        selector: { matchLabels: { app: 'db' } },
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }],
      },
    },
  ],
  claim('shop', 'mirrored'),
  claim('shop', 'unsaved'),
  claim('shop', 'external', { volumeName: 'nfs' }),
  claim('local', 'unbound'),
];

describe('removing a lost federation from a restored zone', () => {
  const store = createMemoryStore();
  const valuesBelow = (prefix: string): readonly Stored<'PersistentVolumeClaim'>[] =>
    store.view
      .range(prefix, prefixEnd(prefix))
      .kvs.map(({ value }) => JSON.parse(value) as Stored<'PersistentVolumeClaim'>);

  before(() => {
    const put = (key: string, value: unknown): void =>
      void store.apply({
        compare: [],
        success: [{ type: 'put', key, value: JSON.stringify(value) }],
      });
    put(charterKey, CHARTER);
    put(`${zonesPrefix}origins/registry/statefulsets/shop/db`, {});
    for (const [kind, object] of OBJECTS) {
      const { name = '', namespace = '' } = (object as KubernetesObject).metadata ?? {};
      put(storeKey({ kind, namespace, name }), object);
    }
    const saved = {
      images: [{ ...IMAGE, namespace: 'shop' }],
      hasData: (_namespace: string, name: string): boolean =>
        !['unsaved', 'data-db-1'].includes(name),
    };
    for (const success of removeFederation(store.view, saved, {
      nowMs: 0,
      random: createSeededRandom(1),
    }))
      store.apply({ compare: [], success });
  });

  it('leaves no record of other zones, and marks the namespaces that were spread', () => {
    assert.deepEqual([...valuesBelow(zonesPrefix), ...valuesBelow(storePrefix('Placement'))], []);
    const [namespace] = valuesBelow(storePrefix('Namespace'));
    assert.equal(namespace?.metadata.annotations?.[WAS_SPREAD], 'true');
  });

  it('lets each saved claim wait for its data, also one that only another zone had', () => {
    const claims = valuesBelow(storePrefix('PersistentVolumeClaim'));
    assert.deepEqual(
      claims
        .filter(isRestorePending)
        .map(({ metadata, spec }) => [metadata.name, spec?.storageClassName]),
      [
        ['data-db-0', 'geo-replicated'],
        ['mirrored', undefined],
      ],
    );
    assert.equal(claims.length, 5);
  });

  it('keeps the images that another zone had loaded', () =>
    assert.deepEqual(loadedImages(store.view), [IMAGE]));
});

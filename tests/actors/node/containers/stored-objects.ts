// Objects in a store in memory, for tests of what is decided from them.

import { createObjects, type ObjectStore } from '../../../../actors/objects/store/object-store.ts';
import type { KindName, ObjectTypes } from '../../../../actors/kinds/kinds.ts';
import { createMemoryStore, type MemoryStore } from '../../objects/memory-store.ts';
import { valueOf } from './driver-compliance.ts';

export interface StoredObjects extends ObjectStore {
  readonly store: MemoryStore;
  readonly put: <K extends KindName>(kind: K, object: ObjectTypes[K]) => Promise<void>;
  readonly remove: (kind: KindName, name: string) => Promise<void>;
}

const namespaceOf = (kind: KindName): string =>
  ['ClusterTrustBundle', 'Node', 'PersistentVolume', 'StorageClass'].includes(kind)
    ? ''
    : 'default';

/** Names are of the namespace `default`. */
export function createStoredObjects(): StoredObjects {
  const store = createMemoryStore();
  const objects = createObjects(store);
  const find = (kind: KindName, name: string) => objects.view.get(kind, namespaceOf(kind), name);
  return {
    ...objects,
    store,
    put: async (kind, object) => {
      const name = object.metadata?.name ?? '';
      const found = find(kind, name);
      const metadata = {
        uid: `uid-${name}`,
        ...(namespaceOf(kind) === '' ? {} : { namespace: 'default' }),
        ...object.metadata,
        ...(found === undefined ? {} : { resourceVersion: found.metadata?.resourceVersion }),
      };
      const type = found === undefined ? 'create' : 'update';
      const whole = { ...object, metadata } as ObjectTypes[KindName];
      valueOf(await objects.write([{ type, kind, object: whole }]));
    },
    remove: async (kind, name) => {
      const object = find(kind, name) as ObjectTypes[KindName];
      valueOf(await objects.write([{ type: 'delete', kind, object }]));
    },
  };
}

// The view of a few objects or records, as a peer has it, for tests that change none of them.

import type { ObjectView } from '../../../actors/objects/objects.ts';
import { objectKey, storeKey } from '../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import type { StoreView } from '../../../consensus/index.ts';
import { createMemoryStore } from './memory-store.ts';
import type { TestObject } from '../../stored-objects.ts';

export function viewOf(objects: readonly TestObject[]): ObjectView {
  const store = createMemoryStore();
  for (const { kind, object } of objects) {
    const key = storeKey(objectKey(kind, object));
    store.apply({ compare: [], success: [{ type: 'put', key, value: JSON.stringify(object) }] });
  }
  return createObjects(store).view;
}

/** By key. A value that is not a string is stored as JSON. */
export function recordsOf(records: Readonly<Record<string, unknown>>): StoreView {
  const store = createMemoryStore();
  for (const [key, record] of Object.entries(records)) {
    const value = typeof record === 'string' ? record : JSON.stringify(record);
    store.apply({ compare: [], success: [{ type: 'put', key, value }] });
  }
  return store.view;
}

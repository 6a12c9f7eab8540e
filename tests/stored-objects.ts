// Objects for tests, which leave out the metadata that does not matter to them.

import type {
  KindId,
  KubernetesObject,
  ObjectTypes,
  StoredMetadata,
} from '../actors/kinds/kinds.ts';

export interface TestObject {
  readonly kind: KindId;
  readonly object: ObjectTypes[KindId];
}

type AsStored<T> = T & { readonly metadata: StoredMetadata & { namespace: string } };

/** The object with the metadata that each stored object has. What it lacks is empty. */
export const asStored = <T extends object>(object: T): AsStored<T> => ({
  ...object,
  metadata: { name: '', namespace: '', uid: '', ...(object as KubernetesObject).metadata },
});

// Records which objects users have written since this zone took over as the home zone of their namespace.
//
//   /skein/zones/written/shop/registry/deployments/shop/web    {"term":7}
//
// The former home zone may still replay writes that it accepted earlier. It compares objects, which does not show a
// request that changed nothing, such as an `apply` of an object that the former home zone has deleted.

import { z } from 'zod';
import { defineRecords, type StoreView, type TypedRecord } from '../../../consensus/index.ts';
import type { ObjectKey } from '../../kinds/kinds.ts';
import { storeKey } from '../store/object-keys.ts';
import { spreadOf } from './charter.ts';
import { namespaceOf } from './mirrored-kinds.ts';
import { zonesPrefix } from './record-prefixes.ts';

type Records = Pick<StoreView, 'get'>;

export const successorWritesPrefix = `${zonesPrefix}written/`;

const successorWrites = defineRecords(successorWritesPrefix, z.object({ term: z.number() }));

export const successorWriteOf = (key: ObjectKey): TypedRecord<{ term: number }> =>
  successorWrites.at(namespaceOf(key) + storeKey(key));

/** The namespace's term, if this zone has taken it over from another home zone. */
export function termAsSuccessor(records: Records, namespace: string): number | undefined {
  const spread = spreadOf(records, namespace);
  const isSuccessor = spread?.isHome === true && spread.term !== spread.since;
  return isSuccessor ? spread.term : undefined;
}

export function isWrittenSinceTakeover(records: Records, key: ObjectKey): boolean {
  const term = termAsSuccessor(records, namespaceOf(key));
  return term !== undefined && successorWriteOf(key).read(records)?.term === term;
}

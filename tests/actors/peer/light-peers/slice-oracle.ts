// Compares what a light peer holds with its slice, computed from scratch from the whole state.

import type { KeyValue, StoreView } from '../../../../consensus/index.ts';
import { endOfKeys } from '../../../../consensus/index.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { divisorOf } from '../../../../actors/peer/light-peers/endpoint-subsets.ts';
import { sliceEntry } from '../../../../actors/peer/light-peers/slice-content.ts';
import { nodeNeeds } from '../../../../actors/peer/light-peers/node-needs.ts';
import { zoneNeeds } from '../../../../actors/peer/light-peers/slice-needs.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

/** `whole` must still have the revision of `held`. */
export function sliceDifferences(
  held: StoreView,
  whole: StoreView,
  node: string,
): readonly string[] {
  const state = whole.range('', endOfKeys, { revision: held.revision() }).kvs;
  const store = createMemoryStore();
  for (const { key, value } of state)
    store.apply({ compare: [], success: [{ type: 'put', key, value }] });
  const source = { records: store.view, view: createObjects(store).view };
  const [zone, own] = [zoneNeeds(source), nodeNeeds(source, node)];
  const rules = {
    ...source,
    zone,
    own,
    divisorOf: (one: string) => divisorOf(source.view, one, zone.backends),
  };
  const differenceOf = (stored: KeyValue): string | undefined => {
    const [wanted, kv] = [sliceEntry(rules, stored.key)?.kv, held.get(stored.key)];
    if (wanted === undefined || kv === undefined)
      return wanted === kv ? undefined : kv ? 'is superfluous' : 'is missing';
    if (kv.value !== wanted.value) return `is ${kv.value}, not ${wanted.value}`;
    // A write of the light peer compares this revision. EndpointSlices, which it never writes, may have a later one.
    const isWritable = wanted.value === stored.value && !stored.key.includes('/endpointslices/');
    return isWritable && kv.modRevision !== stored.modRevision
      ? `has revision ${kv.modRevision}`
      : undefined;
  };
  const deleted = held
    .range('', endOfKeys)
    .kvs.filter(({ key }) => store.view.get(key) === undefined);
  return [
    ...state.flatMap((kv) => [differenceOf(kv) ?? []].flat().map((what) => `${kv.key} ${what}`)),
    ...deleted.map(({ key }) => `${key} was deleted`),
  ];
}

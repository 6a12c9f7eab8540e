// Compares what a light peer holds with its slice, computed from scratch from the whole state.

import { endOfKeys, type KeyValue, type StoreView } from '../../../consensus/index.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { divisorOf } from '../../../actors/light-peers/endpoint-subsets.ts';
import { partialReplicaEntry } from '../../../actors/light-peers/partial-replica-content.ts';
import { nodeNeeds } from '../../../actors/light-peers/node-needs.ts';
import { zoneNeeds, type PartialReplicaSource } from '../../../actors/light-peers/zone-needs.ts';
import { createMemoryStore } from '../objects/memory-store.ts';

/** Takes on the given state. It parses only the objects that differ from those of the last call. */
type StateCopy = (state: readonly KeyValue[]) => PartialReplicaSource;

function createStateCopy(): StateCopy {
  const store = createMemoryStore({ isBlank: true });
  const { view } = createObjects(store);
  let last = new Map<string, string>();
  return (state) => {
    const next = new Map(state.map(({ key, value }) => [key, value]));
    for (const key of last.keys())
      if (!next.has(key)) store.apply({ compare: [], success: [{ type: 'delete', key }] });
    for (const [key, value] of next)
      if (last.get(key) !== value)
        store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    last = next;
    return { records: store.view, view };
  };
}

/** One for each light peer. */
const copies = new WeakMap<StoreView, StateCopy>();

/** `whole` must still have the revision of `held`. */
export function sliceDifferences(
  held: StoreView,
  whole: StoreView,
  node: string,
): readonly string[] {
  const state = whole.range('', endOfKeys, { revision: held.revision() }).kvs;
  if (!copies.has(held)) copies.set(held, createStateCopy());
  const source = copies.get(held)!(state);
  const [zone, own] = [zoneNeeds(source), nodeNeeds(source, node)];
  const rules = {
    ...source,
    zone,
    own,
    divisorOf: (one: string) => divisorOf(source.view, one, zone.backends),
  };
  const differenceOf = (stored: KeyValue): string | undefined => {
    const [wanted, kv] = [partialReplicaEntry(rules, stored.key)?.kv, held.get(stored.key)];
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
    .kvs.filter(({ key }) => source.records.get(key) === undefined);
  return [
    ...state.flatMap((kv) => [differenceOf(kv) ?? []].flat().map((what) => `${kv.key} ${what}`)),
    ...deleted.map(({ key }) => `${key} was deleted`),
  ];
}

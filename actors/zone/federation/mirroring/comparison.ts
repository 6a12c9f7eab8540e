// Compares the publisher's full list of a namespace with this zone's mirror. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KindId, KubernetesObject, ObjectKey } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { isOptionalKind, yieldsToMirror } from '../../../objects/federation/mirrored-kinds.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { originsPrefix } from '../../../objects/federation/record-prefixes.ts';
import { prefixesOf, rangeOf } from './published-keys.ts';

export interface Listed {
  /** The zone that published the list. */
  readonly teller: string;
  readonly namespace: string;
  readonly isHome: boolean;
  readonly keys: ReadonlyMap<string, { readonly revision: number; readonly uid: string }>;
  /** The optional kinds that the list covers. */
  readonly kinds: readonly KindId[];
  /** Whether this zone's own objects may be taken over. */
  readonly isAdopting: boolean;
  /** Whether the publisher's Raft log is the same one that was mirrored before. */
  readonly isSameLog: boolean;
}

export interface Comparison {
  /** Keys at which this zone has objects of its own. */
  readonly conflicts: readonly string[];
  /** The same for optional kinds. Earlier releases required such objects in each zone, so they hold up nothing else. */
  readonly shadowed: readonly string[];
  /** Keys that are missing here, or have a different revision. */
  readonly wanted: readonly string[];
  /** Keys that exist here but not at the publisher. */
  readonly lacking: readonly string[];
  /** Whether the publisher lacks objects in a new epoch of its Raft log, as after a restore. */
  readonly mayBeRestored: boolean;
  /** The listed kinds that this release of Skein does not know. */
  readonly unknown: readonly string[];
}

const isObject = (key: string): boolean => key.startsWith('/registry/');

export function compare(view: ObjectView, records: StoreView, listed: Listed): Comparison {
  const { keys, teller, namespace, isHome, kinds, isAdopting, isSameLog } = listed;
  const conflicts: string[] = [];
  const shadowed: string[] = [];
  const wanted: string[] = [];
  const unknown = new Set<string>();
  for (const [at, { revision, uid }] of keys) {
    const key = parseStoreKey(at);
    if (key === undefined) {
      if (isObject(at)) unknown.add(at.split('/')[2]!);
      else wanted.push(at);
      continue;
    }
    if (isOptionalKind(key.kind) && !kinds.includes(key.kind)) continue;
    const origin = readOrigin(records, at);
    const here: KubernetesObject | undefined = view.get(key.kind, key.namespace, key.name);
    const isHere = here !== undefined;
    // Each home zone has its own revision numbers.
    const isNewest = origin?.revision === revision && origin.home === teller;
    const isStrange = isHere && origin === undefined && here.metadata?.uid !== uid;
    const isOwn = isStrange && !yieldsToMirror(key, here) && !isAdopting;
    if (isOwn) (isOptionalKind(key.kind) ? shadowed : conflicts).push(at);
    else if (!isHere || !isNewest || !isSameLog) wanted.push(at);
  }
  const here = prefixesOf(teller, namespace, isHome, kinds)
    .flatMap((prefix) => rangeOf(records, prefix))
    .map(({ key }) => key)
    .filter((key) => !isObject(key) || readOrigin(records, key) !== undefined);
  const lacking = here.filter((key) => !keys.has(key));
  const mayBeRestored = !isSameLog && lacking.some(isObject);
  return { conflicts, shadowed, wanted, lacking, mayBeRestored, unknown: [...unknown] };
}

/** The mirrored objects that something other than mirroring has removed from this zone. */
export const lostMirrors = (records: StoreView): readonly ObjectKey[] =>
  rangeOf(records, `${originsPrefix}/`)
    .map(({ key }) => key.slice(originsPrefix.length))
    .flatMap((at) => (records.get(at) === undefined ? (parseStoreKey(at) ?? []) : []));

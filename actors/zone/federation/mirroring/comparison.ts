// Compares the publisher's full list of a namespace with this zone's mirror. Pure.
//
// The list of a home zone without deletion records can cause deletions, so there is a safety limit: such a zone must
// not empty the others if it comes back without its data.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KindId, KubernetesObject, ObjectKey } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { isOptionalKind, yieldsToMirror } from '../../../objects/federation/mirrored-kinds.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { originsPrefix } from '../../../objects/federation/record-prefixes.ts';
import { isExpiringJob } from './missing-objects.ts';
import { prefixesOf, rangeOf } from './published-keys.ts';

/**
 * If a list lacks more mirrored objects than this, and more than `LACKING_FRACTION` of all, none is deleted automatically.
 */
const LACKING_LIMIT = 10;
const LACKING_FRACTION = 1 / 5;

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
  /** Whether an operator must approve those deletions that the publisher has not recorded. */
  readonly isBraked: boolean;
  /** The listed kinds that this release of Skein does not know. */
  readonly unknown: readonly string[];
}

const isObject = (key: string): boolean => key.startsWith('/registry/');

/** Whether the object is a Job that its history limit or its time to live deletes as a matter of course. */
function expires(view: ObjectView, at: string): boolean {
  const key = parseStoreKey(at);
  const job = key?.kind === 'Job' ? view.get('Job', key.namespace, key.name) : undefined;
  return job !== undefined && isExpiringJob(job);
}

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
  const mirrors = here.filter(isObject).length;
  const lost = lacking.filter(isObject).length;
  const unexpected = lacking.filter((key) => isObject(key) && !expires(view, key)).length;
  const isMuch = unexpected > LACKING_LIMIT && unexpected > mirrors * LACKING_FRACTION;
  const isBraked = isMuch || (lost > 0 && !isSameLog);
  return { conflicts, shadowed, wanted, lacking, isBraked, unknown: [...unknown] };
}

/** The mirrored objects that something other than mirroring has removed from this zone. */
export const lostMirrors = (records: StoreView): readonly ObjectKey[] =>
  rangeOf(records, `${originsPrefix}/`)
    .map(({ key }) => key.slice(originsPrefix.length))
    .flatMap((at) => (records.get(at) === undefined ? (parseStoreKey(at) ?? []) : []));

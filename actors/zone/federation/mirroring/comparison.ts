// Compares the whole list of a namespace with what this zone has of it. Pure.
//
// A list may delete, so it has a brake: a home that came back without its data must not empty the other zones.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KubernetesObject } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { isMadeEverywhere } from '../../../objects/federation/mirrored-kinds.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { prefixesOf, rangeOf } from './published-keys.ts';

/** A list that lacks more copies than this, and more than that part of all, deletes none by itself. */
const LACKING_LIMIT = 10;
const LACKING_PART = 1 / 5;

export interface Listed {
  /** The zone that told the list. */
  readonly teller: string;
  readonly namespace: string;
  readonly isHome: boolean;
  readonly keys: ReadonlyMap<string, { readonly revision: number; readonly uid: string }>;
  /** Whether this zone's own objects may be taken over. */
  readonly isAdopting: boolean;
  /** Whether the teller's log is the one that was followed before. */
  readonly isSameLog: boolean;
}

export interface Comparison {
  /** This zone has its own objects there. */
  readonly conflicts: readonly string[];
  /** New, or in another version here. */
  readonly wanted: readonly string[];
  /** Here, and gone there. */
  readonly lacking: readonly string[];
  /** Whether a person has to say that they may go. */
  readonly isBraked: boolean;
  /** Kinds that this program does not know. */
  readonly unknown: readonly string[];
}

const isObject = (key: string): boolean => key.startsWith('/registry/');

export function compare(view: ObjectView, records: StoreView, listed: Listed): Comparison {
  const { keys, teller, namespace, isHome, isAdopting, isSameLog } = listed;
  const conflicts: string[] = [];
  const wanted: string[] = [];
  const unknown = new Set<string>();
  for (const [at, { revision, uid }] of keys) {
    const key = parseStoreKey(at);
    if (key === undefined) {
      if (isObject(at)) unknown.add(at.split('/')[2]!);
      else wanted.push(at);
      continue;
    }
    const origin = readOrigin(records, at);
    const here: KubernetesObject | undefined = view.get(key.kind, key.namespace, key.name);
    const isHere = here !== undefined;
    // Each home counts revisions of its own.
    const isNewest = origin?.revision === revision && origin.home === teller;
    const isStrange = isHere && origin === undefined && here.metadata?.uid !== uid;
    const isOwn = isStrange && !isMadeEverywhere(key) && !isAdopting;
    if (isOwn) conflicts.push(at);
    else if (!isHere || !isNewest || !isSameLog) wanted.push(at);
  }
  const here = prefixesOf(teller, namespace, isHome)
    .flatMap((prefix) => rangeOf(records, prefix))
    .map(({ key }) => key)
    .filter((key) => !isObject(key) || readOrigin(records, key) !== undefined);
  const lacking = here.filter((key) => !keys.has(key));
  const copies = here.filter(isObject).length;
  const lost = lacking.filter(isObject).length;
  const isMuch = lost > LACKING_LIMIT && lost > copies * LACKING_PART;
  const isBraked = isMuch || (lost > 0 && !isSameLog);
  return { conflicts, wanted, lacking, isBraked, unknown: [...unknown] };
}

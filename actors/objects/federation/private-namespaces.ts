// Private namespaces: a zone takes no part in a spread that has the name of a namespace of its own. Pure.
//
// The charter is what other zones propose, so this zone decides from its own store. Its Namespace belongs to the spread
// only if it came from there, or if an administrator of this zone has offered it.

import type { KeyValue, StoreView } from '../../../consensus/index.ts';
import type { KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { PLACEMENT_NAME, whyNotSpread } from '../../kinds/skein/placement.ts';
import { parseStored } from '../store/object-codec.ts';
import { storeKey } from '../store/object-keys.ts';
import {
  deletionsPrefix,
  ORIGINALS_REPORT,
  originsPrefix,
  reportKey,
  takenPrefix,
} from './record-prefixes.ts';

/**
 * The annotation by which a zone's own Namespace joins the spread of one of these home zones, separated by commas. It is
 * never mirrored, and the first mirror removes it.
 */
export const SHARE_WITH = 'skein.dev/share-with';

type Records = Pick<StoreView, 'get'>;

export interface ProposedSpread {
  readonly namespace: string;
  /** The name of this zone. */
  readonly self: string;
  readonly home: string;
}

const objects = new WeakMap<KeyValue, KubernetesObject>();

function objectAt(kv: KeyValue): KubernetesObject {
  if (!objects.has(kv)) objects.set(kv, parseStored(kv));
  return objects.get(kv)!;
}

function cameFromSpread(
  records: Records,
  { namespace, self }: ProposedSpread,
  stored: KeyValue,
): boolean {
  const origin = records.get(originsPrefix + stored.key);
  if (origin !== undefined && origin.modRevision >= stored.createRevision) return true;
  // A home zone has no origins, and a former one gets them only when its successor's list arrives.
  if (records.get(reportKey(self, namespace, ORIGINALS_REPORT)) !== undefined) return true;
  if (records.get(takenPrefix + namespace) !== undefined) return true;
  // A mirror loses its origin when its deletion begins.
  const isDeletionRecorded = records.get(deletionsPrefix + namespace + stored.key) !== undefined;
  return isDeletionRecorded && objectAt(stored).metadata?.deletionTimestamp !== undefined;
}

/** Whether the annotation or this zone's own Placement offers the namespace to the home zone, or as the home zone. */
function isOffered(
  records: Records,
  { namespace, self, home }: ProposedSpread,
  stored: KeyValue,
): boolean {
  const annotated = objectAt(stored).metadata?.annotations?.[SHARE_WITH]?.split(',') ?? [];
  if (annotated.some((zone) => zone.trim() === home)) return true;
  const placement = records.get(storeKey({ kind: 'Placement', namespace, name: PLACEMENT_NAME }));
  if (placement === undefined) return false;
  const { zones } = (objectAt(placement) as Stored<'Placement'>).spec ?? {};
  if (zones === undefined) return true;
  return home === self ? zones.some((zone) => zone !== self) : zones.includes(home);
}

/** Whether this zone has a namespace of that name which does not belong to the spread. */
export function keepsPrivate(records: Records, spread: ProposedSpread): boolean {
  const { namespace } = spread;
  if (whyNotSpread(namespace) !== undefined) return true;
  const stored = records.get(storeKey({ kind: 'Namespace', namespace: '', name: namespace }));
  if (stored === undefined) return false;
  return !cameFromSpread(records, spread, stored) && !isOffered(records, spread, stored);
}

export interface Refusal {
  readonly sentence: string;
  readonly remedy: string;
}

/** Describes that `zone` keeps its own namespace out of the spread from `home`. */
export function describeRefusal(namespace: string, zone: string, home: string): Refusal {
  const share = `\`skein annotate namespace ${namespace} ${SHARE_WITH}=${home} --overwrite --zone ${zone}\``;
  const effect = 'which lets the other zones read, change and delete everything in it';
  const sentence = `zone ${zone} has its own namespace ${namespace}, and takes no part in the spread`;
  if (zone === home)
    return {
      sentence: `${sentence}, although it is named as the home zone`,
      remedy: `run \`skein evacuate ${zone}\` to choose another home zone, or have an administrator of ${zone} run ${share}, ${effect}`,
    };
  return {
    sentence: `${sentence} from ${home}`,
    remedy: `leave ${zone} out with \`skein spread ${namespace} --over ZONES\` in ${home}, or have an administrator of ${zone} run ${share}, ${effect}`,
  };
}

// Turns a former home zone's objects into mirrored objects when another zone becomes the home zone.
//
// This applies only to objects that the new home zone knew. Objects that were created here later exist in no other
// zone, so they must not be deleted.

import { z } from 'zod';
import { defineRecords, epochKey, epochOf, type StoreView } from '../../../../consensus/index.ts';
import type { KindId } from '../../../kinds/kinds.ts';
import { cursorRecords, syncedNamespacesOf } from '../../../objects/federation/mirror-cursors.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  mirroredKinds,
  isMirrorable,
  RUNS_ONCE,
} from '../../../objects/federation/mirrored-kinds.ts';
import { storeKey, storePrefix } from '../../../objects/store/object-keys.ts';
import { formatOrigin, originKey, readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { takenPrefix } from '../../../objects/federation/record-prefixes.ts';
import type { Change } from './change-stream.ts';
import { rangeOf } from './published-keys.ts';

type Records = Pick<StoreView, 'get'>;

const takeoverSchema = z.object({
  zone: z.string(),
  revision: z.number(),
  /** The Raft log epoch of the previous home zone at the time it was mirrored; absent in records of release 0.2.0. */
  epoch: z.number().optional(),
  /** The optional kinds of which this zone had mirrors. */
  kinds: z.array(z.string()).optional(),
});

const takeoverRecords = defineRecords(takenPrefix, takeoverSchema);

interface KnownRevision {
  readonly known: number;
  readonly knownEpoch?: number | undefined;
  readonly knownKinds?: string[] | undefined;
}

/** The previous home zone of a namespace, and the optional kinds of which this zone has mirrors. */
export interface FormerHome {
  readonly zone: string;
  readonly kinds: ReadonlySet<KindId>;
}

export const takenChange = (
  records: Records,
  namespace: string,
  { zone, kinds }: FormerHome,
): Change => {
  const [, epoch] = syncedNamespacesOf(records, zone)[namespace] ?? [];
  const revision = cursorRecords.at(zone).read(records)?.revision ?? 0;
  const taken = { zone, revision, epoch, ...(kinds.size > 0 && { kinds: [...kinds] }) };
  const { key, value } = takeoverRecords.at(namespace).put(taken);
  return { key, revision: 0, value };
};

/**
 * The last revision of `zone` that this zone had mirrored when it took over the namespace; 0 if `zone` was not the
 * previous home zone.
 */
export function knownOf(records: Records, namespace: string, zone: string): KnownRevision {
  const taken = takeoverRecords.at(namespace).read(records);
  if (taken?.zone !== zone) return { known: 0 };
  const { revision, epoch, kinds } = taken;
  return {
    known: revision,
    ...(epoch !== undefined && { knownEpoch: epoch }),
    ...(kinds !== undefined && { knownKinds: kinds }),
  };
}

/**
 * Runs in the former home zone: returns its last revision that the new home zone had mirrored. Revisions from a later
 * epoch than the mirrored epoch never count.
 */
export function lastKnown(records: Records, { known, knownEpoch }: KnownRevision): number {
  const isSameEpoch = knownEpoch === undefined || knownEpoch === epochOf(records);
  return isSameEpoch ? known : Math.min(known, records.get(epochKey)?.modRevision ?? known);
}

/** What a new home zone had mirrored of a namespace when it took over from this zone. */
export interface Takeover {
  readonly namespace: string;
  readonly home: string;
  /** The last revision of this zone that the new home zone had mirrored. */
  readonly known: number;
  /** The optional kinds that the two zones mirror now, and those of which the new home zone had mirrors. */
  readonly kinds: readonly KindId[];
  readonly knownKinds: readonly string[];
}

interface MirroredRange {
  readonly kind: KindId;
  readonly prefix: string;
  /** The last revision of these keys that the new home zone had mirrored. */
  readonly known: number;
}

export const rangesOf = ({
  namespace,
  known,
  kinds,
  knownKinds,
}: Takeover): readonly MirroredRange[] =>
  [...mirroredKinds, ...kinds].map((kind) => ({
    kind,
    prefix:
      kind === 'Namespace'
        ? storeKey({ kind, namespace: '', name: namespace })
        : storePrefix(kind, namespace),
    known: kinds.includes(kind) && !knownKinds.includes(kind) ? 0 : known,
  }));

/**
 * Marks the objects that the new home zone knew as mirrored objects. The new home zone's next list then shows which
 * version of each object it has, if any.
 */
export function formerOriginals(
  view: ObjectView,
  records: StoreView,
  takeover: Takeover,
): readonly Change[] {
  const { home } = takeover;
  // The Namespace comes last: while it is an original, an interrupted handover is repeated.
  return rangesOf(takeover)
    .toReversed()
    .flatMap(({ kind, prefix, known }) =>
      rangeOf(records, prefix)
        .filter((kv) => kv.createRevision <= known && readOrigin(records, kv.key) === undefined)
        .filter((kv) => isMirrorable(kind, view.parsed(kv)))
        .map((kv) => {
          const origin = { revision: 0, home, isActedOnHere: RUNS_ONCE.has(kind) };
          return { key: originKey(kv.key), revision: 0, value: formatOrigin(origin) };
        }),
    );
}

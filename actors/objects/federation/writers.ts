// The primary zone of a spread namespace's geo-replicated volumes, as the charter records it. Pure.
//
//   replicating --skein move--> catching up --> writers stopped --final snapshots--> the standby is the primary zone
//               --the writer leases expire, and the data is recent enough----------> the standby is the primary zone

import type { StoreView } from '../../../consensus/index.ts';
import type { ObjectKey, Stored } from '../../kinds/kinds.ts';
import { termOf } from '../storage/geo-protocol.ts';
import { charterOf, ownZone, type Charter, type ReplicatedClaim, type Writers } from './charter.ts';

type Records = Pick<StoreView, 'get'>;

export const writersIn = (charter: Charter | undefined, namespace: string): Writers | undefined =>
  charter !== undefined && Object.hasOwn(charter.namespaces, namespace)
    ? charter.namespaces[namespace]!.writers
    : undefined;

export const writersOf = (records: Records, namespace: string): Writers | undefined =>
  writersIn(charterOf(records), namespace);

export const replicatedClaim = (
  writers: Writers | undefined,
  claim: string,
): ReplicatedClaim | undefined =>
  writers !== undefined && Object.hasOwn(writers.claims, claim) ? writers.claims[claim] : undefined;

/** The zones that receive snapshots. */
export const standbysOf = ({ standby, move }: Writers): readonly string[] => [
  ...new Set([standby, move?.to].filter((zone) => zone !== undefined)),
];

/** Whether the pods that use the volumes may run in this zone now. */
export const isWritingZone = (records: Records, { zone, move }: Writers): boolean =>
  zone === ownZone(records) && move?.stoppedAt === undefined;

/** Why no pod of this zone may use the volumes; undefined if pods may. */
export function writeRefusal(records: Records, writers: Writers): string | undefined {
  if (isWritingZone(records, writers)) return undefined;
  return writers.move?.stoppedAt === undefined
    ? `is geo-replicated, and its primary zone is ${writers.zone}`
    : `is moving to zone ${writers.move.to}`;
}

/** The record that a StatefulSet with geo-replicated claims follows; undefined for any other object. */
export function writersOfWorkload(
  records: Records,
  { kind, namespace, name }: ObjectKey,
): Writers | undefined {
  const writers = kind === 'StatefulSet' ? writersOf(records, namespace) : undefined;
  return writers?.statefulSets.includes(name) === true ? writers : undefined;
}

/** The replicated claims that the pod mounts for writing. */
export const writtenClaims = ({ spec }: Stored<'Pod'>, writers: Writers): readonly string[] =>
  (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: source }) =>
    source !== undefined && source.readOnly !== true && replicatedClaim(writers, source.claimName)
      ? source.claimName
      : [],
  );

/** The charter with this record, or without one. */
export function withWriters(
  charter: Charter,
  namespace: string,
  writers: Writers | undefined,
): Charter {
  const { writers: _before, ...shared } = charter.namespaces[namespace]!;
  const next = writers === undefined ? shared : { ...shared, writers };
  return { ...charter, namespaces: { ...charter.namespaces, [namespace]: next } };
}

/** The terms of a volume's trees that a takeover has superseded, and that may have unreplicated writes. */
export function unreplicatedTerms(
  { promoted }: ReplicatedClaim,
  terms: readonly number[],
): readonly number[] {
  if (promoted === undefined) return [];
  const complete = promoted.isLossless ? termOf(promoted.snapshot) : undefined;
  return terms.filter((term) => term < promoted.term && term !== complete);
}

/** The annotation by which a claim with a new volume, as after a restore, gives up the replicated volume that it names. */
export const REPLACES_VOLUME = 'skein.dev/replaces-volume';

/** The annotation of a claim that receives the files of a superseded tree. Its value is `VOLUME/TERM`. */
export const UNREPLICATED_FROM = 'skein.dev/unreplicated-from';

export const unreplicatedClaimName = (claim: string, term: number): string =>
  `${claim.slice(0, 220).replace(/[-.]+$/, '')}-unreplicated-${term}`;

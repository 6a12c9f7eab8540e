// The primary zone of a spread namespace's geo-replicated volumes, as the charter records it. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { ObjectKey, Stored } from '../../kinds/kinds.ts';
import { termOf } from '../storage/geo-protocol.ts';
import { entryIn, entryOf, ownZone, spreadOf } from './charter.ts';
import type { Charter, ReplicatedClaim, PrimaryRecord, SpreadNamespace } from './charter.ts';
import { areWritersStopped } from './move-phases.ts';

type Records = Pick<StoreView, 'get'>;

export const primaryIn = (
  charter: Charter | undefined,
  namespace: string,
): PrimaryRecord | undefined => entryIn(charter, namespace)?.writers;

export const primaryOf = (records: Records, namespace: string): PrimaryRecord | undefined =>
  entryOf(records, namespace)?.writers;

export const replicatedClaim = (
  primary: PrimaryRecord | undefined,
  claim: string,
): ReplicatedClaim | undefined =>
  primary !== undefined && Object.hasOwn(primary.claims, claim) ? primary.claims[claim] : undefined;

/** In place of a promoted snapshot: the zone took over without one, and no pod starts on the claim. */
export const NO_SNAPSHOT = 'none';
/** In place of a promoted snapshot: a person has accepted an empty volume, which the node has not created yet. */
export const EMPTY_ACCEPTED = 'empty';

export const lacksData = (claim: ReplicatedClaim | undefined): boolean =>
  claim?.promoted?.snapshot === NO_SNAPSHOT;

export const acceptEmptyCommand = (namespace: string, claim: string): string =>
  `skein move ${namespace} --accept-empty ${claim}`;

/** Why no pod may start on a claim that `lacksData`. */
export const noDataText = (namespace: string, claim: string): string =>
  `had no snapshot when its zone failed over: to start with an empty volume, run ${acceptEmptyCommand(namespace, claim)}`;

/** The zones that receive snapshots. */
export const standbysOf = ({ standby, move }: PrimaryRecord): readonly string[] => [
  ...new Set([standby, move?.to].filter((zone) => zone !== undefined)),
];

/** Whether the pods that use the volumes may run in this zone now. */
export const isWritingZone = (records: Records, primary: PrimaryRecord): boolean =>
  primary.zone === ownZone(records) && !areWritersStopped(primary);

/** Why no pod of this zone may use the volumes; undefined if pods may. */
export function writeRefusal(records: Records, primary: PrimaryRecord): string | undefined {
  if (isWritingZone(records, primary)) return undefined;
  return areWritersStopped(primary)
    ? `is moving to zone ${primary.move!.to}`
    : `is geo-replicated, and its primary zone is ${primary.zone}`;
}

/** The record that a StatefulSet with geo-replicated claims follows; undefined for any other object. */
export function primaryOfWorkload(
  records: Records,
  { kind, namespace, name }: ObjectKey,
): PrimaryRecord | undefined {
  const primary = kind === 'StatefulSet' ? primaryOf(records, namespace) : undefined;
  return primary?.statefulSets.includes(name) === true ? primary : undefined;
}

/** The replicated claims that the pod mounts for writing. */
export const writtenClaims = ({ spec }: Stored<'Pod'>, primary: PrimaryRecord): readonly string[] =>
  (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: source }) =>
    source !== undefined && source.readOnly !== true && replicatedClaim(primary, source.claimName)
      ? source.claimName
      : [],
  );

const ENDED_VOLUMES_LIMIT = 16;

/** Only a volume that was taken over can have an outdated primary in another zone. */
function endedVolumesAfter(
  { writers: before, endedVolumes = [] }: SpreadNamespace,
  primary: PrimaryRecord | undefined,
): NonNullable<SpreadNamespace['endedVolumes']> {
  const listed = new Set(Object.values(primary?.claims ?? {}).map(({ id }) => id));
  const takenOver = Object.values(before?.claims ?? {}).flatMap(({ id, promoted }) =>
    before === undefined || promoted === undefined ? [] : { id, zone: before.zone },
  );
  return [...takenOver, ...endedVolumes]
    .filter(({ id }) => !listed.has(id))
    .slice(0, ENDED_VOLUMES_LIMIT);
}

/** The charter with this record, or without one. */
export function withPrimary(
  charter: Charter,
  namespace: string,
  primary: PrimaryRecord | undefined,
): Charter {
  const before = charter.namespaces[namespace]!;
  const { writers: _writers, endedVolumes: _ended, ...shared } = before;
  const endedVolumes = endedVolumesAfter(before, primary);
  const next = {
    ...shared,
    ...(primary !== undefined && { writers: primary }),
    ...(endedVolumes.length > 0 && { endedVolumes }),
  };
  return { ...charter, namespaces: { ...charter.namespaces, [namespace]: next } };
}

/**
 * The other zone in which the volume was last written, and then deleted. This zone has missed both the takeover and
 * the deletion, so its data is outdated.
 */
export function zoneThatEnded(records: Records, namespace: string, id: string): string | undefined {
  const { endedVolumes = [], self } = spreadOf(records, namespace) ?? {};
  return endedVolumes.find((volume) => volume.id === id && volume.zone !== self)?.zone;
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

/** The terms of automatic failover; undefined while a failover needs an administrator. */
export const automaticFailoverOf = (primary: PrimaryRecord | undefined): PrimaryRecord['fence'] =>
  primary?.fence;

export const failsOverAutomatically = (
  primary: PrimaryRecord | undefined,
): primary is PrimaryRecord & { readonly fence: object } =>
  automaticFailoverOf(primary) !== undefined;

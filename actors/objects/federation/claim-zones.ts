// Decides which zone may provide the volume of a claim in a spread namespace. Pure.
//
// Every zone has a mirror of the claim, but only geo-replicated data crosses zones. The first of these that applies
// decides:
//
//   0. for a geo-replicated claim, the primary zone of its namespace
//   1. the zones in the claim's annotation skein.dev/zones
//   2. the zones that have a volume for it already
//   3. the zone to which the home zone has pinned the Deployments that mount it
//   4. the home zone; for a claim that a StatefulSet has created, the zone of that StatefulSet

import type { StoreView } from '../../../consensus/index.ts';
import type { KubernetesObject, Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import { storeKey } from '../store/object-keys.ts';
import { isOfDeletedClaim } from './deletion-records.ts';
import { readOrigin } from './mirror-origins.ts';
import { isMirrorable } from './mirrored-kinds.ts';
import {
  charterOf,
  ownZone,
  spreadOf,
  type PrimaryRecord,
  type ReplicatedClaim,
} from './charter.ts';
import {
  creationOf,
  hasVolume,
  isEphemeral,
  volumeReportOf,
  volumeReports,
} from './volume-reports.ts';
import { templateClaims } from './template-claims.ts';
import { awaitsDeletion } from './unreplicated-records.ts';
import { hasGeoClass } from './writer-workloads.ts';
import {
  lacksData,
  noDataText,
  replicatedClaim,
  writeRefusal,
  primaryOf,
} from './primary-record.ts';
import { distributionOf } from './zone-records.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type Records = Pick<StoreView, 'get' | 'range'>;

/** A comma-separated list of the zones whose volumes pods may use, even if these volumes are new and empty. */
export const CLAIM_ZONES = 'skein.dev/zones';

export const deploymentsMounting = (
  view: Pick<ObjectView, 'list'>,
  namespace: string,
  claim: string,
): readonly Stored<'Deployment'>[] =>
  view.list('Deployment', namespace).filter((one) => templateClaims(one).includes(claim));

/** The zones that the user has chosen for the claim. Unknown zone names are ignored, so that a typo blocks nothing. */
export function chosenZones(records: Records, { metadata }: Claim): readonly string[] {
  const { zones = {} } = charterOf(records) ?? {};
  const names = (metadata.annotations?.[CLAIM_ZONES] ?? '').split(',').map((name) => name.trim());
  return [...new Set(names)].filter((name) => Object.hasOwn(zones, name)).sort();
}

/** The zones that have a volume for the claim. A removed zone counts until another zone has a volume for the claim. */
export function zonesWithVolume(records: Records, claim: Claim): readonly string[] {
  const { namespace, name } = claim.metadata;
  const primary = primaryOf(records, namespace);
  if (replicatedClaim(primary, name) !== undefined) return [primary!.zone];
  const self = ownZone(records) ?? '';
  // A StatefulSet creates its claims in the zone that runs it, so only their names are the same everywhere.
  const created = isMirrorable('PersistentVolumeClaim', claim) ? creationOf(claim) : undefined;
  const isMember = (zone: string): boolean => charterOf(records)?.zones[zone] !== undefined;
  const others = [...volumeReports(records, namespace, name)]
    .filter(
      ([zone, report]) =>
        zone !== self && report.hasVolume && report.created === (created ?? report.created),
    )
    // A removed zone's report never changes. Its replicated volume has moved on, and was deleted since.
    .filter(([zone, { isReplicated }]) => isMember(zone) || isReplicated !== true)
    .map(([zone]) => zone);
  const members = others.filter(isMember);
  const present = [...(hasVolume(claim) ? [self] : []), ...members];
  return (present.length > 0 ? present : others).sort();
}

/**
 * Whether a zone that was going to provide the claim's volume leaves that to the primary zone. Until it has learned of
 * the primary record, it may create a volume at any moment, and the primary zone would create a second one.
 */
export function hasYielded(
  records: Pick<StoreView, 'get'>,
  zone: string,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  primary: Pick<PrimaryRecord, 'zone' | 'claims'>,
): boolean {
  const isOutside = spreadOf(records, namespace)?.among.includes(zone) !== true;
  if (zone === primary.zone || isOutside || Object.hasOwn(primary.claims, name)) return true;
  const report = volumeReportOf(records, zone, namespace, name);
  if (report === undefined || report.hasVolume) return false;
  const ids = Object.values(primary.claims).map(({ id }) => id);
  return report.knownVolume === undefined || ids.length === 0 || ids.includes(report.knownVolume);
}

/** The primary zone, for a geo-replicated claim that has its volume there or has none yet. */
export function primaryZoneOf(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  claim: Claim,
): string | undefined {
  const { namespace, name } = claim.metadata;
  const primary = primaryOf(records, namespace);
  if (primary === undefined) return undefined;
  // A claim that a former home zone has replayed names that zone, whose report of its volume may come later.
  const lacksVolume = (zone: string): boolean =>
    zone === ownZone(records) || hasYielded(records, zone, claim.metadata, primary);
  const isNew = (): boolean =>
    hasGeoClass(view, claim) &&
    chosenZones(records, claim).every(lacksVolume) &&
    zonesWithVolume(records, claim).every((zone) => zone === primary.zone);
  return replicatedClaim(primary, name) !== undefined || isNew() ? primary.zone : undefined;
}

/** The zones in which the Deployments that mount the claim run; undefined until the home zone has decided. */
function deploymentZones(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  claim: Claim,
): readonly string[] | undefined {
  const { namespace, name } = claim.metadata;
  const zones = new Set<string>();
  for (const { metadata } of deploymentsMounting(view, namespace, name)) {
    const shared = { resource: 'deployments', namespace, name: metadata.name } as const;
    const distribution = distributionOf(records, shared);
    if (distribution === undefined) return undefined;
    const isPinned = distribution.claims !== undefined;
    if (isPinned && distribution.claims[name] !== creationOf(claim)) return undefined;
    // A distribution from before the Deployment mounted a claim lists all zones.
    for (const [zone, count] of Object.entries(distribution.copies)) {
      if (isPinned || count > 0) zones.add(zone);
    }
  }
  return [...zones].sort();
}

/** The zones in which pods can use the claim, by the rules above. Empty while that is undecided. */
export function usableZones(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  claim: Claim,
): readonly string[] {
  const primary = primaryZoneOf(view, records, claim);
  if (primary !== undefined) return [primary];
  const decided = [chosenZones(records, claim), zonesWithVolume(records, claim)].find(
    (zones) => zones.length > 0,
  );
  if (decided !== undefined) return decided;
  const spread = spreadOf(records, claim.metadata.namespace);
  if (spread === undefined || !isMirrorable('PersistentVolumeClaim', claim)) return [];
  const pinned = deploymentZones(view, records, claim);
  if (pinned === undefined || pinned.length > 1) return [];
  return pinned.length > 0 ? pinned : [spread.home];
}

export const chooseZoneCommand = ({ metadata }: Claim, zone: string): string =>
  `skein annotate pvc ${metadata.name} -n ${metadata.namespace} --overwrite ${CLAIM_ZONES}=${zone}`;

/** Why the claim may not get the listed volume. With the class of its template, it would get a new, empty one. */
function replicaRefusal(
  records: Records,
  listed: ReplicatedClaim | undefined,
  claim: Claim,
): string | undefined {
  const { namespace, name } = claim.metadata;
  if (claim.status?.phase !== 'Bound' && isOfDeletedClaim(records, claim.metadata, listed))
    return 'waits until the volume of a deleted claim of this name is gone';
  if (lacksData(listed)) return noDataText(namespace, name);
  const isOpen = listed !== undefined && claim.status?.phase !== 'Bound';
  return isOpen && claim.spec?.storageClassName !== listed.className
    ? `waits for its class ${listed.className}`
    : undefined;
}

/**
 * Why this zone may neither provision a volume for the claim nor start a pod that uses the claim; undefined if it may
 * do both.
 */
export function zoneRefusal(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  claim: Claim,
): string | undefined {
  const self = ownZone(records);
  if (self === undefined || isEphemeral(claim)) return undefined;
  const { namespace, name } = claim.metadata;
  // The new home zone's mirror has brought the claim back, but not its volume.
  if (
    !hasVolume(claim) &&
    awaitsDeletion(records, { kind: 'PersistentVolumeClaim', namespace, name })
  )
    return `persistentvolumeclaim "${name}" was deleted while this zone was cut off, which the home zone is about to learn`;
  if (primaryZoneOf(view, records, claim) !== undefined) {
    const primary = primaryOf(records, namespace)!;
    const why =
      writeRefusal(records, primary) ??
      replicaRefusal(records, replicatedClaim(primary, name), claim);
    return why && `persistentvolumeclaim "${name}" ${why}`;
  }
  const unlessHere = (zones: readonly string[], verb: string): string | undefined =>
    zones.includes(self)
      ? undefined
      : `persistentvolumeclaim "${name}" ${verb} zone ${zones.join(', ')}, and data does not move between zones ` +
        `(to use a separate volume in ${self} instead: ${chooseZoneCommand(claim, self)})`;
  const chosen = chosenZones(records, claim);
  if (chosen.length > 0) return unlessHere(chosen, 'is restricted to');
  const holders = zonesWithVolume(records, claim);
  if (holders.length > 0) return unlessHere(holders, 'has its volume in');
  const spread = spreadOf(records, namespace);
  const key = storeKey({ kind: 'PersistentVolumeClaim', namespace, name });
  if (spread === undefined && readOrigin(records, key) !== undefined)
    return `persistentvolumeclaim "${name}" belongs to a namespace that this zone has left`;
  if (spread === undefined || !isMirrorable('PersistentVolumeClaim', claim)) return undefined;
  const future = usableZones(view, records, claim);
  if (future.length === 0) {
    return `persistentvolumeclaim "${name}" waits until the home zone ${spread.home} has chosen one zone for its volume`;
  }
  return unlessHere(future, 'gets its volume in');
}

/** The warning for a workload that is written to a spread namespace and mounts claims. */
export function claimWarnings(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  workload: KubernetesObject,
): readonly string[] {
  const { namespace = '' } = workload.metadata ?? {};
  if (spreadOf(records, namespace) === undefined) return [];
  return templateClaims(workload).flatMap((name) => {
    const claim = view.get('PersistentVolumeClaim', namespace, name);
    // The class of a claim that does not exist yet is unknown.
    if (
      claim === undefined ||
      hasGeoClass(view, claim) ||
      replicatedClaim(primaryOf(records, namespace), name)
    )
      return [];
    const chosen = chosenZones(records, claim);
    const zones = chosen.length > 0 ? chosen : zonesWithVolume(records, claim);
    const where = zones.length === 0 ? 'one zone' : `zone ${zones.join(', ')}`;
    return `pods that mount the claim ${name} run only in ${where}: its data does not move when a zone is evacuated or lost`;
  });
}

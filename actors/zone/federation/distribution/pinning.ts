// Pins a Deployment that mounts claims to the zone that has, or is going to have, their volumes. Pure.

import { noWritesAfter, type Compare, type StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { storePrefix } from '../../../objects/store/object-keys.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import { RUNS_ONCE } from '../../../objects/federation/mirrored-kinds.ts';
import { charterOf, ownZone } from '../../../objects/federation/charter.ts';
import {
  chosenZones,
  deploymentsMounting,
  hasYielded,
  primaryZoneOf,
  zonesWithVolume,
} from '../../../objects/federation/claim-zones.ts';
import { primaryOf } from '../../../objects/federation/primary-record.ts';
import { templateClaims } from '../../../objects/federation/template-claims.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { creationOf } from '../../../objects/federation/volume-reports.ts';
import {
  countsOf,
  distributionOf,
  distributionPrefix,
} from '../../../objects/federation/zone-records.ts';
import type { SpreadName, ReplicaDistribution } from '../../../objects/federation/zone-records.ts';
import { decideDistribution } from './replica-distribution.ts';
import type { DistributionDecision, DistributionRequest } from './replica-distribution.ts';
import { isLoneWriter } from '../../../kinds/apps/lone-writer.ts';

type Records = Pick<StoreView, 'get' | 'range'>;
type Claim = Stored<'PersistentVolumeClaim'>;
type Deployment = Stored<'Deployment'>;

export interface Pin {
  readonly claims: NonNullable<ReplicaDistribution['claims']>;
  /**
   * The zones to pin the Deployment to. Empty while no claim has a zone yet. There are several only by the user's
   * choice, or where the Deployment already ran on volumes in several zones.
   */
  readonly zones: readonly string[];
}

const spreadName = ({ metadata }: Deployment): SpreadName => ({
  resource: 'deployments',
  namespace: metadata.namespace,
  name: metadata.name,
});

/** Intersects the lists of zones. A list that would make the result empty is skipped. */
const narrow = (lists: readonly (readonly string[])[]): readonly string[] =>
  lists.reduce((zones, list) => {
    const common = zones.length === 0 ? list : zones.filter((zone) => list.includes(zone));
    return common.length > 0 ? common : zones;
  }, []);

/** The zones in which the Deployment has pods, as they have reported. */
const runningZones = (records: Records, deployment: Deployment): readonly string[] =>
  Object.keys(charterOf(records)?.zones ?? {}).filter(
    (zone) => (countsOf(records, zone, spreadName(deployment))?.replicas ?? 0) > 0,
  );

/** The zones to which any Deployment was pinned for this claim. */
function pinnedZones(view: ObjectView, records: Records, claim: Claim): readonly string[] {
  const { namespace, name } = claim.metadata;
  return deploymentsMounting(view, namespace, name).flatMap((deployment) => {
    const distribution = distributionOf(records, spreadName(deployment));
    return distribution?.claims?.[name] === creationOf(claim)
      ? Object.keys(distribution.copies)
      : [];
  });
}

/** The zones that may hold the claim's data. */
function dataZones(view: ObjectView, records: Records, claim: Claim): readonly string[] {
  const zones = zonesWithVolume(records, claim);
  // The pinned zone may be provisioning the volume right now.
  return zones.length > 0
    ? zones.toSorted()
    : pinnedZones(view, records, claim).toSorted().slice(0, 1);
}

/** The claim's primary zone, once no other zone to which it was pinned can still create a volume. */
function settledPrimaryOf(view: ObjectView, records: Records, claim: Claim): string | undefined {
  const zone = primaryZoneOf(view, records, claim);
  if (zone === undefined) return undefined;
  const primary = primaryOf(records, claim.metadata.namespace)!;
  const isSettled = pinnedZones(view, records, claim).every(
    (pinned) => pinned === ownZone(records) || hasYielded(records, pinned, claim.metadata, primary),
  );
  return isSettled ? zone : undefined;
}

/** Nothing fences an NFS export, so its lone writer changes its zone only while it is stopped. */
const writesAloneToNfs = (deployment: Deployment): boolean =>
  isLoneWriter(deployment) &&
  deployment.spec!.replicas !== 0 &&
  deployment.spec!.template.spec!.volumes!.some(({ nfs }) => nfs !== undefined);

/** The zones that a Deployment is pinned to by its volumes; undefined if it may run in any. */
export function pinOf(view: ObjectView, records: Records, deployment: Deployment): Pin | undefined {
  const names = templateClaims(deployment);
  if (names.length === 0 && !writesAloneToNfs(deployment)) return undefined;
  const shared = spreadName(deployment);
  const found = names.map((name) => view.get('PersistentVolumeClaim', shared.namespace, name));
  const claims = Object.fromEntries(
    found.map((claim, at) => [names[at]!, claim === undefined ? '' : creationOf(claim)]),
  );
  const existing = found.filter((claim) => claim !== undefined);
  const [primary] = existing.flatMap((claim) => settledPrimaryOf(view, records, claim) ?? []);
  if (primary !== undefined) return { claims, zones: [primary] };
  const chosen = existing.map((claim) => chosenZones(records, claim));
  if (chosen.some((zones) => zones.length > 0)) return { claims, zones: narrow(chosen) };
  const known = distributionOf(records, shared);
  // No claim exists yet, so keep the zone that was chosen earlier.
  if (existing.length === 0 && known?.claims !== undefined) {
    return { claims, zones: Object.keys(known.copies) };
  }
  const candidates = narrow(existing.map((claim) => dataZones(view, records, claim)));
  if (candidates.length <= 1) return { claims, zones: candidates };
  // Several zones have volumes. Prefer the zones already in use, so that no running pod is stopped and no pod starts on
  // an unused volume.
  const assigned = Object.entries(known?.copies ?? {}).flatMap(([zone, n]) => (n > 0 ? zone : []));
  const preferences =
    known?.claims === undefined
      ? [runningZones(records, deployment), assigned]
      : [assigned, Object.keys(known.copies)];
  const inUse = preferences
    .map((zones) => candidates.filter((zone) => zones.includes(zone)))
    .find((zones) => zones.length > 0);
  return { claims, zones: inUse ?? candidates.slice(0, 1) };
}

/** Whether something that runs only in this zone mounts one of these claims, such as a migration Job. */
function isMountedHere(view: ObjectView, namespace: string, claims: readonly string[]): boolean {
  const workloads = [...RUNS_ONCE].flatMap((kind) => view.list(kind, namespace));
  const mounted = [
    ...workloads.filter((one) => controllerOf(one) === undefined).flatMap(templateClaims),
    ...view
      .list('Pod', namespace)
      .filter((pod) => controllerOf(pod) === undefined)
      .flatMap(claimNamesOf),
  ];
  return mounted.some((name) => claims.includes(name));
}

/** Chooses the zone for claims that have no volume anywhere. The request covers all zones, with their offers. */
export function firstZone(
  view: ObjectView,
  records: Records,
  deployment: Deployment,
  request: DistributionRequest,
): string {
  const self = ownZone(records) ?? '';
  const shared = spreadName(deployment);
  if (isMountedHere(view, shared.namespace, templateClaims(deployment))) return self;
  const largest = ({ copies }: Pick<ReplicaDistribution, 'copies'>): string | undefined =>
    request.market.zones
      .filter((zone) => (copies[zone] ?? 0) > 0)
      .toSorted((a, b) => copies[b]! - copies[a]!)[0];
  const known = distributionOf(records, shared);
  return (
    (known && largest(known)) ?? largest(decideDistribution({}, { ...request, atLeast: 1 })) ?? self
  );
}

/** The same request, restricted to these zones. */
export const confinedTo = (
  request: DistributionRequest,
  zones: readonly string[],
): DistributionRequest => ({
  ...request,
  zones,
  market: { ...request.market, zones: request.market.zones.filter((zone) => zones.includes(zone)) },
});

/** Divides the replicas among the pinned zones. Pinned replicas have no failover target. */
export function decidePinned(
  before: Pick<ReplicaDistribution, 'copies' | 'prices'>,
  request: DistributionRequest,
  { zones, claims }: Pin,
): DistributionDecision & Pick<ReplicaDistribution, 'claims'> {
  // Replicas that only move to the zone with their data already count against the cost limit.
  const total = Object.values(before.copies).reduce((sum, count) => sum + count, 0);
  const replicas = zones.length === 1 ? { [zones[0]!]: total } : before.copies;
  return {
    ...decideDistribution({ ...before, copies: replicas }, confinedTo(request, zones)),
    standIns: {},
    claims,
  };
}

/**
 * The comparisons that fail the write of a pin or a move if another distribution was written, or a claim was bound, after
 * the decision.
 */
export const pinCompares = (
  records: Pick<StoreView, 'revision'>,
  namespace: string,
): readonly Compare[] =>
  [`${distributionPrefix}${namespace}/`, storePrefix('PersistentVolumeClaim', namespace)].map(
    (key) => noWritesAfter(key, records.revision()),
  );

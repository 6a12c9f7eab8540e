// What a zone reports to the others about its part in the replication of a namespace. Pure.

import { isNodeReady } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { ownZone, type PrimaryRecord } from '../../../objects/federation/charter.ts';
import {
  lacksData,
  primaryOf,
  standbysOf,
  UNREPLICATED_FROM,
} from '../../../objects/federation/primary-record.ts';
import {
  CLAIMS_LIMIT,
  deletedStatefulSets,
  UNLISTING_LIMIT,
  type ReplicationReport,
} from '../../../objects/federation/writer-status.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import { isStandby, nodeOfGeoVolume } from '../../../objects/storage/geo-volumes.ts';
import { nodeForStandby, nodesWithSpace, standbyObstacle } from './standby-nodes.ts';
import { standbyReport, type StandbyObservation } from './takeover-plan.ts';
import { geoVolumesOf, type VolumeFacts } from './volume-plan.ts';

function unreplicatedClaims({ view, namespace, volumes }: VolumeFacts): readonly string[] {
  const isCopying = (source: string): boolean => {
    const [id = '', term] = source.split('/');
    return (
      volumes.get(id)?.terms.includes(Number(term)) ??
      view.get('PersistentVolume', '', id) !== undefined
    );
  };
  return view.list('PersistentVolumeClaim', namespace).flatMap(({ metadata }) => {
    const source = metadata.annotations?.[UNREPLICATED_FROM];
    return source === undefined || isCopying(source) ? [] : metadata.name;
  });
}

/** A volume that was ever replicated has a snapshot. If the record lacks that one, its claim has been deleted. */
function unlistedClaim(
  { view, namespace, volumes }: VolumeFacts,
  { claims }: PrimaryRecord,
): string | undefined {
  const isUnlisted = (volume: Stored<'PersistentVolume'>): boolean => {
    const { name = '' } = volume.spec?.claimRef ?? {};
    const claim = view.get('PersistentVolumeClaim', namespace, name);
    const status = volumes.get(volume.metadata.name);
    const isInUse = claim?.spec?.volumeName === volume.metadata.name && !isEnding(claim);
    const wasNeverReplicated =
      !isStandby(volume) && status !== undefined && status.snapshot === undefined;
    return isInUse && wasNeverReplicated && !Object.hasOwn(claims, name);
  };
  return geoVolumesOf(view, namespace).find(isUnlisted)?.spec?.claimRef?.name;
}

const lostNodeOf = ({ view }: VolumeFacts, { claims }: PrimaryRecord): string | undefined =>
  Object.values(claims)
    .filter((claim) => !lacksData(claim))
    .flatMap(({ id }) => view.get('PersistentVolume', '', id) ?? [])
    .map((volume) => nodeOfGeoVolume(volume) ?? '')
    .find((node) => !isNodeReady(view.get('Node', '', node) ?? {}));

/** A name stays in the report until the record lacks it, because a proposal that has timed out may still be accepted. */
function statefulSetsToUnlist(
  { view, records, namespace }: VolumeFacts,
  { statefulSets }: PrimaryRecord,
): readonly string[] {
  const reported = deletedStatefulSets(records, namespace);
  const isDeleted = (name: string): boolean =>
    view.get('StatefulSet', namespace, name) === undefined;
  const names = [
    ...reported.filter((name) => statefulSets.includes(name)),
    ...statefulSets.filter(isDeleted),
  ];
  return [...new Set(names)].slice(0, UNLISTING_LIMIT);
}

/** Whether the primary zone should choose another standby. */
const lacksSpace = (facts: VolumeFacts, primary: PrimaryRecord): boolean =>
  Object.entries(primary.claims).some(([name, claim]) =>
    facts.view.get('PersistentVolume', '', claim.id) === undefined
      ? nodesWithSpace(facts.view, claim).length === 0
      : facts.overdue.includes(name) && nodeForStandby(facts, primary, name) === undefined,
  );

function reportAsStandby(
  facts: VolumeFacts,
  primary: PrimaryRecord,
  seen: Pick<StandbyObservation, 'volumes' | 'present'>,
): ReplicationReport {
  const hasNoNode = Object.values(primary.claims).some(
    (claim) =>
      claim.isNew !== true &&
      !facts.view.get('PersistentVolume', '', claim.id) &&
      nodesWithSpace(facts.view, claim).length === 0,
  );
  if (hasNoNode) return { problem: 'none of its nodes supports Btrfs and has enough space' };
  const replicated = Object.entries(primary.claims).filter(([, claim]) => claim.isNew !== true);
  const obstacle = standbyObstacle(facts, {
    ...primary,
    claims: Object.fromEntries(replicated),
  })?.slice(0, 2_000);
  return obstacle === undefined ? standbyReport(primary, seen) : { obstacle, problem: obstacle };
}

/** Undefined if there is nothing to report. */
export function zoneReportOf(
  facts: VolumeFacts,
  present: StandbyObservation['present'],
): ReplicationReport | undefined {
  const { records, namespace, volumes } = facts;
  const primary = primaryOf(records, namespace);
  const self = ownZone(records) ?? '';
  const isPrimary = primary?.zone === self;
  const unreplicated = unreplicatedClaims(facts).slice(0, 16);
  const copied = Object.entries(isPrimary ? {} : (primary?.claims ?? {}))
    .flatMap(([name, { id }]) => (volumes.get(id)?.snapshot === undefined ? [] : name))
    .slice(0, CLAIMS_LIMIT);
  const lostNode = isPrimary ? lostNodeOf(facts, primary) : undefined;
  const unlisted = primary === undefined || isPrimary ? undefined : unlistedClaim(facts, primary);
  const deleted = isPrimary ? statefulSetsToUnlist(facts, primary) : [];
  const report: ReplicationReport = {
    ...(primary !== undefined &&
      standbysOf(primary).includes(self) &&
      reportAsStandby(facts, primary, { volumes, present })),
    ...(primary !== undefined && lacksSpace(facts, primary) && { lacksSpace: true }),
    ...(copied.length > 0 && { copied }),
    ...(lostNode !== undefined && { lostNode }),
    ...(unreplicated.length > 0 && { unreplicated }),
    ...(unlisted !== undefined && { unlisted }),
    ...(deleted.length > 0 && { deletedStatefulSets: deleted }),
  };
  return Object.keys(report).length === 0 ? undefined : report;
}

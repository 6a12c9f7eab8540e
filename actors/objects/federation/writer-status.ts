// How well a namespace's geo-replicated volumes are protected: the zones' reports, and what users are told. Pure.

import { z } from 'zod';
import type { StoreView } from '../../../consensus/index.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import { PLACEMENT_NAME } from '../../kinds/skein/placement.ts';
import { isActive } from '../../kinds/skein/placement-confirmation.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import type { ObjectView } from '../objects.ts';
import { protectCommand } from '../storage/survival-goal.ts';
import { charterOf, ownZone, spreadOf, type Takeover, type PrimaryRecord } from './charter.ts';
import { isZoneLost } from './failover-records.ts';
import { namespaceReport, reportedName, type NamespaceReport } from './namespace-reports.ts';
import { failoverObstacle, geoWorkloads, moveObstacle } from './writer-workloads.ts';
import type { GeoWorkload } from './writer-workloads.ts';
import { WRITER_LEASE_MS } from './zone-writer-leases.ts';
import {
  acceptEmptyCommand,
  automaticFailoverOf,
  lacksData,
  noDataText,
  primaryOf,
} from './primary-record.ts';

type Records = Pick<StoreView, 'get'>;

/** The most claims that a report names. */
export const CLAIMS_LIMIT = 256;
/** The most StatefulSets that leave the record in one change. Each needs a comparison in the report's transaction. */
export const UNLISTING_LIMIT = 32;

const zoneReport = z.object({
  /** No node of the zone could hold one of the volumes. */
  lacksSpace: z.literal(true).optional(),
  /** From a standby with recent snapshots: the `protectionKey` of the record that it has acted on. */
  protects: z.string().max(100).optional(),
  /** Instead of `protects`, if only new claims lack their first snapshot. */
  protectsOlder: z.string().max(100).optional(),
  /** From a standby: why the workloads could not run there. */
  obstacle: z.string().max(2_500).optional(),
  /** The claims of which the zone has a snapshot. */
  copied: z.array(reportedName).max(CLAIMS_LIMIT).readonly().optional(),
  /** From the primary zone: a node with one of the volumes that is not ready. */
  lostNode: reportedName.optional(),
  /** From a standby that would not take over, or not with all claims: the reason. */
  problem: z.string().max(2_500).optional(),
  /** The claims that hold the unreplicated data of this zone. */
  unreplicated: z.array(reportedName).max(16).readonly().optional(),
  /** A claim that got its volume in this zone before the zones had agreed on another primary zone. */
  unlisted: reportedName.optional(),
  /**
   * From the primary zone: the deleted StatefulSets that it is taking off the record. The home zone will run a new one of
   * the same name, so the primary zone must not start it in the meantime.
   */
  deletedStatefulSets: z.array(reportedName).max(UNLISTING_LIMIT).readonly().optional(),
});
export type ReplicationReport = z.infer<typeof zoneReport>;
export const replicationReport: NamespaceReport<ReplicationReport> = namespaceReport(
  'writers',
  zoneReport,
);

export const deletedStatefulSets = (records: Records, namespace: string): readonly string[] =>
  replicationReport.read(records, ownZone(records) ?? '', namespace)?.deletedStatefulSets ?? [];

/** A zone whose volume the primary record lacks. Its pods can start, and it is replicated, once that zone is the primary. */
export function unlistedVolumeOf(
  records: Records,
  namespace: string,
  primary: PrimaryRecord,
): { readonly zone: string; readonly claim: string } | undefined {
  const [first] = (spreadOf(records, namespace)?.among ?? []).flatMap((zone) => {
    const claim = replicationReport.read(records, zone, namespace)?.unlisted;
    const isUnlisted = claim !== undefined && !Object.hasOwn(primary.claims, claim);
    return isUnlisted && zone !== primary.zone ? [{ zone, claim }] : [];
  });
  return first;
}

export const protectionKey = ({ takeover, fence: automatic, claims }: PrimaryRecord): string =>
  hash64(
    [takeover?.version, automatic?.version, ...Object.values(claims).map(({ id }) => id)].join(),
  );

/** The part of the bound on the data loss that passes until a standby knows that the writers are fenced. */
export const DETECTION_MS = WRITER_LEASE_MS + 3_000;
/** With a lower `maxDataLoss`, the usual age of a snapshot may rule out a takeover. */
export const USEFUL_LIMIT_MS = DETECTION_MS + 12_000;

export const failoverCommand = (namespace: string, zone: string): string =>
  `skein move ${namespace} --to ${zone} --failover`;

/** The start of a loss without a known bound. It is the Unix epoch. */
export const UNKNOWN_SINCE_MS = 0;

export function takeoverText(
  zone: string,
  { from, type, isReturn, lostSinceMs, fencedMs }: Takeover,
): string {
  if (lostSinceMs === undefined)
    return isReturn === true
      ? `the volumes moved back to ${zone}, because no pod started in ${from}; nothing was lost`
      : `the volumes moved from ${from} to ${zone}, and nothing was lost`;
  const seconds = Math.ceil((fencedMs - lostSinceMs) / 1_000);
  const how = type === 'forced' ? "at an administrator's request" : 'automatically';
  const until = timestamp(Math.ceil(fencedMs / 1_000) * 1_000);
  if (lostSinceMs === UNKNOWN_SINCE_MS)
    return `${zone} took over from ${from} ${how}; the writes from its last snapshot, whose age is unknown, to ${until} are lost`;
  return `${zone} took over from ${from} ${how}; at most ${seconds} s of writes are lost, from ${timestamp(lostSinceMs)} to ${until}`;
}

export interface Protection {
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
  /** The command that brings stopped workloads back. */
  readonly remedy?: string;
}

const lacking = (reason: string, message: string): Protection => ({
  status: 'False',
  reason,
  message,
});

/** The zone whose snapshots a failover should use: the standby, unless a former standby still has more of them. */
export function failoverTarget(
  records: Records,
  namespace: string,
  { zone, standby }: PrimaryRecord,
): string | undefined {
  const others = (spreadOf(records, namespace)?.among ?? []).filter(
    (one) => one !== zone && one !== standby,
  );
  const countIn = (one: string): number =>
    replicationReport.read(records, one, namespace)?.copied?.length ?? 0;
  const candidates = [
    ...(standby === undefined ? [] : [standby]),
    ...others.filter((one) => countIn(one) > 0),
  ];
  return candidates
    .filter((one) => !isZoneLost(records, one))
    .toSorted((a, b) => countIn(b) - countIn(a))[0];
}

/** Whether the voting zones that are not lost have a majority, also without `zone` if one is given. */
export function keepsMajority(records: Records, zone?: string): boolean {
  const { voters = [] } = charterOf(records) ?? {};
  return (
    voters.filter((one) => one !== zone && !isZoneLost(records, one)).length > voters.length / 2
  );
}

function primaryProblem(
  records: Records,
  namespace: string,
  primary: PrimaryRecord,
): Protection | undefined {
  const { zone, claims } = primary;
  const { lostNode } = replicationReport.read(records, zone, namespace) ?? {};
  const target = failoverTarget(records, namespace, primary);
  // A failover needs the vote, which only `zones lost` recovers.
  const command =
    target &&
    (keepsMajority(records) ? failoverCommand(namespace, target) : `skein zones lost ${zone}`);
  const remedy =
    command === undefined
      ? 'no reachable zone has its snapshots'
      : `\`${command}\` shows what a takeover would lose`;
  const what = isZoneLost(records, zone)
    ? `the primary zone ${zone}`
    : lostNode && `the machine ${lostNode} in the primary zone ${zone}`;
  if (what !== undefined)
    return {
      ...lacking('PrimaryUnreachable', `${what} is lost: ${remedy}`),
      ...(command && { remedy: command }),
    };
  const empty = Object.keys(claims).find((name) => lacksData(claims[name]));
  if (empty === undefined) return undefined;
  return {
    ...lacking('NoData', `the claim ${empty} ${noDataText(namespace, empty)}`),
    remedy: acceptEmptyCommand(namespace, empty),
  };
}

function standbyProblem(
  records: Records,
  namespace: string,
  primary: PrimaryRecord,
): Protection | undefined {
  const { zone, standby } = primary;
  if (standby === undefined) {
    const need =
      'an open zone of the namespace with a node that supports Btrfs and has enough space';
    return lacking('NoStandby', `the volumes are only in ${zone}: a standby needs ${need}`);
  }

  if (isZoneLost(records, standby))
    return lacking('StandbyUnreachable', `the standby zone ${standby} is lost`);
  const {
    protects,
    protectsOlder,
    obstacle,
    problem = 'it has not confirmed its snapshots yet',
  } = replicationReport.read(records, standby, namespace) ?? {};
  const key = protectionKey(primary);
  if (protects === key) return undefined;
  if (obstacle !== undefined)
    return lacking('CannotRun', `the standby zone ${standby} is not ready: ${obstacle}`);
  return protectsOlder === key
    ? lacking(
        'FirstTransfer',
        `${problem} to the standby zone ${standby}; a failover would go ahead without it`,
      )
    : lacking('Lagging', `the standby zone ${standby} is behind ${zone}: ${problem}`);
}

const wantsAutomaticFailover = (view: Pick<ObjectView, 'get'>, namespace: string): boolean =>
  isActive(view.get('Placement', namespace, PLACEMENT_NAME), 'singleWriters');

/** The condition `Protected` of a Placement. Undefined if the namespace neither has nor asks for such protection. */
export function protectionOf(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  namespace: string,
): Protection | undefined {
  if ((spreadOf(records, namespace)?.among.length ?? 0) === 0) return undefined;
  const primary = primaryOf(records, namespace);
  if (primary === undefined) {
    if (geoWorkloads(view, namespace, primary).length > 0) {
      const why = 'a volume must exist, and most voting zones must be reachable';
      return lacking('Pending', `replication has not begun: ${why}`);
    }
    const why = 'singleWriters: move applies to workloads with claims of the class geo-replicated';
    return wantsAutomaticFailover(view, namespace)
      ? lacking('NoClaims', `${why}, and there are none`)
      : undefined;
  }
  const problem =
    primaryProblem(records, namespace, primary) ?? standbyProblem(records, namespace, primary);
  if (problem !== undefined) return problem;
  const unlisted = unlistedVolumeOf(records, namespace, primary);
  if (unlisted === undefined) return failoverMode(view, records, namespace, primary);
  const why = `the claim ${unlisted.claim} got its volume in ${unlisted.zone}, and is replicated once the other volumes have moved there`;
  return lacking('Pending', why);
}

/** What would happen with a standby that is up to date. */
function failoverMode(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  namespace: string,
  primary: PrimaryRecord,
): Protection {
  const workloads = geoWorkloads(view, namespace, primary);
  const isWanted = wantsAutomaticFailover(view, namespace);
  const { zone, standby = '' } = primary;
  const automatic = automaticFailoverOf(primary);
  const roles = `primary in ${zone}, standby in ${standby}`;
  const stuck = moveObstacle(workloads);
  if (stuck !== undefined) return lacking('CannotMove', `${roles}, but ${stuck}`);
  if (!isWanted)
    return { status: 'True', reason: 'Replicated', message: `${roles}; failover is manual` };
  if (automatic === undefined || automatic.maxDataLossMs < USEFUL_LIMIT_MS) {
    const why =
      automatic === undefined
        ? (failoverObstacle(workloads, charterOf(records)!.voters) ??
          'the zones have not agreed on it yet')
        : `the bound on the data loss is up to ${USEFUL_LIMIT_MS / 1_000} s, which exceeds maxDataLoss`;
    return lacking('ManualFailover', `${roles}, but failover is not automatic: ${why}`);
  }
  const message = `${roles}; failover is automatic if at most ${automatic.maxDataLossMs / 1_000} s of writes are lost`;
  return { status: 'True', reason: 'AutomaticFailover', message };
}

/** What to do about the obstacle of an outlook. */
export function obstacleRemedy(namespace: string, obstacle: FailoverOutlook['obstacle']): string {
  if (obstacle === undefined || obstacle.isTemporary)
    return `wait, and watch it with skein move ${namespace}`;
  const remedies: Readonly<Record<string, string>> = {
    NoStandby: 'add a zone with Btrfs, or free space in one',
    StandbyUnreachable: 'bring that zone back; after ten minutes, another zone becomes the standby',
    CannotRun: 'let the pods run there; a lost machine is replaced after ten minutes',
    CannotMove: protectCommand(namespace, 'zone'),
    ManualFailover: `automatic failover needs one claim for each workload, three voting zones, and a --max-data-loss of at least ${USEFUL_LIMIT_MS / 1_000}s`,
  };
  return remedies[obstacle.reason] ?? protectCommand(namespace, 'zone');
}

/** What the loss of the primary zone would lead to now, as the zones have reported it. */
export interface FailoverOutlook {
  /** The zone that would take over. */
  readonly to: string | undefined;
  /** The claims of which that zone has a snapshot. */
  readonly copied: readonly string[];
  /** Why it would not take over by itself; undefined if it would. */
  readonly obstacle: (Protection & { readonly isTemporary: boolean }) | undefined;
}

export function failoverOutlook(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  namespace: string,
  primary: PrimaryRecord,
): FailoverOutlook {
  const to = failoverTarget(records, namespace, primary);
  const { copied = [] } = replicationReport.read(records, to ?? '', namespace) ?? {};
  const problem = standbyProblem(records, namespace, primary);
  const mode =
    problem === undefined || problem.reason === 'FirstTransfer'
      ? failoverMode(view, records, namespace, primary)
      : problem;
  const isBeingAgreed =
    mode.reason === 'ManualFailover' &&
    automaticFailoverOf(primary) === undefined &&
    failoverObstacle(geoWorkloads(view, namespace, primary), charterOf(records)!.voters) ===
      undefined;
  return {
    to,
    copied,
    obstacle:
      mode.reason === 'AutomaticFailover'
        ? undefined
        : { ...mode, isTemporary: mode.reason === 'Lagging' || isBeingAgreed },
  };
}

/** The workloads that a standby could take over from this zone. */
export function movableWorkloads(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Records,
  zone: string,
  namespace: string,
): readonly GeoWorkload[] {
  const primary = primaryOf(records, namespace);
  if (primary?.zone !== zone || primary.standby === undefined) return [];
  const workloads = geoWorkloads(view, namespace, primary);
  return moveObstacle(workloads) === undefined ? workloads : [];
}

/** The claims with unreplicated data in all zones, as far as they have reported. */
export const unreplicatedClaims = (
  records: Records,
  namespace: string,
): readonly { readonly zone: string; readonly claim: string }[] =>
  (spreadOf(records, namespace)?.among ?? []).flatMap((zone) =>
    (replicationReport.read(records, zone, namespace)?.unreplicated ?? []).map((claim) => ({
      zone,
      claim,
    })),
  );

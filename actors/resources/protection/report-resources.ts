// The API resources that show how a namespace and its claims are protected.

import type { ExtraResource } from '../../api/extra-resources.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { parseTimestamp, qualifiedName } from '../../kinds/meta/meta.ts';
import { ownZone, spreadOf } from '../../objects/federation/charter.ts';
import { zoneRefusal } from '../../objects/federation/claim-zones.ts';
import { GOALS, goalOf, type SurvivalGoal } from '../../objects/storage/survival-goal.ts';
import { BACKED_UP_AT, storageClassOf } from '../../objects/storage/volume-claims.ts';
import {
  hasEnded,
  moveRecords,
  NEW_VOLUME_OF,
  OLD_VOLUME_OF,
} from '../../objects/storage/volume-moves.ts';
import type { BackupGap } from '../../zone/backup/backup-gaps.ts';
import { backupReportRecord, scheduleRecord, timeOf } from '../../zone/backup/backup-schedule.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import {
  isApplicationClaim,
  machinesOf,
  protectionOfClaim,
  volumeOf,
  type ClaimProtection,
} from './claim-protection.ts';
import { gatherFacts, type ForecastDependencies } from './forecast-facts.ts';
import { checkSurvival, type Survival } from './survival.ts';
import { isLocal } from '../../objects/storage/local-claims.ts';
import { absentClaims, otherZoneOf } from '../../objects/storage/remote-claims.ts';

/** An object of kind SurvivalReport in skein.dev/v1. */
export interface SurvivalReport {
  readonly status: Survival & {
    readonly storedGoal: SurvivalGoal | undefined;
    /** The other zones of a spread namespace. */
    readonly otherZones: readonly string[] | undefined;
    readonly isMet: boolean;
  };
}

export function survivalReports(deps: ForecastDependencies): ExtraResource {
  const { view } = deps.objects;
  return {
    namespaced: true,
    plural: 'survivalreports',
    singular: 'survivalreport',
    kind: 'SurvivalReport',
    description:
      'Whether the namespace would survive the loss of any one machine, named `machine`, or zone, named `zone`: ' +
      'what the cluster lacks, the claims that need another class, and the worst outcome for each workload.',
    verbs: ['get'],
    handler: async ({ namespace, name }) => {
      const goal = GOALS.find((one) => one === name);
      if (goal === undefined)
        return refuse('not-found', `the reports are named ${GOALS.join(' and ')}, not "${name}"`);

      const survival = await checkSurvival(
        await gatherFacts(deps, [namespace]),
        deps.clock,
        namespace,
        goal,
      );
      const status: SurvivalReport['status'] = {
        storedGoal: goalOf(view, namespace),
        otherZones: spreadOf(deps.store.view, namespace)?.among.filter(
          (zone) => zone !== ownZone(deps.store.view),
        ),
        isMet: survival.prerequisites.length + survival.gaps.length === 0,
        ...survival,
      };
      return reply({ kind: 'SurvivalReport', apiVersion, metadata: { name, namespace }, status });
    },
  };
}

/** An object of kind VolumeReport in skein.dev/v1. It has the name of its claim. */
export interface VolumeReport {
  readonly metadata: { readonly namespace: string; readonly name: string };
  readonly status: {
    readonly storageClassName: string;
    readonly size: string | undefined;
    /** Set if pods use the claim in another zone. */
    readonly otherZone: string | undefined;
    /** Empty if the data is in another zone or in a storage system. */
    readonly machines: readonly string[];
    /** Whether an application depends on a volume that is tied to one machine. */
    readonly isLocal: boolean;
    /** Absent while the claim has no volume. */
    readonly protection: ClaimProtection | undefined;
    /** The time of its last consistent copy. */
    readonly lastBackup: string | undefined;
    /** Why the last scheduled backup has no consistent copy of it. */
    readonly backupGap?: BackupGap['reason'] | undefined;
    /** The claim whose old volume this one keeps, or for which a move fills it. */
    readonly oldVolumeOf: string | undefined;
    readonly newVolumeOf: string | undefined;
    /** The machine to which it is moving. */
    readonly movingTo: string | undefined;
  };
}

export function volumeReports({
  objects: { view },
  store: { view: records },
}: ForecastDependencies): ExtraResource {
  const gapOf = (claim: Stored<'PersistentVolumeClaim'>): BackupGap | undefined =>
    backupReportRecord.read(records)?.gaps?.find((gap) => gap.claim === qualifiedName(claim));
  const scheduledBackupMs = (
    claim: Stored<'PersistentVolumeClaim'>,
    isScheduled: boolean,
  ): number | undefined => {
    const gap = gapOf(claim);
    if (gap !== undefined) return gap.lastGood === undefined ? undefined : timeOf(gap.lastGood);
    return isScheduled && scheduleRecord.read(records)?.volumes === true
      ? backupReportRecord.read(records)?.madeAtMs
      : undefined;
  };
  const lastBackupMs = (
    claim: Stored<'PersistentVolumeClaim'>,
    isScheduled: boolean,
  ): number | undefined => {
    const { metadata } = claim;
    const scheduledMs = scheduledBackupMs(claim, isScheduled);
    const createdMs = parseTimestamp(metadata.creationTimestamp) ?? 0;
    const times = [scheduledMs, parseTimestamp(metadata.annotations?.[BACKED_UP_AT])].filter(
      (ms): ms is number => ms !== undefined && ms >= createdMs,
    );
    return times.length === 0 ? undefined : Math.max(...times);
  };
  const reportOf = (claim: Stored<'PersistentVolumeClaim'>): VolumeReport => {
    const { namespace, name, annotations = {} } = claim.metadata;
    const isHere = zoneRefusal(view, records, claim) === undefined;
    const volume = isHere ? volumeOf(view, claim) : undefined;
    const oldVolumeOf = annotations[OLD_VOLUME_OF];
    const newVolumeOf = annotations[NEW_VOLUME_OF];
    const move = [...moveRecords.list(records, `${namespace}/`).values()].find(
      (one) => !hasEnded(one) && one.claims.some((moved) => moved.name === name),
    );
    return {
      metadata: { namespace, name },
      status: {
        storageClassName: storageClassOf(claim),
        size: claim.status?.capacity?.['storage'] ?? claim.spec?.resources?.requests?.['storage'],
        otherZone: otherZoneOf(view, records, claim),
        machines: machinesOf(view, volume),
        isLocal: volume !== undefined && isLocal(volume) && isApplicationClaim(claim),
        protection: protectionOfClaim({ view, records }, claim),
        lastBackup: timeText(
          lastBackupMs(claim, volume !== undefined && (oldVolumeOf ?? newVolumeOf) === undefined),
        ),
        backupGap: gapOf(claim)?.isCovered === true ? undefined : gapOf(claim)?.reason,
        oldVolumeOf,
        newVolumeOf,
        movingTo: move?.node,
      },
    };
  };
  return {
    namespaced: true,
    plural: 'volumereports',
    singular: 'volumereport',
    kind: 'VolumeReport',
    description:
      'For each claim: the machines that have its data, the loss that it would survive now, and its last consistent backup.',
    verbs: ['list'],
    handler: ({ namespace }) => {
      const items = [
        ...view.list('PersistentVolumeClaim', namespace || undefined),
        ...absentClaims(view, records, namespace),
      ].map((claim) => ({ kind: 'VolumeReport', apiVersion, ...reportOf(claim) }));
      return reply({ kind: 'VolumeReportList', apiVersion, metadata: {}, items });
    },
  };
}

// The API resource that shows where the data of each claim is, and how it is protected.

import type { ExtraResource } from '../../api/extra-resources.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { parseTimestamp, qualifiedName } from '../../kinds/meta/meta.ts';
import { zoneRefusal } from '../../objects/federation/claim-zones.ts';
import { isLocal } from '../../objects/storage/local-claims.ts';
import { absentClaims, otherZoneOf } from '../../objects/storage/remote-claims.ts';
import { BACKED_UP_AT, storageClassOf } from '../../objects/storage/volume-claims.ts';
import {
  hasEnded,
  moveRecords,
  NEW_VOLUME_OF,
  OLD_VOLUME_OF,
} from '../../objects/storage/volume-moves.ts';
import type { BackupGap } from '../../zone/backup/backup-gaps.ts';
import { backupReportRecord, scheduleRecord, timeOf } from '../../zone/backup/backup-schedule.ts';
import { apiVersion, reply, timeText } from '../extra-replies.ts';
import {
  isApplicationClaim,
  machinesOf,
  protectionOfClaim,
  volumeOf,
  type ClaimProtection,
} from '../protection/claim-protection.ts';
import { readTrashFacts, type TrashDependencies } from './trash-access.ts';
import { trashObstacle, type TrashFacts, type TrashObstacle } from './trash-obstacle.ts';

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
    /** Only with the query `trash=true`: why the trash would not keep its data if it were deleted now, or null. */
    readonly trashObstacle?: TrashObstacle | null | undefined;
  };
}

export function volumeReports(deps: TrashDependencies): ExtraResource {
  const { view } = deps.objects;
  const { view: records } = deps.store;
  const ownVolumeOf = (
    claim: Stored<'PersistentVolumeClaim'>,
  ): Stored<'PersistentVolume'> | undefined =>
    zoneRefusal(view, records, claim) === undefined ? volumeOf(view, claim) : undefined;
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
  const reportOf = (
    claim: Stored<'PersistentVolumeClaim'>,
    trash: TrashFacts | undefined,
  ): VolumeReport => {
    const { namespace, name, annotations = {} } = claim.metadata;
    const volume = ownVolumeOf(claim);
    const machines = machinesOf(view, volume);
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
        machines,
        isLocal: volume !== undefined && isLocal(volume) && isApplicationClaim(claim),
        protection: protectionOfClaim({ view, records }, claim),
        lastBackup: timeText(
          lastBackupMs(claim, volume !== undefined && (oldVolumeOf ?? newVolumeOf) === undefined),
        ),
        backupGap: gapOf(claim)?.isCovered === true ? undefined : gapOf(claim)?.reason,
        oldVolumeOf,
        newVolumeOf,
        movingTo: move?.node,
        trashObstacle: trash && (trashObstacle(trash, { claim, volume, machines }) ?? null),
      },
    };
  };
  return {
    namespaced: true,
    plural: 'volumereports',
    singular: 'volumereport',
    kind: 'VolumeReport',
    description:
      'For each claim: the machines that have its data, the loss that it would survive now, and its last consistent ' +
      'backup. With the query `trash=true`, those machines are asked, and `trashObstacle` says why the trash would ' +
      'not keep the data of a claim that is deleted now.',
    verbs: ['list'],
    handler: async ({ namespace, query }) => {
      const claims = [
        ...view.list('PersistentVolumeClaim', namespace || undefined),
        ...absentClaims(view, records, namespace),
      ];
      const trash =
        query.get('trash') === 'true'
          ? await readTrashFacts(
              deps,
              claims.flatMap((claim) => machinesOf(view, ownVolumeOf(claim))),
            )
          : undefined;
      const items = claims.map((claim) => ({
        kind: 'VolumeReport',
        apiVersion,
        ...reportOf(claim, trash),
      }));
      return reply({ kind: 'VolumeReportList', apiVersion, metadata: {}, items });
    },
  };
}

// The API resources for volumes, protection and backups.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { createCollection, skeinCollection, type SendJson } from './collection.ts';
import type {
  BackupScheduleObject,
  DeletedVolume,
  DeletedVolumeList,
  MoveSpec,
  SurvivalReport,
  TrashSettings,
  VolumeDataRequest,
  VolumeMoveObject,
  VolumeReport,
  VolumeUndeletion,
} from '../../../actors/index.ts';

/** The used fields of a custom resource that comes with CSI drivers. */
export interface VolumeSnapshot {
  readonly metadata: ObjectMeta;
  readonly spec: { readonly source: { readonly persistentVolumeClaimName: string } };
  readonly status?: { readonly readyToUse?: boolean; readonly error?: object };
}

export const storageResources = (send: SendJson) => ({
  volumeReports: (namespace: string) =>
    skeinCollection<VolumeReport>(send, 'VolumeReport', 'volumereports', namespace),
  survivalReports: (namespace: string) =>
    skeinCollection<SurvivalReport>(send, 'SurvivalReport', 'survivalreports', namespace),
  volumeMoves: (namespace: string) =>
    skeinCollection<VolumeMoveObject, { readonly spec: MoveSpec }>(
      send,
      'VolumeMove',
      'volumemoves',
      namespace,
    ),
  deletedVolumes: skeinCollection<DeletedVolume, never, DeletedVolumeList>(
    send,
    'DeletedVolume',
    'deletedvolumes',
  ),
  volumeUndeletions: (namespace: string) =>
    skeinCollection<
      VolumeUndeletion,
      { readonly spec: { readonly copy: string; readonly claim: string } }
    >(send, 'VolumeUndeletion', 'volumeundeletions', namespace),
  trashSettings: skeinCollection<TrashSettings>(send, 'TrashSettings', 'trashsettings'),
  backups: skeinCollection<never>(send, 'Backup', 'backups'),
  backupSchedules: skeinCollection<
    BackupScheduleObject,
    { readonly spec: BackupScheduleObject['spec'] & { readonly replacesOriginal?: boolean } }
  >(send, 'BackupSchedule', 'backupschedules'),
  volumeData: (namespace: string) =>
    skeinCollection<unknown, { readonly spec: VolumeDataRequest }>(
      send,
      'VolumeData',
      'volumedata',
      namespace,
    ),
  volumeSnapshots: (namespace: string) =>
    createCollection<VolumeSnapshot>(
      send,
      {
        apiVersion: 'snapshot.storage.k8s.io/v1',
        kind: 'VolumeSnapshot',
        plural: 'volumesnapshots',
      },
      namespace,
    ),
});

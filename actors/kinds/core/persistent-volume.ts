// PersistentVolume: storage that outlives pods.

import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn, wideColumn } from '../columns.ts';
import { setSourceDefaults } from '../pod/volume-source-defaults.ts';
import {
  validatePersistentVolume,
  validatePersistentVolumeUpdate,
} from './persistent-volume-validation.ts';
import {
  accessModesText,
  MOUNTED_ON,
  phaseText,
  protect,
  storageClassOf,
  VOLUME_PROTECTION,
} from './volume-rules.ts';

export const persistentVolumeKind: KindDefinition<'PersistentVolume'> = {
  names: {
    kind: 'PersistentVolume',
    group: '',
    version: 'v1',
    plural: 'persistentvolumes',
    singular: 'persistentvolume',
    shortNames: ['pv'],
    categories: [],
    namespaced: false,
  },
  schema: 'core.v1.PersistentVolume',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column(
      'Capacity',
      'The capacity of the volume.',
      ({ spec }) => spec?.capacity?.['storage'] ?? '0',
    ),
    column('Access Modes', 'How it may be mounted.', ({ spec }) =>
      accessModesText(spec?.accessModes),
    ),
    column(
      'Reclaim Policy',
      'What happens to the volume when its claim is deleted.',
      ({ spec }) => spec?.persistentVolumeReclaimPolicy ?? '',
    ),
    column('Status', 'Available, Bound, Released or Failed.', phaseText),
    column('Claim', 'The bound claim.', claimText),
    column('StorageClass', 'Its storage class.', storageClassOf),
    column(
      'VolumeAttributesClass',
      'Its VolumeAttributesClass.',
      ({ spec }) => spec?.volumeAttributesClassName ?? '<unset>',
    ),
    column('Reason', 'The reason for its status.', ({ status }) => status?.reason ?? ''),
    ageColumn(),
    wideColumn('VolumeMode', 'Filesystem or Block.', ({ spec }) => spec?.volumeMode ?? '<unset>'),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults,
    validate: validatePersistentVolume,
    validateUpdate: validatePersistentVolumeUpdate,
    hasStatus: true,
    countsGenerations: false,
    prepareCreate: (volume) => {
      const since = volume.metadata?.creationTimestamp;
      const status = {
        phase: 'Pending',
        ...(since === undefined ? {} : { lastPhaseTransitionTime: since }),
      };
      Object.assign(volume, { status });
      protect(volume, VOLUME_PROTECTION);
      setMounts(volume, undefined);
    },
    prepareUpdate: (next, old) => setMounts(next, old.metadata?.annotations?.[MOUNTED_ON]),
  },
};

/**
 * Preserves the mounted-on annotation. Only nodes set it, and their writes skip this step. A manifest that replaces the
 * volume must not free it for other nodes.
 */
function setMounts({ metadata }: PersistentVolume, nodes: string | undefined): void {
  if (metadata === undefined || metadata.annotations?.[MOUNTED_ON] === nodes) return;
  const { [MOUNTED_ON]: _dropped, ...others } = metadata.annotations ?? {};
  metadata.annotations = nodes === undefined ? others : { ...others, [MOUNTED_ON]: nodes };
}

function claimText({ spec }: Readonly<PersistentVolume>): string {
  const claim = spec?.claimRef;
  return claim === undefined ? '' : `${claim.namespace ?? ''}/${claim.name ?? ''}`;
}

function setDefaults({ spec }: PersistentVolume): void {
  if (spec === undefined) return;
  spec.persistentVolumeReclaimPolicy ||= 'Retain';
  spec.volumeMode ??= 'Filesystem';
  setSourceDefaults(spec);
}

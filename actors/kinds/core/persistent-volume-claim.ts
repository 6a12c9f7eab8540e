// PersistentVolumeClaim: a request for storage.

import type {
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
} from 'kubernetes-types/core/v1.d.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn, wideColumn } from '../columns.ts';
import {
  validatePersistentVolumeClaim,
  validatePersistentVolumeClaimUpdate,
} from './persistent-volume-claim-validation.ts';
import {
  accessModesText,
  CLAIM_PROTECTION,
  phaseText,
  protect,
  storageClassOf,
} from './volume-rules.ts';
import { keepMovedClass } from './previous-classes.ts';

export const persistentVolumeClaimKind: KindDefinition<'PersistentVolumeClaim'> = {
  names: {
    kind: 'PersistentVolumeClaim',
    group: '',
    version: 'v1',
    plural: 'persistentvolumeclaims',
    singular: 'persistentvolumeclaim',
    shortNames: ['pvc'],
    categories: [],
    namespaced: true,
  },
  schema: 'core.v1.PersistentVolumeClaim',
  subresources: ['status'],
  columns: [
    nameColumn(),
    column('Status', 'Pending, Bound or Lost.', phaseText),
    column('Volume', 'The bound volume.', ({ spec }) => spec?.volumeName ?? ''),
    column('Capacity', 'The capacity of the bound volume.', (claim) =>
      isBound(claim) ? (claim.status?.capacity?.['storage'] ?? '0') : '',
    ),
    column('Access Modes', 'How it may be mounted.', (claim) =>
      isBound(claim) ? accessModesText(claim.status?.accessModes) : '',
    ),
    column('StorageClass', 'Its storage class.', storageClassOf),
    column(
      'VolumeAttributesClass',
      'Its VolumeAttributesClass.',
      ({ spec }) => spec?.volumeAttributesClassName ?? '<unset>',
    ),
    ageColumn(),
    wideColumn('VolumeMode', 'Filesystem or Block.', ({ spec }) => spec?.volumeMode ?? '<unset>'),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ spec }) => {
      if (spec !== undefined) setClaimDefaults(spec);
    },
    validate: validatePersistentVolumeClaim,
    validateUpdate: validatePersistentVolumeClaimUpdate,
    hasStatus: true,
    countsGenerations: false,
    prepareUpdate: keepMovedClass,
    prepareCreate: (claim) => {
      Object.assign(claim, { status: { phase: 'Pending' } });
      protect(claim, CLAIM_PROTECTION);
    },
  },
};

const isBound = ({ spec }: Readonly<PersistentVolumeClaim>): boolean =>
  (spec?.volumeName ?? '') !== '';

/** Also used for the claims of ephemeral volumes. */
export function setClaimDefaults(spec: PersistentVolumeClaimSpec): void {
  spec.volumeMode ??= 'Filesystem';
  pairSources(spec);
}

/** dataSource and dataSourceRef must be the same, unless dataSourceRef refers to another namespace. */
function pairSources(spec: PersistentVolumeClaimSpec): void {
  const { dataSource, dataSourceRef } = spec;
  if (dataSource !== undefined && dataSourceRef === undefined) {
    spec.dataSourceRef = { ...dataSource };
  } else if (dataSource === undefined && dataSourceRef?.namespace === undefined && dataSourceRef) {
    const { namespace: _none, ...local } = dataSourceRef;
    spec.dataSource = local;
  }
}

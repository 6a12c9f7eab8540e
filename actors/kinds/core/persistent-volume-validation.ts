// Validates a PersistentVolume.

import type { PersistentVolume, PersistentVolumeSpec } from 'kubernetes-types/core/v1.d.ts';
import { forbidden, notSupported, required, type FieldError } from '../rules/field-errors.ts';
import { oneOf, optionalName, sameValue, unchanged } from '../rules/field-rules.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { validateNodeSelectorTerms } from '../pod/affinity-validation.ts';
import { validateSource } from '../pod/volume-source-validation.ts';
import { validateAccessModes, validatePositive, VOLUME_MODES } from './volume-rules.ts';

type Errors = readonly FieldError[];

const RECLAIM_POLICIES = ['Delete', 'Recycle', 'Retain'];

/** The spec fields that name a volume's source. If two are set, the error is reported for the later field. */
const SOURCES = [
  'hostPath',
  'gcePersistentDisk',
  'awsElasticBlockStore',
  'glusterfs',
  'flocker',
  'nfs',
  'rbd',
  'quobyte',
  'cephfs',
  'iscsi',
  'cinder',
  'fc',
  'flexVolume',
  'azureFile',
  'vsphereVolume',
  'photonPersistentDisk',
  'portworxVolume',
  'azureDisk',
  'scaleIO',
  'local',
  'storageos',
  'csi',
] as const satisfies readonly (keyof PersistentVolumeSpec)[];

export function validatePersistentVolume({ spec = {} }: Readonly<PersistentVolume>): Errors {
  const modes = spec.accessModes ?? [];
  return [
    ...(modes.length === 0 ? [required('spec.accessModes')] : []),
    ...validateAccessModes('spec.accessModes', modes),
    ...validateCapacity(spec.capacity ?? {}),
    ...oneOf(
      'spec.persistentVolumeReclaimPolicy',
      spec.persistentVolumeReclaimPolicy,
      RECLAIM_POLICIES,
    ),
    ...validateNodeAffinity(spec),
    ...validateSources(spec, 'spec'),
    ...optionalName('spec.storageClassName', spec.storageClassName, subdomainProblems),
    ...optionalName(
      'spec.volumeAttributesClassName',
      spec.volumeAttributesClassName,
      subdomainProblems,
    ),
    ...oneOf('spec.volumeMode', spec.volumeMode, VOLUME_MODES),
  ];
}

function validateCapacity(capacity: Readonly<Record<string, string>>): Errors {
  const names = Object.keys(capacity);
  if (names.length === 0) return [required('spec.capacity')];
  const isStorage = names.length === 1 && names[0] === 'storage';
  return [
    ...(isStorage ? [] : [notSupported('spec.capacity', capacity, ['storage'])]),
    ...Object.entries(capacity).flatMap(([name, amount]) =>
      validatePositive(`spec.capacity[${name}]`, amount),
    ),
  ];
}

function validateNodeAffinity({ nodeAffinity, local }: Readonly<PersistentVolumeSpec>): Errors {
  const path = 'spec.nodeAffinity';
  if (nodeAffinity === undefined) {
    return local === undefined ? [] : [required(path, 'Local volume requires node affinity')];
  }
  const { required: wanted } = nodeAffinity;
  return wanted === undefined
    ? [required(`${path}.required`, 'must specify required node constraints')]
    : validateNodeSelectorTerms(wanted, `${path}.required`);
}

function validateSources(spec: Readonly<PersistentVolumeSpec>, path: string): Errors {
  const [first, ...others] = SOURCES.filter((source) => spec[source] !== undefined);
  if (first === undefined) return [required(path, 'must specify a volume type')];
  const errors: FieldError[] = others.map((other) =>
    forbidden(`${path}.${other}`, 'may not specify more than 1 volume type'),
  );
  errors.push(...validateSource('core.v1.PersistentVolumeSpec', first, spec, `${path}.${first}`));
  if (spec.hostPath?.path === '/' && spec.persistentVolumeReclaimPolicy === 'Recycle') {
    const why = "may not be 'recycle' for a hostPath mount of '/'";
    errors.push(forbidden(`${path}.persistentVolumeReclaimPolicy`, why));
  }
  return errors;
}

/** Validates a volume that is described inside a VolumeAttachment: it needs a CSI driver and has no claim. */
export function validateInlineVolume(spec: Readonly<PersistentVolumeSpec>, path: string): Errors {
  const { accessModes = [], capacity, claimRef, csi } = spec;
  const detail = 'may not be specified in the context of inline volumes';
  return [
    ...(claimRef === undefined ? [] : [forbidden(`${path}.claimRef`, detail)]),
    ...(capacity === undefined ? [] : [forbidden(`${path}.capacity`, detail)]),
    ...(csi === undefined ? [required(`${path}.csi`)] : []),
    ...(accessModes.length === 0 ? [required(`${path}.accessModes`)] : []),
    ...validateAccessModes(`${path}.accessModes`, accessModes),
    ...validateSources(spec, path),
  ];
}

/** The source of a volume cannot change, because the pods that use it could not follow. */
export function validatePersistentVolumeUpdate(
  next: Readonly<PersistentVolume>,
  old: Readonly<PersistentVolume>,
): Errors {
  const moved = SOURCES.some((source) => !sameValue(next.spec?.[source], old.spec?.[source]));
  const path = 'spec.persistentvolumesource';
  return [
    ...(moved ? [forbidden(path, `${path} is immutable after creation`)] : []),
    ...unchanged('volumeMode', next.spec?.volumeMode, old.spec?.volumeMode),
    ...(old.spec?.nodeAffinity === undefined
      ? []
      : unchanged('nodeAffinity', next.spec?.nodeAffinity, old.spec.nodeAffinity)),
  ];
}

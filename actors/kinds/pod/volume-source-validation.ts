// Validates a volume's source, for pods and for PersistentVolumes.

import type {
  AzureDiskVolumeSource,
  FCVolumeSource,
  FlexVolumeSource,
  FlockerVolumeSource,
  ISCSIVolumeSource,
  PersistentVolumeSpec,
  Volume,
} from 'kubernetes-types/core/v1.d.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf, optionalName, requiredName, within } from '../rules/field-rules.ts';
import { labelProblems } from '../../values/name-rules.ts';
import { parseQuantity } from '../../values/quantity.ts';
import { schemaFields } from '../schema/schema.ts';
import { validateDescending, validateNoBacksteps } from './path-validation.ts';
import type { ImageVolumeSource } from './pod-images.ts';
import { driverNameProblems } from '../storage/driver-name.ts';

type Errors = readonly FieldError[];
type Sources = Volume & PersistentVolumeSpec & { image?: ImageVolumeSource };
type Rules = {
  readonly [S in keyof Sources]?: (source: NonNullable<Sources[S]>, path: string) => Errors;
};

const HOST_PATH_TYPES = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
];
/** The limit for the numbers of partitions and LUNs. */
const NUMBER_LIMIT = 255;

const RULES: Rules = {
  awsElasticBlockStore: ({ partition }, path) =>
    within(`${path}.partition`, partition, 0, NUMBER_LIMIT),
  azureDisk: validateAzureDisk,
  cinder: ({ secretRef }, path) => validateSecretRef(secretRef, path),
  csi: ({ driver, nodePublishSecretRef: secret }, path) => [
    ...invalidBecause(`${path}.driver`, driver, driver === '' ? [] : driverNameProblems(driver)),
    ...(secret === undefined
      ? []
      : requiredName(`${path}.nodePublishSecretRef.name`, secret.name, () => [])),
  ],
  emptyDir: ({ sizeLimit = '0' }, path) =>
    (parseQuantity(sizeLimit)?.nanos ?? 0n) < 0n
      ? [invalid(`${path}.sizeLimit`, sizeLimit, 'must be greater than or equal to 0')]
      : [],
  fc: validateFibreChannel,
  flexVolume: validateFlexVolume,
  flocker: validateFlocker,
  gcePersistentDisk: ({ partition }, path) =>
    within(`${path}.partition`, partition, 0, NUMBER_LIMIT),
  gitRepo: ({ directory = '' }, path) => validateDescending(`${path}.directory`, directory),
  hostPath: ({ path: sourcePath, type }, path) => [
    ...validateNoBacksteps(`${path}.path`, sourcePath),
    ...oneOf(`${path}.type`, type, HOST_PATH_TYPES),
  ],
  image: ({ reference = '', pullPolicy }, path) => [
    ...(reference === '' ? [required(`${path}.reference`)] : []),
    ...oneOf(`${path}.pullPolicy`, pullPolicy, ['Always', 'IfNotPresent', 'Never']),
  ],
  iscsi: validateIscsi,
  local: ({ path: sourcePath }, path) => validateNoBacksteps(`${path}.path`, sourcePath),
  nfs: ({ path: sourcePath }, path) =>
    sourcePath === '' || sourcePath.startsWith('/')
      ? []
      : [invalid(`${path}.path`, sourcePath, 'must be an absolute path')],
  quobyte: ({ registry }, path) =>
    registry.split(',').every((pair) => /^(\[[^\]]*\]|[^:]*):[^:]*$/.test(pair))
      ? []
      : [invalid(`${path}.registry`, registry, 'must be host:port pairs separated by commas')],
  scaleIO: ({ volumeName = '' }, path) =>
    volumeName === '' ? [required(`${path}.volumeName`)] : [],
  storageos: ({ volumeName, volumeNamespace, secretRef }, path) => [
    ...requiredName(`${path}.volumeName`, volumeName, labelProblems),
    ...optionalName(`${path}.volumeNamespace`, volumeNamespace, labelProblems),
    ...validateSecretRef(secretRef, path),
  ],
};

/** `definition` is the schema with all volume sources, and `source` sets one of the sources. */
export function validateSource(
  definition: 'core.v1.Volume' | 'core.v1.PersistentVolumeSpec',
  source: string,
  volume: object,
  path: string,
): Errors {
  const given = (volume as Readonly<Record<string, object>>)[source]!;
  const { type } = schemaFields(definition)!.get(source)!;
  const rule = RULES[source as keyof Sources] as
    | ((source: object, path: string) => Errors)
    | undefined;
  return [...validateFilled(type, given, path), ...(rule?.(given, path) ?? [])];
}

/** A required text field must not be empty. */
const validateFilled = (definition: string, source: object, path: string): Errors =>
  [...(schemaFields(definition) ?? [])].flatMap(([name, field]) => {
    const value = (source as Readonly<Record<string, unknown>>)[name];
    const isEmpty = value === '' || (Array.isArray(value) && value.length === 0);
    return field.required && isEmpty ? [required(`${path}.${name}`)] : [];
  });

const validateSecretRef = (ref: { readonly name?: string } | undefined, path: string): Errors =>
  ref === undefined ? [] : requiredName(`${path}.secretRef.name`, ref.name, () => []);

function validateAzureDisk(
  { cachingMode, kind, diskURI }: Readonly<AzureDiskVolumeSource>,
  path: string,
): Errors {
  const start = kind === 'Managed' ? '/subscriptions/' : 'https://';
  return [
    ...oneOf(`${path}.cachingMode`, cachingMode, ['None', 'ReadOnly', 'ReadWrite']),
    ...oneOf(`${path}.kind`, kind, ['Dedicated', 'Managed', 'Shared']),
    ...(diskURI.startsWith(start)
      ? []
      : [invalid(`${path}.diskURI`, diskURI, `must start with ${start}`)]),
  ];
}

function validateFibreChannel(
  { targetWWNs = [], wwids = [], lun }: Readonly<FCVolumeSource>,
  path: string,
): Errors {
  const at = `${path}.targetWWNs`;
  if (targetWWNs.length === 0) {
    const detail = 'must specify either targetWWNs or wwids, but not both';
    return wwids.length === 0 ? [required(at, detail)] : [];
  }
  const detail = 'targetWWNs and wwids can not be specified simultaneously';
  return [
    ...(wwids.length === 0 ? [] : [invalid(at, targetWWNs, detail)]),
    ...(lun === undefined
      ? [required(`${path}.lun`, 'lun is required if targetWWNs is specified')]
      : within(`${path}.lun`, lun, 0, NUMBER_LIMIT)),
  ];
}

function validateFlexVolume({ options = {} }: Readonly<FlexVolumeSource>, path: string): Errors {
  return Object.keys(options).flatMap((key) => {
    const domain = `.${key.split('/', 1)[0]!.toLowerCase()}`;
    if (!domain.endsWith('.kubernetes.io') && !domain.endsWith('.k8s.io')) return [];
    const detail = 'kubernetes.io and k8s.io namespaces are reserved';
    return [invalid(`${path}.options[${key}]`, key, detail)];
  });
}

function validateFlocker(
  { datasetName: name = '', datasetUUID: uuid = '' }: Readonly<FlockerVolumeSource>,
  path: string,
): Errors {
  if (name === '' && uuid === '') {
    return [required(path, 'one of datasetName and datasetUUID is required')];
  }
  const both = 'datasetName and datasetUUID can not be specified simultaneously';
  return [
    ...(name !== '' && uuid !== '' ? [invalid(path, 'resource', both)] : []),
    ...(name.includes('/') ? [invalid(`${path}.datasetName`, name, "must not contain '/'")] : []),
  ];
}

/** The three formats of an iSCSI name. */
const ISCSI_NAME =
  /^(iqn\.\d{4}-\d{2}\.[A-Za-z0-9.-]+:[^,;*&$|\s]+|eui.[A-Za-z0-9]{16}|naa.[A-Za-z0-9]{32})$/;

function validateIscsi(source: Readonly<ISCSIVolumeSource>, path: string): Errors {
  const { iqn, initiatorName, lun, chapAuthDiscovery, chapAuthSession, secretRef } = source;
  const nameProblems = (name: string): readonly string[] =>
    ISCSI_NAME.test(name) ? [] : ['must be valid format starting with iqn, eui, or naa'];
  const hasSecret = chapAuthDiscovery === true || chapAuthSession === true;
  return [
    ...optionalName(`${path}.iqn`, iqn, nameProblems),
    ...(initiatorName === undefined
      ? []
      : invalidBecause(`${path}.initiatorName`, initiatorName, nameProblems(initiatorName))),
    ...within(`${path}.lun`, lun, 0, NUMBER_LIMIT),
    ...(hasSecret && secretRef === undefined ? [required(`${path}.secretRef`)] : []),
  ];
}

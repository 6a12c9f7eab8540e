// Validates a pod's volumes: their names, and the objects whose data they show as files.

import type {
  DownwardAPIVolumeFile,
  KeyToPath,
  ProjectedVolumeSource,
  Volume,
} from 'kubernetes-types/core/v1.d.ts';
import { duplicate, forbidden, invalid, required, type FieldError } from '../rules/field-errors.ts';
import { requiredName, within } from '../rules/field-rules.ts';
import { labelProblems } from '../../values/name-rules.ts';
import { validateClaimSpec } from '../core/persistent-volume-claim-validation.ts';
import { CERTIFICATE_PATHS, type ProjectedSource } from '../certificates/certificate-kinds.ts';
import {
  validateBundleSource,
  validateCertificateSource,
} from './certificate-source-validation.ts';
import { validateFile } from './path-validation.ts';
import { OF_FILES, validateFieldRef, validateResourceRef } from './variable-validation.ts';
import { validateSource } from './volume-source-validation.ts';

type Errors = readonly FieldError[];

export function validateVolumes(volumes: readonly Volume[] | undefined, path: string): Errors {
  const errors: FieldError[] = [];
  const seen = new Set<string>();
  for (const [i, volume] of (volumes ?? []).entries()) {
    const at = `${path}[${i}]`;
    errors.push(...requiredName(`${at}.name`, volume.name, labelProblems));
    if (seen.has(volume.name)) errors.push(duplicate(`${at}.name`, volume.name));
    seen.add(volume.name);
    const [source, ...others] = Object.keys(volume).filter((key) => key !== 'name');
    if (source === undefined) errors.push(required(at, 'must specify a volume type'));
    for (const other of others) {
      errors.push(forbidden(`${at}.${other}`, 'may not specify more than 1 volume type'));
    }
    if (source !== undefined) {
      errors.push(...validateSource('core.v1.Volume', source, volume, `${at}.${source}`));
    }
    errors.push(...validateSources(volume, at));
  }
  return errors;
}

/**
 * Validates sources that consist of files (Secret, ConfigMap, downward API, projected), and the claims of ephemeral
 * volumes.
 */
function validateSources(volume: Readonly<Volume>, path: string): Errors {
  const { secret, configMap, downwardAPI, projected, ephemeral } = volume;
  const claim = ephemeral?.volumeClaimTemplate;
  const template = `${path}.ephemeral.volumeClaimTemplate`;
  return [
    ...(secret === undefined ? [] : filesOf(secret, `${path}.secret`, 'secretName')),
    ...(configMap === undefined ? [] : filesOf(configMap, `${path}.configMap`, 'name')),
    ...validateMode(`${path}.downwardAPI.defaultMode`, downwardAPI?.defaultMode),
    ...fieldsOf(downwardAPI?.items, `${path}.downwardAPI`),
    ...(projected === undefined ? [] : validateProjected(projected, `${path}.projected`)),
    ...(ephemeral !== undefined && claim === undefined ? [required(template)] : []),
    ...(claim === undefined ? [] : validateClaimSpec(claim.spec, `${template}.spec`)),
  ];
}

const TOKEN_SECONDS_LEAST = 600;
const TOKEN_LIMIT_SECONDS = 2 ** 32;

function validateProjected(
  { defaultMode, sources = [] }: Readonly<ProjectedVolumeSource>,
  path: string,
): Errors {
  const errors = [...validateMode(`${path}.defaultMode`, defaultMode)];
  const files = new Set<string>();
  for (const [i, source] of sources.entries()) {
    const at = `${path}.sources[${i}]`;
    const { secret, configMap, downwardAPI, serviceAccountToken: token } = source;
    if (Object.keys(source).length > 1) {
      errors.push(forbidden(at, 'may not specify more than 1 volume type'));
    }
    if (secret !== undefined) errors.push(...filesOf(secret, `${at}.secret`, 'name'));
    if (configMap !== undefined) errors.push(...filesOf(configMap, `${at}.configMap`, 'name'));
    errors.push(...fieldsOf(downwardAPI?.items, `${at}.downwardAPI`));
    if (token !== undefined) {
      const { path: file, expirationSeconds: seconds } = token;
      const tokenPath = `${at}.serviceAccountToken`;
      errors.push(
        ...within(
          `${tokenPath}.expirationSeconds`,
          seconds,
          TOKEN_SECONDS_LEAST,
          TOKEN_LIMIT_SECONDS,
        ),
        ...(file === '' ? [required(`${tokenPath}.path`)] : []),
      );
    }
    const { clusterTrustBundle: bundle, podCertificate: certificate }: ProjectedSource = source;
    if (bundle !== undefined)
      errors.push(...validateBundleSource(bundle, `${at}.clusterTrustBundle`));
    if (certificate !== undefined) {
      errors.push(...validateCertificateSource(certificate, `${at}.podCertificate`));
    }
    for (const file of pathsOf(source)) {
      if (file !== '' && files.has(file)) {
        errors.push(invalid(path, file, 'conflicting duplicate paths'));
      }
      files.add(file);
    }
  }
  return errors;
}

/** The file paths of a projected source, which no other source may use; '' for an unset path. */
function pathsOf(source: Readonly<ProjectedSource>): readonly string[] {
  const { secret, configMap, downwardAPI, clusterTrustBundle, podCertificate } = source;
  return [
    ...[secret, configMap, downwardAPI].flatMap((one) => one?.items ?? []).map(({ path }) => path),
    clusterTrustBundle?.path ?? '',
    ...CERTIFICATE_PATHS.map((field) => podCertificate?.[field] ?? ''),
  ];
}

/** Validates downward API files, which hold pod fields or a container's resources. The container must be named. */
const fieldsOf = (items: readonly DownwardAPIVolumeFile[] | undefined, path: string): Errors =>
  (items ?? []).flatMap((item, i) => {
    const { path: file, fieldRef, resourceFieldRef, mode } = item;
    const at = `${path}.items[${i}]`;
    const errors = [
      ...(file === '' ? [required(`${at}.path`)] : validateFile(`${at}.path`, file)),
      ...validateFieldRef(fieldRef, `${at}.fieldRef`, OF_FILES),
      ...validateResourceRef(resourceFieldRef, `${at}.resourceFieldRef`),
      ...validateMode(`${at}.mode`, mode),
    ];
    if (resourceFieldRef !== undefined && (resourceFieldRef.containerName ?? '') === '') {
      errors.push(required(`${at}.resourceFieldRef.containerName`));
    }
    if (fieldRef !== undefined && resourceFieldRef !== undefined) {
      const detail = 'fieldRef and resourceFieldRef can not be specified simultaneously';
      errors.push(invalid(at, 'resource', detail));
    }
    if (fieldRef === undefined && resourceFieldRef === undefined) {
      errors.push(required(at, 'one of fieldRef and resourceFieldRef is required'));
    }
    return errors;
  });

interface Files {
  readonly name?: string;
  readonly secretName?: string;
  readonly defaultMode?: number;
  readonly items?: readonly KeyToPath[];
}

const filesOf = (files: Files, path: string, name: 'name' | 'secretName'): Errors => [
  ...((files[name] ?? '') === '' ? [required(`${path}.${name}`)] : []),
  ...validateMode(`${path}.defaultMode`, files.defaultMode),
  ...(files.items ?? []).flatMap((item, i) => validateItem(item, `${path}.items[${i}]`)),
];

const validateItem = ({ key, path: file, mode }: Readonly<KeyToPath>, path: string): Errors => [
  ...(key === '' ? [required(`${path}.key`)] : []),
  ...(file === '' ? [required(`${path}.path`)] : validateFile(`${path}.path`, file)),
  ...validateMode(`${path}.mode`, mode),
];

const MODE_LIMIT = 0o777;

const validateMode = (path: string, mode: number | undefined): Errors =>
  mode === undefined || (mode >= 0 && mode <= MODE_LIMIT)
    ? []
    : [invalid(path, mode, 'must be a number between 0 and 0777 (octal), both inclusive')];

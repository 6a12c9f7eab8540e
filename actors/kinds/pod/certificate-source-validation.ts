// Validates the certificate sources of a projected volume: trust bundles, and the pod's own certificate.

import type { ClusterTrustBundleProjection } from 'kubernetes-types/core/v1.d.ts';
import { CERTIFICATE_PATHS, KEY_TYPES } from '../certificates/certificate-kinds.ts';
import type { PodCertificateProjection } from '../certificates/certificate-kinds.ts';
import { bundleNameProblems } from '../certificates/cluster-trust-bundle.ts';
import {
  longestLifetimeSeconds,
  SHORTEST_LIFETIME_SECONDS,
  validateSignerName,
  validateSignerNotes,
} from '../certificates/signer-rules.ts';
import { invalid, notAmong, required, type FieldError } from '../rules/field-errors.ts';
import { requiredName, validateLabelSelector } from '../rules/field-rules.ts';
import { validateFile } from './path-validation.ts';

type Errors = readonly FieldError[];

export function validateBundleSource(
  source: Readonly<ClusterTrustBundleProjection>,
  path: string,
): Errors {
  const { path: file } = source;
  return [
    ...validateBundleChoice(source, path),
    ...(file === '' ? [required(`${path}.path`)] : validateFile(`${path}.path`, file)),
  ];
}

function validateBundleChoice(
  source: Readonly<ClusterTrustBundleProjection>,
  path: string,
): Errors {
  const { name, signerName, labelSelector } = source;
  if (signerName !== undefined) {
    if (name !== undefined) {
      return [invalid(path, source, 'only one of name and signerName may be used')];
    }
    return [
      ...validateSignerName(signerName, `${path}.signerName`),
      ...validateLabelSelector(`${path}.labelSelector`, labelSelector),
    ];
  }
  if (name === undefined) return [required(path, 'either name or signerName must be specified')];
  const signer = name.split(':').slice(0, -1).join('/');
  const unset = 'labelSelector must be unset if name is specified';
  return [
    ...requiredName(`${path}.name`, name, () => bundleNameProblems(name, signer)),
    ...(labelSelector === undefined
      ? []
      : [invalid(`${path}.labelSelector`, labelSelector, unset)]),
  ];
}

export function validateCertificateSource(
  source: Readonly<PodCertificateProjection>,
  path: string,
): Errors {
  const { signerName, keyType, userAnnotations } = source;
  const files = CERTIFICATE_PATHS.filter((field) => (source[field] ?? '') !== '');
  const some = 'specify at least one of credentialBundlePath, keyPath, and certificateChainPath';
  return [
    ...validateSignerName(signerName, `${path}.signerName`),
    ...validateSignerNotes(userAnnotations, `${path}.userAnnotations`),
    ...(KEY_TYPES.includes(keyType) ? [] : [notAmong(`${path}.keyType`, keyType, KEY_TYPES)]),
    ...validateLifetime(source, `${path}.maxExpirationSeconds`),
    ...files.flatMap((field) => validateFile(`${path}.${field}`, source[field]!)),
    ...(files.length === 0 ? [required(path, some)] : []),
  ];
}

function validateLifetime(
  { signerName, maxExpirationSeconds: seconds }: Readonly<PodCertificateProjection>,
  path: string,
): Errors {
  const longest = longestLifetimeSeconds(signerName);
  if (seconds === undefined || (seconds >= SHORTEST_LIFETIME_SECONDS && seconds <= longest))
    return [];
  const bound = seconds > longest ? `<= ${longest}` : `>= ${SHORTEST_LIFETIME_SECONDS}`;
  return [invalid(path, seconds, `if provided, maxExpirationSeconds must be ${bound}`)];
}

// The files of a projected volume; a later source wins where two have the same path. Pure.

import type {
  ProjectedVolumeSource,
  ServiceAccountTokenProjection,
} from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, type Result } from '../../../../runtime/index.ts';
import {
  CERTIFICATE_PATHS,
  type PodCertificateProjection,
  type ProjectedSource,
} from '../../../kinds/certificates/certificate-kinds.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { certificateRequestName } from '../pod/pod-references.ts';
import { configMapFiles } from './config-map-files.ts';
import { downwardFiles } from './downward-files.ts';
import { secretFiles } from './secret-files.ts';
import { trustBundleFiles } from './trust-bundle-files.ts';
import {
  bytesOfFiles,
  FILE_MODE,
  fileInVolume,
  POD_FILES_LIMIT_BYTES,
  tooManyFileBytes,
} from './volume-file.ts';
import type { VolumeFile, VolumeDependencies } from './volume-file.ts';

const TOKEN_SECONDS = 3_600;
const CERTIFICATE_PARTS = {
  credentialBundlePath: ['key', 'chain'],
  keyPath: ['key'],
  certificateChainPath: ['chain'],
} as const;

/** Errors: not-found, invalid. */
export function projectedFiles(
  pod: Stored<'Pod'>,
  { sources: projections = [], defaultMode = FILE_MODE }: ProjectedVolumeSource,
  sources: VolumeDependencies,
): Result<readonly VolumeFile[]> {
  const files = new Map<string, VolumeFile>();
  let bytes = 0;
  for (const part of projections) {
    const found = filesOf(pod, part, defaultMode, sources);
    if (!found.ok) return found;
    bytes += bytesOfFiles(found.value);
    if (bytes > POD_FILES_LIMIT_BYTES) return failed(tooManyFileBytes());
    for (const file of found.value) files.set(file.path, file);
  }
  return ok([...files.values()]);
}

function filesOf(
  pod: Stored<'Pod'>,
  part: ProjectedSource,
  defaultMode: number,
  sources: VolumeDependencies,
): Result<readonly VolumeFile[]> {
  const {
    configMap,
    secret,
    downwardAPI,
    serviceAccountToken,
    clusterTrustBundle,
    podCertificate,
  } = part;
  if (configMap !== undefined) return configMapFiles(pod, { ...configMap, defaultMode }, sources);
  if (secret !== undefined) return secretFiles(pod, { ...secret, defaultMode }, sources);
  if (downwardAPI !== undefined)
    return downwardFiles(pod, { ...downwardAPI, defaultMode }, sources);
  if (serviceAccountToken !== undefined) return tokenFile(pod, serviceAccountToken, defaultMode);
  if (clusterTrustBundle !== undefined)
    return trustBundleFiles(clusterTrustBundle, defaultMode, sources);
  return podCertificate === undefined ? ok([]) : certificateFiles(pod, podCertificate, defaultMode);
}

function tokenFile(
  pod: Stored<'Pod'>,
  { path, audience = '', expirationSeconds = TOKEN_SECONDS }: ServiceAccountTokenProjection,
  defaultMode: number,
): Result<readonly VolumeFile[]> {
  const filePath = fileInVolume(path);
  if (!filePath.ok) return filePath;
  const content = { audience, seconds: expirationSeconds };
  return ok([{ path: filePath.value, content, ...privateAccess(pod, defaultMode) }]);
}

function certificateFiles(
  pod: Stored<'Pod'>,
  source: PodCertificateProjection,
  defaultMode: number,
): Result<readonly VolumeFile[]> {
  const request = certificateRequestName(pod, source);
  const files: VolumeFile[] = [];
  for (const field of CERTIFICATE_PATHS.filter((one) => (source[one] ?? '') !== '')) {
    const filePath = fileInVolume(source[field]!);
    if (!filePath.ok) return filePath;
    const content = { request, source, parts: CERTIFICATE_PARTS[field] };
    files.push({ path: filePath.value, content, ...privateAccess(pod, defaultMode) });
  }
  return ok(files);
}

/** Readable only by the users that act as the pod, if these are known. */
function privateAccess(pod: Stored<'Pod'>, defaultMode: number): Pick<VolumeFile, 'mode' | 'user'> {
  const user = onlyUser(pod);
  if (user !== undefined) return { mode: 0o600, user };
  return { mode: pod.spec?.securityContext?.fsGroup === undefined ? defaultMode : 0o600 };
}

/** The user of all containers, if the manifest sets one. */
function onlyUser({ spec }: Stored<'Pod'>): number | undefined {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  const users = containers.map(
    ({ securityContext }) => securityContext?.runAsUser ?? spec?.securityContext?.runAsUser,
  );
  return new Set(users).size === 1 ? users[0] : undefined;
}

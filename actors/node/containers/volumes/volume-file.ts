// The type of one generated file in a volume, and where in the volume it may lie. Pure.

import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { PodCertificateProjection } from '../../../kinds/certificates/certificate-kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { AttachedVolumes } from './attached-volumes.ts';

/** A token that is signed when the file is written, and renewed before it expires. */
export interface TokenSpec {
  readonly audience: string;
  readonly seconds: number;
}

/** A key and its certificate, which a signer issues and renews. */
export interface CertificateSpec {
  /** The name of the certificate's PodCertificateRequest. */
  readonly request: string;
  readonly source: PodCertificateProjection;
  /** Whether the file holds the key, the certificate chain, or both. */
  readonly parts: readonly ('key' | 'chain')[];
}

export interface VolumeFile {
  /** The path inside the volume, such as `tls/key.pem`. */
  readonly path: string;
  readonly content: Uint8Array | TokenSpec | CertificateSpec;
  readonly mode: number;
  /** The only user who may read the file; if absent, the mode decides. */
  readonly user?: number;
  readonly group?: number;
}

/** The objects from which volumes are planned. */
export interface VolumeDependencies {
  readonly objects: Pick<ObjectView, 'get' | 'list'>;
  readonly nodeName: string;
  /** Absent where volumes are only directories of this machine. */
  readonly attached?: Pick<AttachedVolumes, 'planFor'>;
}

/** The limit on the total size of ConfigMaps, Secrets and downward API files in the volumes of one pod. */
export const POD_FILES_LIMIT_BYTES = 128 * 2 ** 20;
/** The minimum disk space that a file takes. */
const BLOCK_BYTES = 1_024;

export const bytesOfFiles = (files: readonly VolumeFile[]): number =>
  files.reduce(
    (sum, { content }) => sum + Math.max(BLOCK_BYTES, 'length' in content ? content.length : 0),
    0,
  );

export const tooManyFileBytes = (): SkeinError =>
  new SkeinError(
    'invalid',
    `the files of the pod's volumes exceed ${POD_FILES_LIMIT_BYTES / 2 ** 20} MiB: put them into an image or a claim`,
  );

/** The default mode. */
export const FILE_MODE = 0o644;

/** Returns the path if it stays inside the volume and avoids the names reserved for atomic updates. Errors: invalid. */
export function fileInVolume(path: string): Result<string> {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  const isOutside = path.startsWith('/') || parts.length === 0 || parts.includes('..');
  if (!isOutside && !parts[0]!.startsWith('..')) return ok(parts.join('/'));
  const message = `"${path}" is not a valid path for a file in a volume: it must be relative, without "..", and not begin with ".."`;
  return failed(new SkeinError('invalid', message));
}

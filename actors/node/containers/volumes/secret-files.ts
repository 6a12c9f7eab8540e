// The files of a Secret volume. Pure.

import { failed, type Result } from '../../../../runtime/index.ts';
import { closed, isClosed } from '../../../objects/store/sealing/closed-secret.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { keyedFiles, type KeyedSource } from './keyed-files.ts';
import type { VolumeFile, VolumeDependencies } from './volume-file.ts';

/** Errors: not-found, invalid, unavailable (this peer cannot decrypt Secrets yet). */
export function secretFiles(
  pod: Stored<'Pod'>,
  source: KeyedSource,
  { objects }: VolumeDependencies,
): Result<readonly VolumeFile[]> {
  const found = objects.get('Secret', pod.metadata.namespace, source.name ?? '');
  if (found !== undefined && isClosed(found)) return failed(closed());
  const values = Object.entries(found?.data ?? {}).map(
    ([key, text]) => [key, Buffer.from(text, 'base64')] as const,
  );
  return keyedFiles(source, found && new Map(values), 'secret');
}

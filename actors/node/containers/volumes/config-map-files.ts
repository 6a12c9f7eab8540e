// The files of a ConfigMap volume. Pure.

import type { Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { keyedFiles, type KeyedSource } from './keyed-files.ts';
import type { VolumeFile, VolumeDependencies } from './volume-file.ts';

/** Errors: not-found, invalid. */
export function configMapFiles(
  pod: Stored<'Pod'>,
  source: KeyedSource,
  { objects }: VolumeDependencies,
): Result<readonly VolumeFile[]> {
  const found = objects.get('ConfigMap', pod.metadata.namespace, source.name ?? '');
  const values = found && [
    ...Object.entries(found.data ?? {}).map(([key, text]) => [key, Buffer.from(text)] as const),
    ...Object.entries(found.binaryData ?? {}).map(
      ([key, text]) => [key, Buffer.from(text, 'base64')] as const,
    ),
  ];
  return keyedFiles(source, values && new Map(values), 'configmap');
}

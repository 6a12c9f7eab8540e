// Turns keys and values into files, for ConfigMap and Secret volumes. Pure.

import type { KeyToPath } from 'kubernetes-types/core/v1.d.ts';
import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import { FILE_MODE, fileInVolume, type VolumeFile } from './volume-file.ts';

/** Which keys of a ConfigMap or Secret a volume projects, and to which paths and modes. */
export interface KeyedSource {
  readonly name?: string;
  /** The selected keys with their paths. If absent, all keys are projected under their own names. */
  readonly items?: readonly KeyToPath[];
  readonly defaultMode?: number;
  readonly optional?: boolean;
}

/**
 * `values` is undefined when the object does not exist. The volume is then empty if it is optional; otherwise the pod
 * waits. `what` is the kind's name in Kubernetes' messages. Errors: not-found, invalid.
 */
export function keyedFiles(
  { name = '', items, defaultMode = FILE_MODE, optional }: KeyedSource,
  values: ReadonlyMap<string, Uint8Array> | undefined,
  what: 'configmap' | 'secret',
): Result<readonly VolumeFile[]> {
  if (values === undefined) {
    return optional === true ? ok([]) : notFound(`${what} "${name}" not found`);
  }
  if (items === undefined || items.length === 0) {
    return ok([...values].map(([path, content]) => ({ path, content, mode: defaultMode })));
  }
  const files: VolumeFile[] = [];
  for (const { key, path, mode = defaultMode } of items) {
    const content = values.get(key);
    if (content === undefined) {
      if (optional === true) continue;
      return notFound(`${what} "${name}" references non-existent key: ${key}`);
    }
    const filePath = fileInVolume(path);
    if (!filePath.ok) return filePath;
    files.push({ path: filePath.value, content, mode });
  }
  return ok(files);
}

const notFound = (message: string): Result<never> => failedWith('not-found', message);

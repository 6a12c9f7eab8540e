// The files of a downward API volume. Pure.

import type { DownwardAPIVolumeFile } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { fileField } from '../manifest/pod-fields.ts';
import { resourceField } from '../manifest/resource-fields.ts';
import {
  FILE_MODE,
  fileInVolume,
  type VolumeFile,
  type VolumeDependencies,
} from './volume-file.ts';

/** Errors: invalid. */
export function downwardFiles(
  pod: Stored<'Pod'>,
  source: { readonly items?: readonly DownwardAPIVolumeFile[]; readonly defaultMode?: number },
  sources: VolumeDependencies,
): Result<readonly VolumeFile[]> {
  const files: VolumeFile[] = [];
  for (const item of source.items ?? []) {
    const path = fileInVolume(item.path);
    if (!path.ok) return path;
    const text = textOf(pod, item, sources);
    if (!text.ok) return text;
    const mode = item.mode ?? source.defaultMode ?? FILE_MODE;
    files.push({ path: path.value, content: Buffer.from(text.value), mode });
  }
  return ok(files);
}

function textOf(
  pod: Stored<'Pod'>,
  { path, fieldRef, resourceFieldRef }: DownwardAPIVolumeFile,
  { objects, nodeName }: VolumeDependencies,
): Result<string> {
  if (fieldRef !== undefined) return fileField(pod, fieldRef.fieldPath);
  if (resourceFieldRef !== undefined) {
    const allocatable = objects.get('Node', '', nodeName)?.status?.allocatable ?? {};
    return resourceField(pod, resourceFieldRef, undefined, allocatable);
  }
  const message = `the file "${path}" has neither fieldRef nor resourceFieldRef`;
  return failed(new SkeinError('invalid', message));
}

// The mounts of a container's image volumes, with their subPaths. Pure.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { ok } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ImageMount } from '../driver/container-config.ts';
import type { PodContext } from './container-environment.ts';
import { volumeImagesOf } from './container-images.ts';
import type { VolumeImages } from './container-images.ts';
import { subPathsOf } from './mount-sub-path.ts';

/** Errors: those of a subPath. */
export function imageMountsOf(
  pod: Stored<'Pod'>,
  container: Container,
  held: VolumeImages,
  context: PodContext,
): Result<readonly ImageMount[]> {
  const mounts: ImageMount[] = [];
  const subPathOf = subPathsOf(pod, container, context);
  for (const { image: imageName, volume } of volumeImagesOf(pod, container)) {
    for (const mount of container.volumeMounts!.filter(({ name }) => name === volume)) {
      const subPath = subPathOf(mount);
      if (!subPath.ok) return subPath;
      const image = held.get(mount.name)!.id;
      mounts.push({ image, imageName, subPath: subPath.value, containerPath: mount.mountPath });
    }
  }
  return ok(mounts);
}

// The images that a container needs before it can start: those of its volumes, and its own. Pure.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { ok } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { imageSourceOf } from '../../../kinds/pod/pod-images.ts';
import { pullPolicyOf } from '../../../kinds/values/image-reference.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import type { ImageMount } from '../driver/container-config.ts';
import type { PodPlace } from './container-environment.ts';
import { subPathOf } from './mount-sub-path.ts';

export interface WantedImage {
  /** As the manifest says it. */
  readonly image: string;
  readonly policy: string;
  /** Absent for the container's own image. */
  readonly volume?: string;
}

/** The images that are here for a container's volumes, by the names of these. */
export type VolumeImages = ReadonlyMap<string, HeldImage>;

const wanted = (image = '', policy: string = pullPolicyOf(image)): WantedImage => ({
  image,
  policy,
});

/** Those of the volumes that the container mounts. */
export const volumeImagesOf = (
  { spec }: Stored<'Pod'>,
  container: Container | undefined,
): readonly WantedImage[] =>
  (spec?.volumes ?? []).flatMap((volume) => {
    const source = imageSourceOf(volume);
    const isMounted = container?.volumeMounts?.some(({ name }) => name === volume.name) === true;
    if (source === undefined || !isMounted) return [];
    return [{ ...wanted(source.reference, source.pullPolicy), volume: volume.name }];
  });

/** The one to look for next. Its own is the last, because only that may change meanwhile. */
export const nextImageOf = (
  pod: Stored<'Pod'>,
  container: Container | undefined,
  held: VolumeImages,
): WantedImage =>
  volumeImagesOf(pod, container).find(({ volume }) => !held.has(volume!)) ??
  wanted(container?.image, container?.imagePullPolicy);

/** Errors: those of a subPath. */
export function imageMountsOf(
  pod: Stored<'Pod'>,
  container: Container,
  held: VolumeImages,
  place: PodPlace,
): Result<readonly ImageMount[]> {
  const mounts: ImageMount[] = [];
  for (const { image: imageName, volume } of volumeImagesOf(pod, container)) {
    for (const mount of container.volumeMounts!.filter(({ name }) => name === volume)) {
      const subPath = subPathOf(pod, container, mount, place);
      if (!subPath.ok) return subPath;
      const image = held.get(mount.name)!.id;
      mounts.push({ image, imageName, subPath: subPath.value, containerPath: mount.mountPath });
    }
  }
  return ok(mounts);
}

// The images that a container needs before it can start: those of its volumes, and its own. Pure.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { imageSourceOf } from '../../../kinds/pod/pod-images.ts';
import { pullPolicyOf } from '../../../kinds/values/image-reference.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';

export interface WantedImage {
  /** As written in the manifest. */
  readonly image: string;
  readonly policy: string;
  /** Absent for the container's own image. */
  readonly volume?: string;
}

/** The pulled images of a container's volumes, by volume name. */
export type VolumeImages = ReadonlyMap<string, HeldImage>;

const wanted = (image = '', policy: string = pullPolicyOf(image)): WantedImage => ({
  image,
  policy,
});

/** The images of the volumes that the container mounts. */
export function volumeImagesOf(
  { spec }: Stored<'Pod'>,
  container: Container | undefined,
): readonly WantedImage[] {
  const mounted = new Set(container?.volumeMounts?.map(({ name }) => name));
  return (spec?.volumes ?? []).flatMap((volume) => {
    const source = imageSourceOf(volume);
    if (source === undefined || !mounted.has(volume.name)) return [];
    return [{ ...wanted(source.reference, source.pullPolicy), volume: volume.name }];
  });
}

/** The next image to check or pull. The container's own image is last, because only that image can change meanwhile. */
export const nextImageOf = (
  pod: Stored<'Pod'>,
  container: Container | undefined,
  held: VolumeImages,
): WantedImage =>
  volumeImagesOf(pod, container).find(({ volume }) => !held.has(volume!)) ??
  wanted(container?.image, container?.imagePullPolicy);

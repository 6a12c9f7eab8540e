// The images of a pod, as its manifest names them: of containers and of volumes. Pure.

import type { Pod, Volume } from 'kubernetes-types/core/v1.d.ts';

export interface ImageVolumeSource {
  reference?: string;
  pullPolicy?: string;
}

/** The published Kubernetes type declarations do not have the `image` volume source yet. */
export const imageSourceOf = (volume: Volume): ImageVolumeSource | undefined =>
  (volume as { readonly image?: ImageVolumeSource }).image;

export const podImages = ({ spec }: Readonly<Pod>): readonly string[] => [
  ...[
    ...(spec?.initContainers ?? []),
    ...(spec?.containers ?? []),
    ...(spec?.ephemeralContainers ?? []),
  ].map(({ image }) => image ?? ''),
  ...(spec?.volumes ?? []).flatMap((volume) => imageSourceOf(volume)?.reference ?? []),
];

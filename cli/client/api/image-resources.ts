// The API resources for images.

import { skeinCollection, type SendJson, type ListOf } from './collection.ts';
import type {
  ImageHandoverStatus,
  ImageListing,
  ImageSettingsObject,
  LoadedImageObject,
  PodImageStatus,
} from '../../../actors/index.ts';

export interface LoadedImageList extends ListOf<LoadedImageObject> {
  /** Only in the list of a namespace. */
  readonly architectures?: readonly string[];
}

export const imageResources = (send: SendJson) => ({
  images: skeinCollection<ImageListing['items'][number], never, ImageListing>(
    send,
    'Image',
    'images',
  ),
  imageSettings: skeinCollection<ImageSettingsObject>(send, 'ImageSettings', 'imagesettings'),
  imageHandovers: skeinCollection<
    { readonly status: ImageHandoverStatus },
    { readonly spec: object }
  >(send, 'ImageHandover', 'imagehandovers'),
  podImages: (namespace: string) =>
    skeinCollection<{ readonly status: PodImageStatus }>(send, 'PodImage', 'podimages', namespace),
  loadedImages: skeinCollection<LoadedImageObject, { readonly spec: object }, LoadedImageList>(
    send,
    'LoadedImage',
    'loadedimages',
  ),
  namespaceImages: (namespace: string) =>
    skeinCollection<LoadedImageObject, { readonly spec: object }, LoadedImageList>(
      send,
      'NamespaceImage',
      'namespaceimages',
      namespace,
    ),
});

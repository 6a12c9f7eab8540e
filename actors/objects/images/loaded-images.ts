// Images that users loaded from a file, and the blobs they consist of. The zone retains them until a user removes them.

import { z } from 'zod';
import { defineRecords, type StoreView } from '../../../consensus/index.ts';
import { fullImageName, parseImageReference } from '../../kinds/values/image-reference.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { isDigest } from './engine-content.ts';

export const LOADED_PREFIX = '/skein/images/loaded/';
/** The API resource through which users load images. */
export const LOADED_IMAGES = 'loadedimages';
export const LOADED_IMAGES_LIMIT = 1_024;
/** The maximum number of blobs per image: enough for several platforms of an image with many layers. */
export const BLOBS_LIMIT = 1_024;

const digest = z.string().refine(isDigest);
export const loadedImageSchema = z.object({
  digest,
  blobs: z
    .array(z.object({ digest, sizeBytes: z.number().int().nonnegative() }))
    .min(1)
    .max(BLOBS_LIMIT),
});

export interface LoadedImage extends Readonly<z.infer<typeof loadedImageSchema>> {
  /** The fully qualified name, with its registry. */
  readonly name: string;
}

export const loadedImageRecords = defineRecords<Omit<LoadedImage, 'name'>>(
  LOADED_PREFIX,
  loadedImageSchema,
);

export const loadedKey = (image: string): string => `${LOADED_PREFIX}${fullImageName(image)}`;

export const loadedImages = (records: Pick<StoreView, 'range'>): readonly LoadedImage[] =>
  [...loadedImageRecords.list(records)].map(([name, image]) => ({ ...image, name }));

/** Finds a loaded image by name, or by digest under any tag. */
export function loadedImage(
  records: Pick<StoreView, 'get' | 'range'>,
  image: string,
): LoadedImage | undefined {
  const asked = parseImageReference(image);
  if (asked === undefined) return undefined;
  if (asked.digest === undefined && records.get(loadedKey(image)) === undefined) return undefined;
  return imageAmong(loadedImages(records), image);
}

export function imageAmong(images: readonly LoadedImage[], image: string): LoadedImage | undefined {
  const asked = parseImageReference(image);
  const name = fullImageName(image);
  return images.find((one) => {
    const { registry, repository } = parseImageReference(one.name)!;
    const isThere = registry === asked?.registry && repository === asked.repository;
    return one.name === name || (isThere && one.digest === asked.digest);
  });
}

/** Only authorised users may load and remove images. */
export const loadedImagesRule: RecordRule = {
  prefix: LOADED_PREFIX,
  refuse: ({ value }, { behalf }) => {
    const isUsers = behalf?.type === 'user' && behalf.action.resource === LOADED_IMAGES;
    const verb = value === undefined ? 'delete' : 'create';
    if (!isUsers || behalf.action.verb !== verb) {
      return 'images can be loaded only through their resource';
    }
    if (value === undefined) return undefined;
    return loadedImageRecords.parse(value) === undefined
      ? 'the value is not a valid image record'
      : undefined;
  },
};

// Images that users loaded from a file, and the blobs they consist of. The zone retains them until a user removes them.

import { z } from 'zod';
import { defineRecords, type StoreView } from '../../../consensus/index.ts';
import { fullImageName, parseImageReference } from '../../kinds/values/image-reference.ts';
import { namespaceOfImage } from '../../kinds/values/namespace-image.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { isDigest } from './engine-content.ts';
import type { ObjectView } from '../objects.ts';
import { uidOfNamespace } from '../namespace-uid.ts';
import type { Migration } from '../upgrade/migration.ts';
import { storedObjects } from '../upgrade/stored-objects.ts';

export const LOADED_PREFIX = '/skein/images/loaded/';
/** The API resource through which users load images. */
export const LOADED_IMAGES = 'loadedimages';
/** The API resource through which users load the images of one namespace. */
export const NAMESPACE_IMAGES = 'namespaceimages';
export const LOADED_IMAGES_LIMIT = 1_024;
/** So that one namespace cannot use up the zone's limit. */
export const NAMESPACE_IMAGES_LIMIT = 128;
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

const recordSchema = loadedImageSchema.extend({
  /** It was loaded through its namespace, and the pods of other namespaces may not use it. */
  isPrivate: z.literal(true).exactOptional(),
  /** The namespace of a private image. Absent if that did not exist yet. */
  namespaceUid: z.string().exactOptional(),
});

export interface LoadedImage extends Readonly<z.infer<typeof recordSchema>> {
  /** The fully qualified name, with its registry. */
  readonly name: string;
}

export const loadedImageRecords = defineRecords<Omit<LoadedImage, 'name'>>(
  LOADED_PREFIX,
  recordSchema,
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

/** Only authorised users may load and remove images, and through a namespace only the images of that namespace. */
export const loadedImagesRule: RecordRule = {
  prefix: LOADED_PREFIX,
  refuse: ({ key, value }, { behalf }) => {
    const action = behalf?.type === 'user' ? behalf.action : undefined;
    const isOfNamespace = action?.resource === NAMESPACE_IMAGES;
    const verb = value === undefined ? 'delete' : 'create';
    if (action?.verb !== verb || (!isOfNamespace && action.resource !== LOADED_IMAGES)) {
      return 'images can be loaded only through their resource';
    }
    if (isOfNamespace && namespaceOfImage(key.slice(LOADED_PREFIX.length)) !== action.namespace) {
      return `the image does not belong to namespace ${action.namespace}`;
    }
    if (value === undefined) return undefined;
    const record = loadedImageRecords.parse(value);
    return record === undefined || (record.isPrivate === true) !== isOfNamespace
      ? 'the value is not a valid image record'
      : undefined;
  },
};

type Namespaces = Pick<ObjectView, 'get'>;

/** The fields of an image that is loaded through its namespace. */
export function privateTo(
  view: Namespaces,
  image: string,
): Pick<LoadedImage, 'isPrivate' | 'namespaceUid'> {
  const namespaceUid = uidOfNamespace(view, namespaceOfImage(image) ?? '');
  return { isPrivate: true, ...(namespaceUid !== '' && { namespaceUid }) };
}

/** Whether the image belonged to a namespace that was deleted. A later one of that name does not get it. */
export const isOrphaned = (view: Namespaces, { name, namespaceUid }: LoadedImage): boolean =>
  namespaceUid !== undefined && namespaceUid !== uidOfNamespace(view, namespaceOfImage(name) ?? '');

export const imageOwnersMigration: Migration = {
  name: 'image-owners',
  description: 'The private images of a namespace do not pass to a later namespace of its name.',
  plan: (view) => {
    const uids = new Map(
      storedObjects(view, 'Namespace').map(({ metadata }) => [metadata.name, metadata.uid]),
    );
    return loadedImages(view)
      .filter(({ isPrivate, namespaceUid }) => isPrivate && namespaceUid === undefined)
      .map(({ name, ...image }) => {
        const namespaceUid = uids.get(namespaceOfImage(name) ?? '') ?? 'deleted';
        return loadedImageRecords.at(name).put({ ...image, namespaceUid });
      });
  },
};

// The loaded images of one namespace, as an API resource.
//
// Blobs are stored once for the zone, by digest. A namespace sees only those of its own images and those of which it has
// sent every byte, so a digest alone reveals neither the content of a blob nor whether the zone has it.

import { failed, SkeinError, type Clock } from '../../../runtime/index.ts';
import type { ExtraColumn, ExtraResource } from '../../api/extra-resources.ts';
import { fullImageName } from '../../kinds/values/image-reference.ts';
import { imagePrefixOf, namespaceOfImage } from '../../kinds/values/namespace-image.ts';
import type { SharedImages } from '../../node/images/open-images.ts';
import {
  loadedImages,
  NAMESPACE_IMAGES,
  NAMESPACE_IMAGES_LIMIT,
  type LoadedImage,
  isOrphaned,
  privateTo,
} from '../../objects/images/loaded-images.ts';
import { labelProblems } from '../../values/name-rules.ts';
import { refuse, reply } from '../extra-replies.ts';
import { imageListOf, loadImage, unloadImage } from './image-requests.ts';
import type { ImageScope, LoadedImagesDependencies, ScopedBlobs } from './image-requests.ts';

const kind = 'NamespaceImage';

function blobsIn(
  { loadedBlobs, fetchBlob }: SharedImages,
  namespace: string,
  images: readonly LoadedImage[],
): ScopedBlobs {
  const own = new Map(images.flatMap(({ blobs }) => blobs.map((blob) => [blob.digest, blob])));
  const sent = loadedBlobs.sentBy(namespace);
  return {
    uploads: {
      ...sent,
      size: (digest) => (own.has(digest) ? loadedBlobs : sent).size(digest),
      open: (digest, offset) => (own.has(digest) ? loadedBlobs : sent).open(digest, offset),
    },
    fetchBlob: async ({ digest }) => {
      const blob = own.get(digest);
      if (blob !== undefined) return fetchBlob(blob);
      return failed(new SkeinError('not-found', `namespace ${namespace} has no blob ${digest}`));
    },
  };
}

/** With '', the images of all namespaces. */
function scopeOf({ store, objects }: LoadedImagesDependencies, namespace: string): ImageScope {
  const images = (): readonly LoadedImage[] =>
    loadedImages(store.view).filter((image) =>
      namespace === ''
        ? namespaceOfImage(image.name) !== undefined
        : image.name.startsWith(imagePrefixOf(namespace)) && !isOrphaned(objects.view, image),
    );
  return {
    kind,
    privacyOf: (image) => privateTo(objects.view, image),
    images,
    blobs: (peer) => blobsIn(peer, namespace, images()),
    metadata: ({ name }) => ({ namespace: namespaceOfImage(name) }),
    refuseName: (image) => {
      if (namespaceOfImage(image) !== namespace) {
        return `${JSON.stringify(image)} is not an image of namespace ${namespace}: use a name such as ${imagePrefixOf(namespace)}app:1`;
      }
      const others = images().filter(({ name }) => name !== fullImageName(image));
      return others.length < NAMESPACE_IMAGES_LIMIT
        ? undefined
        : `namespace ${namespace} already has ${NAMESPACE_IMAGES_LIMIT} images: remove some first with skein images unload`;
    },
  };
}

/** The users of a namespace may not list nodes, and must know what to build for. */
const architecturesOf = ({ objects }: LoadedImagesDependencies): readonly string[] => [
  ...new Set(
    objects.view
      .list('Node')
      .flatMap(({ metadata }) => metadata.labels?.['kubernetes.io/arch'] ?? []),
  ),
];

const column = (name: string, part: string, field: string): ExtraColumn => ({
  name,
  type: 'string',
  cell: (object) => (object[part] as Readonly<Record<string, string>>)[field]!,
});

export const namespaceImagesResource = (
  deps: LoadedImagesDependencies,
  clock: Clock,
): ExtraResource => ({
  plural: NAMESPACE_IMAGES,
  singular: 'namespaceimage',
  kind,
  namespaced: true,
  description:
    'The loaded images named `skein.invalid/NAMESPACE/…`. Requests are those of `loadedimages`, but reach only ' +
    "the namespace's own images and blobs, and pods of other namespaces cannot use an image that was loaded here. " +
    "A list also has the `architectures` of the zone's nodes.",
  verbs: ['list', 'create', 'delete'],
  isOfPeer: true,
  columns: [column('Name', 'metadata', 'name'), column('Image', 'spec', 'image')],
  handler: (request) => {
    const { verb, namespace } = request;
    const scope = scopeOf(deps, namespace);
    if (verb === 'list')
      return reply({ ...imageListOf(scope), architectures: architecturesOf(deps) });
    if (verb === 'delete') return unloadImage(deps, scope, request);
    // The name becomes part of file names.
    if (labelProblems(namespace).length > 0) {
      return refuse(
        'invalid',
        `${JSON.stringify(namespace)} is not a namespace: name one in the path`,
      );
    }
    return loadImage(deps, scope, request, clock);
  },
});

// The loaded images of the whole zone, as an API resource.

import type { Clock } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { LOADED_IMAGES, loadedImages } from '../../objects/images/loaded-images.ts';
import { reply } from '../extra-replies.ts';
import { imageListOf, loadImage, unloadImage } from './image-requests.ts';
import type { ImageScope, LoadedImagesDependencies } from './image-requests.ts';

const kind = 'LoadedImage';

export function loadedImagesResource(deps: LoadedImagesDependencies, clock: Clock): ExtraResource {
  const scope: ImageScope = {
    kind,
    images: () => loadedImages(deps.store.view),
    blobs: ({ loadedBlobs, fetchBlob }) => ({ uploads: loadedBlobs, fetchBlob }),
  };
  return {
    plural: LOADED_IMAGES,
    singular: 'loadedimage',
    kind,
    description:
      'Images that were loaded from a file. A create uploads a chunk of a blob (`spec.piece`), or ' +
      'gives an uploaded manifest its name (`spec.image` and `spec.digest`). With ' +
      '`spec.replicate`, it replicates an image and returns the machines that store it. See ' +
      '`skein images load`.',
    verbs: ['list', 'create', 'delete'],
    isOfPeer: true,
    handler: (request) => {
      if (request.verb === 'create') return loadImage(deps, scope, request, clock);
      if (request.verb === 'delete') return unloadImage(deps, scope, request);
      return reply(imageListOf(scope));
    },
  };
}

// Images that users load from a file, as an API resource: first the blobs in chunks, then the image's name.

import { z } from 'zod';
import { hasLevelFeature, type Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { ok, withTimeout, type Clock } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import { parseImageReference } from '../../kinds/values/image-reference.ts';
import { blobsOf, receiveChunk } from '../../node/images/image-loading.ts';
import { readBody } from '../../node/images/manifest.ts';
import type { SharedImages } from '../../node/images/open-images.ts';
import { isDigest } from '../../objects/images/engine-content.ts';
import {
  BLOBS_LIMIT,
  LOADED_IMAGES,
  LOADED_IMAGES_LIMIT,
  loadedImage,
  loadedImages,
  loadedKey,
  type LoadedImage,
} from '../../objects/images/loaded-images.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { NodeParts } from '../peer-parts.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';

const kind = 'LoadedImage';
/** Well within a client's timeout. The transfer goes on, and the client asks again. */
const FETCH_TIMEOUT_MS = 2_000;
const UNZIPPED_LIMIT_BYTES = 4 << 20;

const digest = z.string().refine(isDigest, 'must be a digest: sha256:…');
const piece = z.strictObject({
  digest,
  sizeBytes: z.number().int().nonnegative(),
  offset: z.number().int().nonnegative(),
  data: z.base64(),
  encoding: z.literal('gzip').optional(),
  /** Asks the peer to copy the blob from a machine that has it. */
  fetch: z.boolean().optional(),
});
const namedImage = z.strictObject({ image: z.string(), digest });
const loadRequest = z.union([
  z.strictObject({ piece }),
  z.strictObject({ replicate: namedImage }),
  namedImage,
]);

export interface LoadedImagesDependencies {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly mesh: Pick<Mesh, 'members'>;
  /** Undefined at a witness. */
  readonly work: Pick<NodeParts, 'images'> | undefined;
}

/** Names in the API have neither slashes nor colons: `app-1-5b1f09c2`. */
const nameOf = (image: string): string => {
  const [last = ''] = image.split('/').slice(-1);
  return `${last.toLowerCase().replace(/[^a-z0-9.]+/g, '-')}-${hash64(image).slice(0, 8)}`;
};

const replyStatus = (status: object) => reply({ kind, apiVersion, metadata: {}, status });

/** Undefined if the data is not gzip, or too large. */
function gunzip(zipped: Buffer<ArrayBuffer>): Promise<Buffer | undefined> {
  const bytes = new Blob([zipped]).stream().pipeThrough(new DecompressionStream('gzip'));
  return readBody(bytes, 'a chunk', UNZIPPED_LIMIT_BYTES).catch(() => undefined);
}

async function receivePiece(
  { loadedBlobs, fetchBlob }: SharedImages,
  { data, encoding, fetch, ...position }: z.infer<typeof piece>,
  clock: Clock,
): ReturnType<ExtraResource['handler']> {
  // If no machine has the blob, the fetch fails, and the client sends the bytes.
  if (
    fetch === true &&
    (await withTimeout(clock, FETCH_TIMEOUT_MS, fetchBlob(position))) === undefined
  ) {
    return replyStatus({ hereBytes: await loadedBlobs.begun(position.digest), isFetching: true });
  }
  const sent = Buffer.from(data, 'base64');
  const bytes = encoding === 'gzip' ? await gunzip(sent) : sent;
  if (bytes === undefined) {
    return refuse('invalid', `data must be the gzip of at most ${UNZIPPED_LIMIT_BYTES} bytes`);
  }
  const taken = await receiveChunk(loadedBlobs, { ...position, bytes });
  return taken.ok ? replyStatus({ hereBytes: taken.value }) : taken;
}

export function loadedImagesResource(
  { store, mesh, work }: LoadedImagesDependencies,
  clock: Clock,
): ExtraResource {
  const { view } = store;
  const objectOf = ({ name, digest: root, blobs }: LoadedImage): object => ({
    kind,
    apiVersion,
    metadata: { name: nameOf(name) },
    spec: { image: name, digest: root },
    status: { sizeBytes: blobs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) },
  });
  /** A peer that stores no images refers the client to one that does. */
  const redirect = () => {
    const other = mesh
      .members()
      .find(({ status, facts }) => status === 'alive' && facts.drivers?.includes('cri') === true);
    const api = other?.facts.api;
    if (api !== undefined) return Promise.resolve(ok({ redirectTo: api }));
    return refuse(
      'invalid',
      'no machine of this cluster has containerd, so images cannot be loaded',
    );
  };

  const load = async ({ body, behalf }: ExtraRequest) => {
    if (!hasLevelFeature(view, 'images')) {
      const sentence =
        'some peers may still run an earlier release, which does not support loaded images: finish the upgrade first, see skein upgrade';
      return refuse('invalid', sentence);
    }
    const asked = loadRequest.safeParse(body['spec']);
    if (!asked.success) {
      return refuse('invalid', 'spec must have either piece, replicate, or image and digest');
    }
    const images = work?.images;
    if (images === undefined) return redirect();
    if ('piece' in asked.data) return receivePiece(images, asked.data.piece, clock);
    if ('replicate' in asked.data) {
      const { image, digest: root } = asked.data.replicate;
      const found = loadedImage(view, image);
      return replyStatus(await images.replicate(found?.digest === root ? found : undefined));
    }
    const { image, digest: root } = asked.data;
    const reference = parseImageReference(image);
    if (reference === undefined || reference.digest !== undefined) {
      return refuse(
        'invalid',
        `${JSON.stringify(image)} is not an image name with a tag, such as app:1`,
      );
    }
    const blobs = await blobsOf(images.loadedBlobs, root);
    if (!blobs.ok) return blobs;
    if (blobs.value.length > BLOBS_LIMIT) {
      return refuse('invalid', `${image} has more than ${BLOBS_LIMIT} blobs: load one platform`);
    }
    const key = loadedKey(image);
    if (view.get(key) === undefined && loadedImages(view).length >= LOADED_IMAGES_LIMIT) {
      const sentence = `${LOADED_IMAGES_LIMIT} images are already loaded: remove some first with skein images unload`;
      return refuse('invalid', sentence);
    }
    const value = { digest: root, blobs: blobs.value };
    const written = await store.transact(
      { compare: [], success: [{ type: 'put', key, value: JSON.stringify(value) }] },
      inNameOf(behalf),
    );
    if (!written.ok) return written;
    return reply(objectOf(loadedImages(view).find((one) => loadedKey(one.name) === key)!));
  };

  const unload = async ({ name, behalf }: ExtraRequest) => {
    const found = loadedImages(view).find((one) => nameOf(one.name) === name);
    if (found === undefined) return refuse('not-found', `no image ${name} was loaded`);
    const written = await store.transact(
      { compare: [], success: [{ type: 'delete', key: loadedKey(found.name) }] },
      inNameOf(behalf),
    );
    return written.ok ? reply(objectOf(found)) : written;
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
      if (request.verb === 'create') return load(request);
      if (request.verb === 'delete') return unload(request);
      const items = loadedImages(view).map(objectOf);
      return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items });
    },
  };
}

// Serves the requests for loaded images, of the zone or of a namespace: first the blobs in chunks, then the image's name.

import { z } from 'zod';
import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { ok, withTimeout, type Clock } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import { fullImageName, parseImageReference } from '../../kinds/values/image-reference.ts';
import type { FetchBlob } from '../../node/images/blob-fetcher.ts';
import { blobsOf, receiveChunk } from '../../node/images/image-loading.ts';
import type { BlobUploads } from '../../node/images/loaded-blobs.ts';
import { readBody } from '../../node/images/manifest.ts';
import type { SharedImages } from '../../node/images/open-images.ts';
import { isDigest } from '../../objects/images/engine-content.ts';
import {
  BLOBS_LIMIT,
  LOADED_IMAGES_LIMIT,
  loadedImage,
  loadedImages,
  loadedKey,
  type LoadedImage,
  isOrphaned,
} from '../../objects/images/loaded-images.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { NodeParts } from '../peer-parts.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';
import type { ReplicaStatus } from '../../node/images/image-replicas.ts';
import type { ObjectView } from '../../objects/objects.ts';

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
  readonly objects: { readonly view: Pick<ObjectView, 'get' | 'list'> };
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly mesh: Pick<Mesh, 'members'>;
  /** Undefined at a witness. */
  readonly work: Pick<NodeParts, 'images'> | undefined;
}

export interface ScopedBlobs {
  readonly uploads: BlobUploads;
  readonly fetchBlob: FetchBlob;
}

/** The images and blobs that a request may see and change. */
export interface ImageScope {
  readonly kind: string;
  /** Present if new images are for the pods of their namespace only. */
  readonly privacyOf?: (image: string) => Pick<LoadedImage, 'isPrivate' | 'namespaceUid'>;
  readonly images: () => readonly LoadedImage[];
  readonly blobs: (peer: SharedImages) => ScopedBlobs;
  /** Why no image can be loaded under this name. */
  readonly refuseName?: (image: string) => string | undefined;
  readonly metadata?: (image: LoadedImage) => object;
}

type Reply = ReturnType<ExtraResource['handler']>;

/** Names in the API have neither slashes nor colons: `app-1-5b1f09c2`. */
const nameOf = (image: string): string => {
  const [last = ''] = image.split('/').slice(-1);
  return `${last.toLowerCase().replace(/[^a-z0-9.]+/g, '-')}-${hash64(image).slice(0, 8)}`;
};

export interface BlobStatus {
  readonly hereBytes: number;
  /** The peer is still copying the blob from another machine. */
  readonly isFetching?: boolean;
}

const replyStatus = ({ kind }: ImageScope, status: BlobStatus | ReplicaStatus): Reply =>
  reply({ kind, apiVersion, metadata: {}, status });

/** Undefined if the data is not gzip, or too large. */
function gunzip(zipped: Buffer<ArrayBuffer>): Promise<Buffer | undefined> {
  const bytes = new Blob([zipped]).stream().pipeThrough(new DecompressionStream('gzip'));
  return readBody(bytes, 'a chunk', UNZIPPED_LIMIT_BYTES).catch(() => undefined);
}

async function receivePiece(
  scope: ImageScope,
  { uploads, fetchBlob }: ScopedBlobs,
  { data, encoding, fetch, ...position }: z.infer<typeof piece>,
  clock: Clock,
): Reply {
  // If no machine has the blob, the fetch fails, and the client sends the bytes.
  if (
    fetch === true &&
    (await withTimeout(clock, FETCH_TIMEOUT_MS, fetchBlob(position))) === undefined
  ) {
    return replyStatus(scope, {
      hereBytes: await uploads.begun(position.digest),
      isFetching: true,
    });
  }
  const sent = Buffer.from(data, 'base64');
  const bytes = encoding === 'gzip' ? await gunzip(sent) : sent;
  if (bytes === undefined) {
    return refuse('invalid', `data must be the gzip of at most ${UNZIPPED_LIMIT_BYTES} bytes`);
  }
  const taken = await receiveChunk(uploads, { ...position, bytes });
  return taken.ok ? replyStatus(scope, { hereBytes: taken.value }) : taken;
}

const objectOf = ({ kind, metadata }: ImageScope, image: LoadedImage) => ({
  kind,
  apiVersion,
  metadata: { name: nameOf(image.name), ...metadata?.(image) },
  spec: { image: image.name, digest: image.digest },
  status: { sizeBytes: image.blobs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) },
});

export type LoadedImageObject = BuiltBy<typeof objectOf>;

/** A peer that stores no images refers the client to one that does. */
function redirect({ mesh }: LoadedImagesDependencies): Reply {
  const other = mesh
    .members()
    .find(({ status, facts }) => status === 'alive' && facts.drivers?.includes('cri') === true);
  const api = other?.facts.api;
  if (api !== undefined) return Promise.resolve(ok({ redirectTo: api }));
  return refuse('invalid', 'no machine of this cluster has containerd, so images cannot be loaded');
}

/** Gives an uploaded manifest its name. */
async function nameImage(
  { store }: LoadedImagesDependencies,
  scope: ImageScope,
  uploads: BlobUploads,
  { image, digest: root }: z.infer<typeof namedImage>,
  { behalf }: ExtraRequest,
): Reply {
  const privacy = scope.privacyOf?.(image);
  const reference = parseImageReference(image);
  if (reference === undefined || reference.digest !== undefined) {
    const sentence = `${JSON.stringify(image)} is not an image name with a tag, such as app:1`;
    return refuse('invalid', sentence);
  }
  // An engine would get a missing manifest by its digest, from whichever namespace has it.
  const blobs = await blobsOf(uploads, root, { needsAllPlatforms: privacy !== undefined });
  if (!blobs.ok) return blobs;
  if (blobs.value.length > BLOBS_LIMIT) {
    return refuse('invalid', `${image} has more than ${BLOBS_LIMIT} blobs: load one platform`);
  }
  const key = loadedKey(image);
  if (store.view.get(key) === undefined && loadedImages(store.view).length >= LOADED_IMAGES_LIMIT) {
    const sentence = `${LOADED_IMAGES_LIMIT} images are already loaded: remove some first with skein images unload`;
    return refuse('invalid', sentence);
  }
  const value = { digest: root, blobs: blobs.value, ...privacy };
  const written = await store.transact(
    { compare: [], success: [{ type: 'put', key, value: JSON.stringify(value) }] },
    inNameOf(behalf),
  );
  return written.ok ? reply(objectOf(scope, { ...value, name: fullImageName(image) })) : written;
}

export async function loadImage(
  deps: LoadedImagesDependencies,
  scope: ImageScope,
  request: ExtraRequest,
  clock: Clock,
): Reply {
  const { view } = deps.store;
  const { data: asked } = loadRequest.safeParse(request.body['spec']);
  if (asked === undefined) {
    return refuse('invalid', 'spec must have either piece, replicate, or image and digest');
  }
  const images = deps.work?.images;
  if (images === undefined) return redirect(deps);
  const blobs = scope.blobs(images);
  if ('piece' in asked) return receivePiece(scope, blobs, asked.piece, clock);
  const named = 'replicate' in asked ? asked.replicate : asked;
  const refusal = scope.refuseName?.(named.image);
  if (refusal !== undefined) return refuse('invalid', refusal);
  if (!('replicate' in asked)) return nameImage(deps, scope, blobs.uploads, named, request);
  const found = loadedImage(view, named.image);
  const isLoaded = found?.digest === named.digest && !isOrphaned(deps.objects.view, found);
  return replyStatus(scope, await images.replicate(isLoaded ? found : undefined));
}

export async function unloadImage(
  { store }: LoadedImagesDependencies,
  scope: ImageScope,
  { name, behalf }: ExtraRequest,
): Reply {
  const found = scope.images().find((one) => nameOf(one.name) === name);
  if (found === undefined) return refuse('not-found', `no image ${name} was loaded`);
  const written = await store.transact(
    { compare: [], success: [{ type: 'delete', key: loadedKey(found.name) }] },
    inNameOf(behalf),
  );
  return written.ok ? reply(objectOf(scope, found)) : written;
}

export const imageListOf = (scope: ImageScope): object => ({
  kind: `${scope.kind}List`,
  apiVersion,
  metadata: {},
  items: scope.images().map((image) => objectOf(scope, image)),
});

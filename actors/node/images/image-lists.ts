// The protocol by which peers list each other's images.

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import type { Mesh } from '../../../mesh/index.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { EngineContent } from '../../objects/images/engine-content.ts';
import type { HeldImage, ImageStore } from '../../objects/images/image-store.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import type { LoadedBlobs } from './loaded-blobs.ts';
import { missingBlobs } from './missing-blobs.ts';

export const LIST_PROTOCOL = '/skein/image-list/1';
const LIST_LIMIT_BYTES = 4 << 20;

const list = z.object({
  usedBytes: z.number().nonnegative(),
  images: z.array(
    z.object({
      id: z.string(),
      names: z.array(z.string()),
      sizeBytes: z.number().nonnegative(),
      /** Set if other peers cannot get the image from this one. */
      isLocalOnly: z.boolean().optional(),
    }),
  ),
  /** The names of the loaded images that this peer stores completely. */
  loaded: z.array(z.string()).default([]),
});
export type ImageList = Readonly<z.infer<typeof list>>;

export async function listImages(
  images: ImageStore,
  loadedBlobs: Pick<LoadedBlobs, 'size' | 'open'>,
  all: readonly LoadedImage[],
): Promise<Result<ImageList>> {
  const [held, used] = await Promise.all([images.list(), images.usage()]);
  if (!held.ok) return held;
  const loaded: string[] = [];
  for (const { name, blobs } of all) {
    const sizes = await Promise.all(blobs.map(({ digest }) => loadedBlobs.size(digest)));
    if (!sizes.includes(undefined)) loaded.push(name);
  }
  const open: EngineContent['open'] = async (digest, offset) => {
    const here = await images.content?.open(digest, offset);
    return here?.ok === true ? here : loadedBlobs.open(digest, offset);
  };
  const served = new Set<string>();
  for (const image of held.value) if (await canServe(image, open)) served.add(image.id);
  return ok({
    usedBytes: used.ok ? used.value.usedBytes : 0,
    images: held.value.map(({ id, tags, digests, sizeBytes }) => ({
      id,
      names: tags.length > 0 ? [...tags] : [...digests],
      sizeBytes,
      ...(!served.has(id) && { isLocalOnly: true }),
    })),
    loaded,
  });
}

/** Other peers ask for an image by a digest, and need all of its blobs. */
export async function canServe(
  { digests }: HeldImage,
  open: EngineContent['open'],
): Promise<boolean> {
  for (const digest of new Set(digests.map((name) => name.slice(name.indexOf('@') + 1)))) {
    const missing = await missingBlobs({ open }, digest);
    if (!missing.ok || missing.value.length > 0) return false;
  }
  return digests.length > 0;
}

export function serveImageList(stream: Duplex, list: Result<ImageList>): void {
  stream.resume();
  if (list.ok) stream.end(JSON.stringify(list.value));
  else stream.destroy(list.error);
}

const replicaRequest = z.object({
  /** The digest of a loaded image. */
  replicate: z.string(),
  /** Asks the peer to store the image whatever its rank. Releases up to 0.4 ignore it. */
  isHandover: z.boolean().optional(),
});
export type ReplicaRequest = Readonly<z.infer<typeof replicaRequest>>;

/** Undefined for a request of the whole list. */
export const requestedReplica = (header: unknown): ReplicaRequest | undefined =>
  replicaRequest.safeParse(header).data;

/** With a request, the other peer reports only on the loaded image with that digest (`image-replicas.ts`). */
export async function requestImageList(
  mesh: Pick<Mesh, 'openStream'>,
  peer: string,
  request?: ReplicaRequest,
): Promise<Result<ImageList>> {
  const opened = await mesh.openStream(peer, LIST_PROTOCOL, request ?? {});
  if (!opened.ok) return opened;
  const stream = opened.value;
  stream.end();
  try {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > LIST_LIMIT_BYTES)
        throw new SkeinError('too-large', 'its image list is too large');
      chunks.push(chunk);
    }
    return ok(list.parse(JSON.parse(Buffer.concat(chunks).toString())));
  } catch (error) {
    return failed(asSkeinError(error));
  }
}

// Uploads an image to the cluster as a loaded image, and lists and removes loaded images.
//
//   does the zone store it already? --> the blobs that no peer has, in chunks --> its name --> wait for two replicas

import { createReadStream } from 'node:fs';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { namespaceOfImage, type BlobStatus, type ReplicaStatus } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { CommandFailure } from '../shell/failure.ts';
import { throwIfInterrupted, type ArchivedBlob, type ArchivedImage } from './image-archive.ts';
import { imagesOfNamespace, withImageResource, type ImageResource } from './image-resource.ts';
import { waitFor } from '../client/waiting.ts';

/** In base64, a chunk is still within the API's limit for a body. */
const CHUNK_BYTES = 2 << 20;
const REPLICATION_TIMEOUT_MS = 120_000;
const REPLICATION_RETRY_MS = 100;
const BAD_REQUEST = 400;

interface UploadedBlob extends Omit<ArchivedBlob, 'content'> {
  /** A function yields the whole blob. */
  readonly content: ArchivedBlob['content'] | (() => AsyncIterable<Uint8Array>);
}

type UploadedImage = Pick<ArchivedImage, 'digest'> & { readonly blobs: readonly UploadedBlob[] };

async function* chunksFrom(
  content: UploadedBlob['content'],
  start: number,
): AsyncGenerator<Buffer> {
  if (typeof content === 'string')
    return yield* createReadStream(content, { start, highWaterMark: CHUNK_BYTES });
  if (typeof content !== 'function') return yield content.subarray(start);
  let skippedBytes = 0;
  let waiting = Buffer.alloc(0);
  for await (const chunk of content()) {
    const skipped = Math.min(chunk.length, start - skippedBytes);
    skippedBytes += skipped;
    waiting = Buffer.concat([waiting, chunk.subarray(skipped)]);
    for (; waiting.length >= CHUNK_BYTES; waiting = waiting.subarray(CHUNK_BYTES))
      yield waiting.subarray(0, CHUNK_BYTES);
  }
  if (waiting.length > 0) yield waiting;
}

/** Undefined from a peer of release 0.2, which knows neither this request, nor `fetch`, nor compressed chunks. */
const requestReplicas = (
  images: ImageResource,
  image: string,
  digest: string,
): Promise<ReplicaStatus | undefined> =>
  images.create<ReplicaStatus>({ replicate: { image, digest } }).catch((error: unknown) => {
    const isRefused = error instanceof CommandFailure && error.status?.code === BAD_REQUEST;
    if (isRefused && images.kind === 'LoadedImage') return undefined;
    throw error;
  });

/** Builders export layers uncompressed, so that only the layers that are sent need compressing. */
async function encode(bytes: Buffer, mayCompress: boolean): Promise<object> {
  const zipped = mayCompress ? await promisify(gzip)(bytes, { level: 1 }) : bytes;
  return zipped.length < bytes.length
    ? { data: zipped.toString('base64'), encoding: 'gzip' }
    : { data: bytes.toString('base64') };
}

/** Resumes where an earlier attempt ended. Returns whether any bytes were sent. */
async function sendBlob(
  images: ImageResource,
  { digest, sizeBytes, content }: UploadedBlob,
  isCurrentPeer: boolean,
  interrupted: AbortSignal,
): Promise<boolean> {
  const put = (offset: number, fields: object): Promise<BlobStatus> => {
    throwIfInterrupted(interrupted);
    return images.create({ piece: { digest, sizeBytes, offset, ...fields } });
  };
  const query = { data: '', ...(isCurrentPeer && { fetch: true }) };
  let status = await put(0, query);
  while (status.isFetching === true) status = await put(0, query);
  const start = status.hereBytes;
  if (start >= sizeBytes) return false;
  for await (const bytes of chunksFrom(content, start)) {
    status = await put(status.hereBytes, await encode(bytes, isCurrentPeer));
  }
  return true;
}

/** Returns a warning if the image has too few replicas in the end. */
async function awaitReplicas(
  client: Client,
  request: () => Promise<ReplicaStatus | undefined>,
  name: string,
  interrupted: AbortSignal,
): Promise<string | undefined> {
  const status = await waitFor(client, interrupted, request, {
    until: (found) =>
      found === undefined ||
      found.holders.length >= Math.min(found.desiredReplicas, found.availableMachines),
    intervalMs: REPLICATION_RETRY_MS,
    timeoutMs: REPLICATION_TIMEOUT_MS,
  });
  if (status === undefined) {
    return `the peer runs an earlier release, and cannot confirm that a second machine stores ${name}: check with skein images`;
  }
  const { holders, desiredReplicas, availableMachines } = status;
  if (holders.length >= desiredReplicas) return undefined;
  const stored = `${name} is stored only on ${holders[0] ?? 'the machine that received it'}`;
  return holders.length >= availableMachines
    ? `${stored}, because no other machine with containerd is up`
    : `${stored} after ${REPLICATION_TIMEOUT_MS / 1_000} s: keep that machine up until skein images lists a second one`;
}

interface Upload {
  /** The digests of the blobs of which bytes were sent. */
  readonly sent: readonly string[];
  readonly warning?: string;
}

async function uploadTo(
  client: Client,
  images: ImageResource,
  { digest, blobs }: UploadedImage,
  name: string,
  interrupted: AbortSignal,
): Promise<Upload> {
  const request = (): Promise<ReplicaStatus | undefined> => requestReplicas(images, name, digest);
  const before = await request();
  const sent: string[] = [];
  // The name alone proves nothing: a zone that was restored from a backup has the name and no blobs.
  if (before === undefined || before.holders.length === 0) {
    for (const blob of blobs) {
      if (await sendBlob(images, blob, before !== undefined, interrupted)) sent.push(blob.digest);
    }
    await images.create({ image: name, digest });
  }
  const warning = await awaitReplicas(client, request, name, interrupted);
  return { sent, ...(warning !== undefined && { warning }) };
}

export const uploadImage = (
  client: Client,
  image: UploadedImage,
  name: string,
  interrupted: AbortSignal,
): Promise<Upload> =>
  withImageResource(client, namespaceOfImage(name), (images) =>
    uploadTo(client, images, image, name, interrupted),
  );

/** Through its namespace, so that the pods of others cannot use it. */
export const uploadPrivateImage: typeof uploadImage = (client, image, name, interrupted) =>
  uploadTo(client, imagesOfNamespace(client, namespaceOfImage(name)!), image, name, interrupted);

/**
 * The names are fully qualified: `docker.io/library/app:1`. A user who may not list the zone's images gets those of
 * `namespace`.
 */
export async function listLoadedImages(
  client: Client,
  namespace: string = client.peer().namespace,
): Promise<readonly { readonly image: string; readonly digest: string }[]> {
  const { items } = await withImageResource(client, namespace, (images) => images.list());
  return items.map(({ spec }) => spec);
}

/** `name` may leave out the default registry and tag. */
export const findLoadedImage = <Loaded extends { readonly image: string }>(
  images: readonly Loaded[],
  name: string,
): Loaded | undefined =>
  images.find(({ image }) =>
    [name, `docker.io/${name}`, `docker.io/library/${name}`].some(
      (one) => one === image || `${one}:latest` === image,
    ),
  );

/** Does nothing if the image is not loaded. */
export const unloadImage = (client: Client, image: string): Promise<void> =>
  withImageResource(client, namespaceOfImage(image), async (images) => {
    const { items } = await images.list();
    const loaded = items.map(({ metadata, spec }) => ({ ...spec, name: metadata.name }));
    const found = findLoadedImage(loaded, image);
    if (found !== undefined) await images.remove(found.name);
  });

// Uploads an image to the cluster as a loaded image, and lists and removes loaded images.
//
//   does the zone store it already? --> the blobs that no peer has, in chunks --> its name --> wait for two replicas

import { createReadStream } from 'node:fs';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { namespaceOfImage, type BlobStatus, type ReplicaStatus } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { throwIfInterrupted, type ArchivedBlob, type BlobDescriptor } from './image-archive.ts';
import { imagesOfNamespace, withImageResource, type ImageResource } from './image-resource.ts';
import { waitFor } from '../client/waiting.ts';
import { mapConcurrently } from '../../runtime/index.ts';
import type { Screen } from '../output/live-lines.ts';
import { startProgressBar } from '../output/progress-bar.ts';

/** In base64, a chunk is still within the API's limit for a body. */
const CHUNK_BYTES = 2 << 20;
const REPLICATION_TIMEOUT_MS = 120_000;
const REPLICATION_RETRY_MS = 100;
const QUERIES_LIMIT = 8;
const TRANSFERS_LIMIT = 4;

interface UploadedBlob extends BlobDescriptor {
  /** A function yields the whole blob. */
  readonly content: ArchivedBlob['content'] | (() => AsyncIterable<Uint8Array>);
}

interface UploadedImage {
  readonly digest: string;
  readonly blobs: readonly UploadedBlob[];
  /** Further blobs of the image, which the cluster is expected to have. */
  readonly omitted?: readonly BlobDescriptor[];
}

interface Progress {
  readonly screen: Screen;
  readonly label: string;
}

interface Transfer {
  readonly images: ImageResource;
  readonly interrupted: AbortSignal;
}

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

/** Builders export layers uncompressed, so that only the layers that are sent need compressing. */
async function encode(bytes: Buffer): Promise<object> {
  const zipped = await promisify(gzip)(bytes, { level: 1 });
  return zipped.length < bytes.length
    ? { data: zipped.toString('base64'), encoding: 'gzip' }
    : { data: bytes.toString('base64') };
}

function sendPiece(
  { images, interrupted }: Transfer,
  { digest, sizeBytes }: BlobDescriptor,
  fields: object,
): Promise<BlobStatus> {
  throwIfInterrupted(interrupted);
  return images.create({ piece: { digest, sizeBytes, ...fields } });
}

/** How much of the blob the peer has, from an earlier attempt or from other peers. */
async function storedBytes(transfer: Transfer, blob: BlobDescriptor): Promise<number> {
  const query = { offset: 0, data: '', fetch: true };
  let status = await sendPiece(transfer, blob, query);
  while (status.isFetching === true) status = await sendPiece(transfer, blob, query);
  return status.hereBytes;
}

/** Returns the digests of the blobs of which bytes were sent. Sends nothing if the cluster lacks an omitted blob. */
async function sendBlobs(
  transfer: Transfer,
  { blobs, omitted = [] }: UploadedImage,
  progress: Progress | undefined,
): Promise<readonly string[] | undefined> {
  const all = [...blobs, ...omitted];
  const starts = await mapConcurrently(all, QUERIES_LIMIT, (blob) => storedBytes(transfer, blob));
  if (omitted.some(({ sizeBytes }, index) => starts[blobs.length + index]! < sizeBytes))
    return undefined;
  const due = blobs
    .map((blob, index) => ({ ...blob, start: starts[index]! }))
    // An archive may list a blob twice.
    .filter(({ digest }, index) => blobs.findIndex((one) => one.digest === digest) === index)
    .filter(({ start, sizeBytes }) => start < sizeBytes);
  const totalBytes = due.reduce((sum, { start, sizeBytes }) => sum + sizeBytes - start, 0);
  const bar = progress && startProgressBar(progress.screen, progress.label, totalBytes);
  const failures: unknown[] = [];
  const send = async (blob: (typeof due)[number]): Promise<void> => {
    let offset = blob.start;
    const sendChunk = async (encoded: object, sizeBytes: number): Promise<void> => {
      offset = (await sendPiece(transfer, blob, { offset, ...encoded })).hereBytes;
      bar?.advance(sizeBytes);
    };
    let sending = Promise.resolve();
    try {
      // The next chunk is read and compressed while the one before is on its way.
      for await (const bytes of chunksFrom(blob.content, blob.start)) {
        const encoded = await encode(bytes);
        await sending;
        if (failures.length > 0) return;
        sending = sendChunk(encoded, bytes.length).catch(
          (error: unknown) => void failures.push(error),
        );
      }
    } finally {
      await sending;
    }
  };
  // All transfers end before the caller removes their files.
  await mapConcurrently(due, TRANSFERS_LIMIT, (blob) =>
    send(blob).catch((error: unknown) => void failures.push(error)),
  );
  bar?.end();
  if (failures.length > 0) throw failures[0];
  return due.map(({ digest }) => digest);
}

/** Returns a warning if the image has too few replicas in the end. */
async function awaitReplicas(
  client: Client,
  request: () => Promise<ReplicaStatus>,
  name: string,
  interrupted: AbortSignal,
  initial?: ReplicaStatus,
): Promise<string | undefined> {
  const status = await waitFor(client, interrupted, request, {
    until: (found) =>
      found.holders.length >= Math.min(found.desiredReplicas, found.availableMachines),
    initial,
    intervalMs: REPLICATION_RETRY_MS,
    timeoutMs: REPLICATION_TIMEOUT_MS,
  });
  const { holders, desiredReplicas, availableMachines } = status;
  if (holders.length >= desiredReplicas) return undefined;
  const stored = `${name} is stored only on ${holders[0] ?? 'the machine that received it'}`;
  return holders.length >= availableMachines
    ? `${stored}, because no other machine with containerd is up`
    : `${stored} after ${REPLICATION_TIMEOUT_MS / 1_000} s: keep that machine up until skein images lists a second one`;
}

export interface Upload {
  /** The digests of the blobs of which bytes were sent. */
  readonly sent: readonly string[];
  readonly warning?: string;
  /** The image was not loaded, because the cluster lacks an omitted blob. */
  readonly isIncomplete?: true;
}

async function uploadTo(
  client: Client,
  images: ImageResource,
  image: UploadedImage,
  name: string,
  interrupted: AbortSignal,
  progress?: Progress,
): Promise<Upload> {
  const { digest } = image;
  const request = (): Promise<ReplicaStatus> =>
    images.create<ReplicaStatus>({ replicate: { image: name, digest } });
  const before = await request();
  // The name alone proves nothing: a zone that was restored from a backup has the name and no blobs.
  const isStored = before.holders.length > 0;
  const transfer = { images, interrupted };
  const sent = isStored ? [] : await sendBlobs(transfer, image, progress);
  if (sent === undefined) return { sent: [], isIncomplete: true };
  if (!isStored) await images.create({ image: name, digest });
  const warning = await awaitReplicas(
    client,
    request,
    name,
    interrupted,
    isStored ? before : undefined,
  );
  return { sent, ...(warning !== undefined && { warning }) };
}

export const uploadImage = (
  client: Client,
  image: UploadedImage,
  name: string,
  interrupted: AbortSignal,
  progress?: Progress,
): Promise<Upload> =>
  withImageResource(client, namespaceOfImage(name), (images) =>
    uploadTo(client, images, image, name, interrupted, progress),
  );

/** Through its namespace, so that the pods of others cannot use it. */
export const uploadPrivateImage: typeof uploadImage = (client, image, name, ...rest) =>
  uploadTo(client, imagesOfNamespace(client, namespaceOfImage(name)!), image, name, ...rest);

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

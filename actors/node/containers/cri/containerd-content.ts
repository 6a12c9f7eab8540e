// Access to containerd's content store and image names.

import { setTimeout as delay } from 'node:timers/promises';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Download, EngineContent } from '../../../objects/images/engine-content.ts';
import type { ContainerdClient, NamedImage } from './containerd-client.ts';
import type { CriClient } from './cri-client.ts';

/** The label by which containerd's CRI plugin recognises its images. */
const LABELS = { 'io.cri-containerd.image': 'managed' };
/** containerd's name for an ingest (a partial download) begins with the kind of blob. */
const INGEST_PREFIXES = ['layer', 'config', 'manifest', 'index'];
/** The CRI plugin learns of new names with a short delay. */
const CRI_SYNC_TIMEOUT_MS = 5_000;
const POLL_INTERVAL_MS = 10;
const STALE_NAME = /failed to get image from containerd .*: not found/;
const STALE_RETRY_MS = 100;

/** Creates an image, or points its name to another manifest. */
export async function nameImage(
  containerd: ContainerdClient,
  name: string,
  target: NamedImage['target'],
): Promise<Result<unknown>> {
  const image = { name, labels: LABELS, target };
  const made = await containerd.call('createImage', { image });
  if (made.ok || made.error.code !== 'already-exists') return made;
  return containerd.call('updateImage', { image, updateMask: { paths: ['target'] } });
}

/** Waits until the CRI plugin finds an image by this name whose repository digests satisfy `isWanted`. */
export async function untilKnownToCri(
  cri: Pick<CriClient, 'call'>,
  name: string,
  isWanted: (digests: readonly string[]) => boolean,
): Promise<Result<void>> {
  for (const untilMs = performance.now() + CRI_SYNC_TIMEOUT_MS; performance.now() < untilMs;) {
    const found = await cri.call('ImageStatus', { image: { image: name } });
    const digests = found.ok ? found.value.image?.repoDigests : undefined;
    if (digests !== undefined && isWanted(digests)) return ok(undefined);
    await delay(POLL_INTERVAL_MS);
  }
  const why = `the container engine has stored ${name}, but does not find it through CRI`;
  return failed(new SkeinError('unavailable', why));
}

/**
 * Repeats a call while the CRI plugin looks for an image under a deleted name. The plugin uses the first of an image's
 * names, whichever one the call gave, so any pod can be affected when a pull deletes its temporary name.
 */
export async function retryOnStaleImageName<T>(call: () => Promise<Result<T>>): Promise<Result<T>> {
  const untilMs = performance.now() + CRI_SYNC_TIMEOUT_MS;
  for (;;) {
    const result = await call();
    const isStale = !result.ok && STALE_NAME.test(result.error.message);
    if (!isStale || performance.now() >= untilMs) return result;
    await delay(STALE_RETRY_MS);
  }
}

export function createContainerdContent(
  containerd: ContainerdClient,
  cri: Pick<CriClient, 'call'>,
): EngineContent {
  return {
    open: async (digest, offset) => {
      const response = await containerd.call('info', { digest });
      if (!response.ok) return response;
      const { info } = response.value as { readonly info: { readonly size: number } };
      const isLeft = offset < info.size;
      return ok({
        sizeBytes: info.size,
        bytes: isLeft ? containerd.read(digest, offset) : nothing(),
      });
    },
    add: async (digest, manifest, open) => {
      const response = await containerd.call('info', { digest: manifest });
      if (!response.ok) return response;
      const { info } = response.value as { readonly info: { readonly labels: object } };
      // The garbage collector retains the blobs that a manifest's labels name.
      if (!Object.values(info.labels).includes(digest)) return ok(undefined);
      const blob = await open();
      const written = blob.ok
        ? await containerd.write({ ...blob.value, digest, labels: {} })
        : blob;
      return written.ok || written.error.code === 'already-exists' ? ok(undefined) : written;
    },
    rename: async (from, names) => {
      const found = await containerd.call('getImage', { name: from });
      if (!found.ok) return found;
      const { target } = (found.value as { readonly image: NamedImage }).image;
      for (const one of names) {
        const named = await nameImage(containerd, one, target);
        if (!named.ok) return named;
      }
      for (const one of names) {
        const known = await untilKnownToCri(cri, one, (digests) =>
          digests.some((digest) => digest.endsWith(target.digest)),
        );
        if (!known.ok) return known;
      }
      return containerd.call('deleteImage', { name: from, sync: false }).then(asDone);
    },
    downloads: async () => {
      const response = await containerd.call('ingests', {});
      return response.ok
        ? (response.value as { readonly statuses: readonly Download[] }).statuses
        : [];
    },
    forget: async (digest) => {
      for (const kind of INGEST_PREFIXES)
        await containerd.call('abort', { ref: `${kind}-${digest}` });
    },
  };
}

const asDone = (result: Result<unknown>): Result<void> => (result.ok ? ok(undefined) : result);

async function* nothing(): AsyncGenerator<Uint8Array> {}

// Saves the loaded images of workloads beside a backup, and loads them again from there.

import { createWriteStream } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import {
  BLOB_PREFIX,
  blobFileName,
  checkVolume,
  openVolume,
  parentsIn,
  sealVolume,
  volumeFolder,
  type BackedUpImage,
} from '../../actors/index.ts';
import { replaceFile } from '../../runtime/index.ts';
import type { OperationContext } from '../client/session.ts';
import { listLoadedImages, uploadImage, uploadPrivateImage } from '../images/image-upload.ts';
import { asFailure } from '../shell/failure.ts';
import { relatedClusters } from './backup-choice.ts';
import type { SaveOptions } from './claim-saving.ts';
import type { Backup } from './opened-backup.ts';
import { warningLine } from '../shell/warnings.ts';

const byName = (images: readonly BackedUpImage[]): readonly BackedUpImage[] => [
  ...new Map(images.map((image) => [image.name, image])).values(),
];

/** Reports each failure, and resolves with the names of the images that have failed. */
export async function saveImages(
  { client, terminal }: OperationContext,
  images: readonly BackedUpImage[],
  { backup, seal }: SaveOptions,
): Promise<readonly string[]> {
  const folder = volumeFolder(backup);
  const signal = terminal.interrupted;
  const { apiVersion, kind, path } = client.api.backups;
  const written = new Set<string>();
  const saveBlob = async (digest: string): Promise<void> => {
    const bytes = await client.stream(
      { method: 'POST', path: path(), body: { apiVersion, kind, spec: { blob: digest } } },
      signal,
    );
    await replaceFile(join(folder, blobFileName(digest)), async (draft) => {
      await pipeline(
        sealVolume(seal, { digest }, bytes),
        createWriteStream(draft, { mode: 0o600, flush: true }),
        { signal },
      );
      await checkVolume(draft, seal.passphrase);
    });
    written.add(blobFileName(digest));
  };
  const failed: string[] = [];
  for (const { name, blobs } of byName(images)) {
    try {
      for (const { digest } of blobs)
        if (!written.has(blobFileName(digest))) await saveBlob(digest);
      terminal.err(`Saved the image ${name}.\n`);
    } catch (error) {
      if (signal.aborted) throw error;
      failed.push(name);
      terminal.err(
        `Failed to save the image ${name}: ${asFailure(error).message}. If no machine has it, deploy or load it again.\n`,
      );
    }
  }
  // They are left from an earlier backup of the same name.
  for (const file of failed.length > 0 ? [] : await readdir(folder))
    if (file.startsWith(BLOB_PREFIX) && !written.has(file)) await rm(join(folder, file));
  return failed;
}

/** The chosen backup and those that it builds on come first, because others may have another passphrase. */
export function blobFileOf(
  { folder, chosen, backups }: Backup,
  digest: string,
): Backup['file'] | undefined {
  const name = blobFileName(digest);
  const near = [chosen.name, ...parentsIn(chosen.files)];
  const related = relatedClusters(backups, chosen.cluster);
  const holders = backups.filter(({ files }) => files.has(name));
  const holder =
    holders.findLast((one) => near.includes(one.name)) ??
    holders.findLast(({ cluster }) => related.has(cluster));
  return holder && folder.file(`${volumeFolder(holder.name)}/${name}`);
}

export const hasImage = (backup: Backup, { blobs }: BackedUpImage): boolean =>
  blobs.every(({ digest }) => blobFileOf(backup, digest) !== undefined);

/** The images of one namespace, or of all. */
export const imagesIn = ({ manifest }: Backup, namespace?: string): readonly BackedUpImage[] =>
  byName(
    (manifest.images ?? []).filter((image) => (namespace ?? image.namespace) === image.namespace),
  );

async function* readBlob(backup: Backup, digest: string): AsyncGenerator<Uint8Array> {
  const { state, close } = await openVolume(blobFileOf(backup, digest)!, backup.passphrase);
  try {
    yield* state;
  } finally {
    await close();
  }
}

/** Sends only what no machine has. Resolves with whether anything has changed. */
async function loadImage(
  { client, terminal }: OperationContext,
  backup: Backup,
  { name, digest, blobs, isPrivate }: BackedUpImage,
): Promise<boolean> {
  const readable = blobs.map((blob) => ({ ...blob, content: () => readBlob(backup, blob.digest) }));
  const upload = isPrivate === true ? uploadPrivateImage : uploadImage;
  return (
    (await upload(client, { digest, blobs: readable }, name, terminal.interrupted)).sent.length > 0
  );
}

/**
 * Reports each failure, which must not keep the data from being restored, and resolves with whether there was none.
 * A name that has another image by now keeps that, unless `overwrites`.
 */
export async function loadImages(
  context: OperationContext,
  backup: Backup,
  images: readonly BackedUpImage[],
  overwrites: boolean,
): Promise<boolean> {
  const { client, terminal } = context;
  const loaded = images.length === 0 ? [] : await listLoadedImages(client, images[0]!.namespace);
  let hasSucceeded = true;
  for (const image of images) {
    const { name, digest } = image;
    const present = loaded.find((one) => one.image === name);
    try {
      if (present !== undefined && present.digest !== digest && !overwrites)
        terminal.err(
          warningLine(
            'image-kept',
            `${name} is another image than in the backup by now, and was left unchanged. --overwrite replaces it.`,
          ),
        );
      else if (!hasImage(backup, image))
        terminal.err(
          `The backup does not have the image ${name}. If no machine has it either, deploy or load it again.\n`,
        );
      else if ((await loadImage(context, backup, image)) || present?.digest !== digest)
        terminal.out(`image ${name} restored\n`);
    } catch (error) {
      if (terminal.interrupted.aborted) throw error;
      hasSucceeded = false;
      terminal.err(`image ${name}: ${asFailure(error).message}\n`);
    }
  }
  return hasSucceeded;
}

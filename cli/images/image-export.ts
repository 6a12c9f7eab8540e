// Exports a built image from its builder's storage into files: all its layers, or only the new ones.

import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';

import {
  blobOf,
  unpackArchive,
  type ArchivedBlob,
  type BlobDescriptor,
  type SavedImage,
} from './image-archive.ts';
import { receiveBlobs } from './layer-receiver.ts';

/** Without the buildx plugin, Docker has BuildKit built in before release 23, and only its legacy builder since. */
export type BuildBackend = 'buildx' | 'docker-buildkit' | 'docker-legacy' | 'podman' | 'buildah';

export interface ExportedImage {
  /** Its content is in memory. */
  readonly config: ArchivedBlob;
  /** A layer without content was not exported. */
  readonly layers: readonly (ArchivedBlob | BlobDescriptor)[];
}

/** Runs the builder with these arguments. Throws if it fails. */
export type RunBuilder = (args: readonly string[]) => Promise<void>;

const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));

const fileBlob = (digest: string, content: string): ArchivedBlob => ({
  digest,
  sizeBytes: statSync(content).size,
  content,
});

const readConfig = (path: string): ArchivedBlob => blobOf(readFileSync(path));

/** For Podman and Buildah. Their `dir` transport keeps the configuration as it is, while `oci` drops HEALTHCHECK. */
export async function exportToDirectory(
  run: RunBuilder,
  backend: BuildBackend,
  name: string,
  directory: string,
): Promise<ExportedImage> {
  // Podman compresses for this transport only on request.
  const flags = backend === 'buildah' ? ['--disable-compression'] : [];
  await run(['push', '--quiet', ...flags, name, `dir:${directory}`]);
  const { config, layers } = readJson(join(directory, 'manifest.json')) as {
    config: { digest: string };
    layers: readonly { digest: string }[] | null;
  };
  const pathOf = (digest: string): string => join(directory, digest.replace('sha256:', ''));
  return {
    config: readConfig(pathOf(config.digest)),
    layers: (layers ?? []).map(({ digest }) => fileBlob(digest, pathOf(digest))),
  };
}

/** For Podman and Buildah. `imageId` is the digest of the configuration. Undefined if the push lacks a part of the image. */
export async function exportNewLayers(
  run: RunBuilder,
  { name, imageId }: { readonly name: string; readonly imageId: string },
  known: readonly BlobDescriptor[],
  directory: string,
): Promise<ExportedImage | undefined> {
  mkdirSync(directory);
  const flags = ['--quiet', '--tls-verify=false', '--format=v2s2'];
  const otherBlobs = known.filter(({ digest }) => digest !== imageId);
  const received = await receiveBlobs(directory, otherBlobs, (repository) =>
    run(['push', ...flags, name, `docker://${repository}`]),
  );
  const configFile = received.find(({ digest }) => digest === imageId)?.content;
  if (typeof configFile !== 'string') return undefined;
  const { rootfs } = readJson(configFile) as { rootfs: { diff_ids: readonly string[] | null } };
  const layers = (rootfs.diff_ids ?? []).map((id) =>
    [...received, ...known].find(({ digest }) => digest === id),
  );
  return layers.every((layer) => layer !== undefined)
    ? { config: readConfig(configFile), layers }
    : undefined;
}

/** For Docker and a remote Podman. Only `manifest.json` is read: it is in the archives of all releases, and has no attestations. */
export async function exportBySave(
  run: RunBuilder,
  name: string,
  directory: string,
  interrupted: AbortSignal,
): Promise<ExportedImage> {
  const archive = `${directory}.tar`;
  await run(['save', `--output=${archive}`, name]);
  await unpackArchive(archive, directory, interrupted);
  rmSync(archive);
  const [saved] = readJson(join(directory, 'manifest.json')) as readonly [SavedImage];
  const configPath = join(directory, saved.Config);
  const { rootfs } = readJson(configPath) as { rootfs: { diff_ids: readonly string[] } };
  // Since Docker 25 a layer's file is named by its digest. Before, layers are uncompressed, so that is their diff ID.
  const layers = (saved.Layers ?? []).map((path, index) => {
    const digest = path.startsWith('blobs/') ? `sha256:${basename(path)}` : rootfs.diff_ids[index]!;
    return fileBlob(digest, join(directory, path));
  });
  return { config: readConfig(configPath), layers };
}

// Exports a built image from its builder's storage into files, without compressing or hashing its layers.

import { readFileSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';

import { blobOf, unpackArchive, type ArchivedBlob, type SavedImage } from './image-archive.ts';

/** Without the buildx plugin, Docker has BuildKit built in before release 23, and only its legacy builder since. */
export type BuildBackend = 'buildx' | 'docker-buildkit' | 'docker-legacy' | 'podman' | 'buildah';

export interface ExportedImage {
  /** Its content is in memory. */
  readonly config: ArchivedBlob;
  readonly layers: readonly ArchivedBlob[];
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

/** For Docker. Only `manifest.json` is read: it is in the archives of all releases, and has no attestations. */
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

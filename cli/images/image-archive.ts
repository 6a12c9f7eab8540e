// Unpacks and reads an archive of images: an OCI layout, or what `docker save` writes.
//
//   index.json     names and manifests, each a blob by its hash
//   manifest.json  names, configuration and layers; a manifest is made of these where there is no index with names

import { createHash } from 'node:crypto';
import { createReadStream, existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, join, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { extract } from 'tar-fs';
import { refused } from '../shell/failure.ts';

export interface BlobDescriptor {
  readonly digest: string;
  readonly sizeBytes: number;
}

export interface ArchivedBlob extends BlobDescriptor {
  /** The path of the blob's file, or the blob's bytes if this program generated it. */
  readonly content: string | Buffer;
}

export interface ArchivedImage {
  readonly names: readonly string[];
  /** The digest of the image's first manifest. */
  readonly digest: string;
  readonly blobs: readonly ArchivedBlob[];
}

interface Descriptor {
  readonly digest: string;
  readonly size: number;
  readonly mediaType?: string;
  readonly annotations?: Readonly<Record<string, string>>;
}
interface Manifest {
  readonly manifests?: readonly Descriptor[];
  readonly config?: Descriptor;
  readonly layers?: readonly Descriptor[];
}
/** An entry of `manifest.json`. */
export interface SavedImage {
  readonly Config: string;
  readonly RepoTags: readonly string[] | null;
  readonly Layers: readonly string[] | null;
}

const OCI = 'application/vnd.oci.image';
/** The annotation in which containerd, and Docker since release 25, write the full image name. */
const FULL_NAME = 'io.containerd.image.name';
const NAME = 'org.opencontainers.image.ref.name';
const MANIFEST = 'manifest.v1+json';
const GZIP = Buffer.of(0x1f, 0x8b);
const ZSTD = Buffer.of(0x28, 0xb5, 0x2f, 0xfd);
const READ_BYTES = 1 << 20;

function jsonOf(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch {
    throw refused(`${basename(path)} in the archive is damaged`);
  }
}

/** A link in an archive must not lead to other files of this machine. */
function fileIn(directory: string, name: string): string {
  const path = join(directory, name);
  if (!existsSync(path)) throw refused(`the archive lacks ${name}`);
  const real = realpathSync(path);
  if (real.startsWith(realpathSync(directory) + sep)) return real;
  throw refused(`${name} in the archive points outside the archive`);
}

/** All images of the archive. Throws a CommandFailure that says what is missing. */
export async function readArchive(directory: string): Promise<readonly ArchivedImage[]> {
  const [index, saved] = ['index.json', 'manifest.json'].map((name) => join(directory, name));
  const laidOut = existsSync(index!) ? readLayout(directory, jsonOf(index!) as Manifest) : [];
  const isNamed = laidOut.length > 0 && laidOut.every(({ names }) => names.length > 0);
  if (isNamed || (laidOut.length > 0 && !existsSync(saved!))) return laidOut;
  if (!existsSync(saved!)) {
    throw refused(
      'this is not an image archive: create one with docker save, skopeo copy or ctr images export',
    );
  }
  const images: ArchivedImage[] = [];
  for (const one of jsonOf(saved!) as readonly SavedImage[])
    images.push(await madeOf(directory, one));
  return images;
}

function readLayout(directory: string, { manifests = [] }: Manifest): readonly ArchivedImage[] {
  const images = new Map<string, ArchivedImage>();
  for (const { digest, annotations = {} } of manifests) {
    const name = annotations[FULL_NAME] ?? annotations[NAME];
    // Some programs write only the tag, which names no image.
    const names = name === undefined || !/[:/]/.test(name) ? [] : [name];
    const known = images.get(digest);
    const all = [...(known?.names ?? []), ...names];
    const blobs = known?.blobs ?? blobsBelow(directory, digest);
    images.set(digest, { names: all, digest, blobs });
  }
  return [...images.values()];
}

/** Only the blobs that are present: an archive usually has one platform of a multi-platform image. */
function blobsBelow(directory: string, digest: string): readonly ArchivedBlob[] {
  const name = join('blobs', digest.replace(':', '/'));
  if (!existsSync(join(directory, name))) return [];
  const content = fileIn(directory, name);
  const own = { digest, content, sizeBytes: statSync(content).size };
  const { manifests = [], config, layers = [] } = jsonOf(content) as Manifest;
  const blobs = [...(config === undefined ? [] : [config]), ...layers];
  return [
    own,
    ...manifests.flatMap((one) => blobsBelow(directory, one.digest)),
    ...blobs.map(({ digest: part, size }) => ({
      digest: part,
      sizeBytes: size,
      content: fileIn(directory, join('blobs', part.replace(':', '/'))),
    })),
  ];
}

/** The architectures for which the archive has the image's content. */
export function architecturesIn({ digest, blobs }: ArchivedImage): readonly string[] {
  const below = (wanted: string): readonly string[] => {
    const content = blobs.find((blob) => blob.digest === wanted)?.content;
    if (content === undefined) return [];
    const document = (
      typeof content === 'string' ? jsonOf(content) : JSON.parse(content.toString())
    ) as Manifest & { readonly architecture?: string };
    const { architecture, manifests = [], config } = document;
    // Attestations have the architecture `unknown`.
    if (architecture !== undefined)
      return ['', 'unknown'].includes(architecture) ? [] : [architecture];
    return [...manifests, ...(config ? [config] : [])].flatMap((part) => below(part.digest));
  };
  return [...new Set(below(digest))];
}

async function madeOf(directory: string, saved: SavedImage): Promise<ArchivedImage> {
  const config = await hashed(fileIn(directory, saved.Config));
  const layers: ArchivedBlob[] = [];
  for (const name of saved.Layers ?? []) layers.push(await hashed(fileIn(directory, name)));
  const manifest = await createManifest(config, layers);
  const blobs = [manifest, config, ...layers];
  return { names: saved.RepoTags ?? [], digest: manifest.digest, blobs };
}

const described = ({ digest, sizeBytes }: BlobDescriptor, mediaType: string): Descriptor => ({
  mediaType,
  digest,
  size: sizeBytes,
});

export function blobOf(content: Buffer): ArchivedBlob {
  const digest = `sha256:${createHash('sha256').update(content).digest('hex')}`;
  return { digest, sizeBytes: content.length, content };
}

const documentOf = (type: string, fields: object): ArchivedBlob =>
  blobOf(Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: `${OCI}.${type}`, ...fields })));

/** An OCI manifest. A layer is a file, or else taken to be uncompressed. */
export async function createManifest(
  config: ArchivedBlob,
  layers: readonly (BlobDescriptor & Partial<ArchivedBlob>)[],
): Promise<ArchivedBlob> {
  const layerType = async ({ content }: Partial<ArchivedBlob>): Promise<string> => {
    if (content === undefined) return `${OCI}.layer.v1.tar`;
    if (await startsWith(content as string, ZSTD)) return `${OCI}.layer.v1.tar+zstd`;
    return `${OCI}.layer.v1.tar${(await isGzipped(content as string)) ? '+gzip' : ''}`;
  };
  return documentOf(MANIFEST, {
    config: described(config, `${OCI}.config.v1+json`),
    layers: await Promise.all(layers.map(async (one) => described(one, await layerType(one)))),
  });
}

/** An OCI index. A platform is written as `linux/arm/v7`. */
export const createIndex = (
  images: readonly { readonly platform: string; readonly manifest: ArchivedBlob }[],
): ArchivedBlob =>
  documentOf('index.v1+json', {
    manifests: images.map(({ platform, manifest }) => {
      const [os, architecture, variant] = platform.split('/');
      const descriptor = described(manifest, `${OCI}.${MANIFEST}`);
      return { ...descriptor, platform: { architecture, os, variant } };
    }),
  });

async function hashed(path: string): Promise<ArchivedBlob> {
  const hash = createHash('sha256');
  for await (const bytes of createReadStream(path)) hash.update(bytes as Buffer);
  const digest = `sha256:${hash.digest('hex')}`;
  return { digest, sizeBytes: statSync(path).size, content: path };
}

async function startsWith(path: string, magic: Buffer): Promise<boolean> {
  for await (const bytes of createReadStream(path, { end: magic.length - 1 })) {
    return magic.equals(bytes as Buffer);
  }
  return false;
}

export const isGzipped = (path: string): Promise<boolean> => startsWith(path, GZIP);

/** Unpacks a tar file, which may be gzipped. */
export async function unpackArchive(
  path: string,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  const unzip = (await isGzipped(path)) ? [createGunzip()] : [];
  const file = createReadStream(path, { highWaterMark: READ_BYTES });
  try {
    await pipeline([file, ...unzip, extract(directory, { dmode: 0o700 })], { signal });
  } catch (error) {
    throwIfInterrupted(signal);
    throw refused(`${path} cannot be unpacked in ${directory}: ${(error as Error).message}`);
  }
}

/** Throws instead of exiting, so that temporary files are removed. */
export function throwIfInterrupted(interrupted: AbortSignal): void {
  if (interrupted.aborted) throw refused('Interrupted. Run the command again to resume.');
}

// `skein images load` and `skein images unload`: images from a file, for sites without a registry.
//
//   FILE --> unpacked beside other temporary files --> blobs, in pieces, to one peer --> a name for the whole

import { createReadStream, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { extract } from 'tar-fs';
import type { Client } from '../client/client.ts';
import type { Command } from '../shell/command.ts';
import { refused, wrongUsage } from '../shell/failure.ts';
import { isGzipped, readArchive } from '../images/image-archive.ts';
import type { ArchivedBlob, ArchivedImage } from '../images/image-archive.ts';
import { bytesText } from '../output/amounts.ts';

const LOAD = 'images load';
const UNLOAD = 'images unload';
const PATH = '/apis/skein.dev/v1/loadedimages';
/** In base64, a chunk is still within the API's limit for a body. */
const CHUNK_BYTES = 2 << 20;

interface LoadedList {
  readonly items: readonly {
    readonly metadata: { readonly name: string };
    readonly spec: { readonly image: string };
  }[];
}

const bodyOf = (spec: object) => ({ apiVersion: 'skein.dev/v1', kind: 'LoadedImage', spec });

/** Throws, so that the unpacked files are removed before the command exits. */
function endIf(interrupted: AbortSignal): void {
  if (interrupted.aborted) throw refused('Interrupted. Load the file again to resume.');
}

async function unpack(path: string, directory: string, signal: AbortSignal): Promise<void> {
  const unzip = (await isGzipped(path)) ? [createGunzip()] : [];
  const streams = [createReadStream(path), ...unzip, extract(directory, { dmode: 0o700 })];
  try {
    await pipeline(streams, { signal });
  } catch (error) {
    endIf(signal);
    throw refused(`${path} cannot be unpacked in ${directory}: ${(error as Error).message}`);
  }
}

/** Uploads a blob, resuming where an earlier attempt ended. */
async function send(
  client: Client,
  { digest, sizeBytes, content }: ArchivedBlob,
  interrupted: AbortSignal,
): Promise<void> {
  const put = async (offset: number, bytes: Buffer): Promise<number> => {
    endIf(interrupted);
    const chunk = { digest, sizeBytes, offset, data: bytes.toString('base64') };
    const body = bodyOf({ piece: chunk });
    const request = { method: 'POST', path: PATH, body } as const;
    return (await client.json<{ status: { hereBytes: number } }>(request)).status.hereBytes;
  };
  let offset = await put(0, Buffer.alloc(0));
  if (offset >= sizeBytes) return;
  if (typeof content !== 'string') {
    await put(offset, content.subarray(offset));
    return;
  }
  const options = { start: offset, highWaterMark: CHUNK_BYTES };
  for await (const bytes of createReadStream(content, options)) {
    offset = await put(offset, bytes as Buffer);
  }
}

function namesOf({ names, digest }: ArchivedImage, given: string | undefined): readonly string[] {
  if (given !== undefined) return [given];
  if (names.length > 0) return names;
  throw wrongUsage(`The file has no name for image ${digest}: add --name NAME.`, LOAD);
}

export const imagesLoadCommand: Command = {
  name: LOAD,
  summary: 'Load images from a file, for sites without a registry',
  usage: 'FILE [--name NAME]',
  flags: {
    name: { value: 'NAME', help: 'name of the image, if the file has none: app:1' },
  },
  asksPeer: true,
  examples: [
    'docker save app:1 web:2 | gzip > images.tar.gz',
    'skein images load images.tar.gz',
    'skein images load app.tar --name registry.example/app:1',
  ],
  run: async ({ args, terminal, session }) => {
    const [file, ...more] = args.positionals;
    if (file === undefined || more.length > 0) throw wrongUsage('Specify one file.', LOAD);
    const name = args.text('name');
    const directory = mkdtempSync(join(tmpdir(), 'skein-images-'));
    try {
      await unpack(resolve(terminal.directory, file), directory, terminal.interrupted);
      const images = await readArchive(directory);
      if (name !== undefined && images.length > 1) {
        throw wrongUsage(
          `${file} has ${images.length} images, but --name applies to a single image.`,
          LOAD,
        );
      }
      const named = images.map((one) => ({ ...one, names: namesOf(one, name) }));
      const { client } = await session();
      for (const { names, digest, blobs } of named) {
        for (const blob of blobs) await send(client, blob, terminal.interrupted);
        const sizeBytes = blobs.reduce((sum, blob) => sum + blob.sizeBytes, 0);
        for (const image of names) {
          const body = bodyOf({ image, digest });
          await client.json({ method: 'POST', path: PATH, body });
          terminal.out(`${image} loaded, ${bytesText(sizeBytes)}\n`);
        }
      }
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  },
};

export const imagesUnloadCommand: Command = {
  name: UNLOAD,
  summary: 'Remove a loaded image; running pods are not affected',
  usage: 'NAME',
  flags: {},
  asksPeer: true,
  examples: ['skein images unload app:1'],
  run: async ({ args, terminal, session }) => {
    const [name, ...more] = args.positionals;
    if (name === undefined || more.length > 0) throw wrongUsage('Specify one image.', UNLOAD);
    const { client } = await session();
    const { items } = await client.json<LoadedList>({ path: PATH });
    // The list has fully qualified names, and users leave out the default registry and tag.
    const isMeant = (image: string): boolean =>
      [name, `docker.io/${name}`, `docker.io/library/${name}`].some(
        (one) => one === image || `${one}:latest` === image,
      );
    const found = items.find(({ spec }) => isMeant(spec.image));
    if (found === undefined)
      throw refused(`no image ${name} was loaded: skein images lists the loaded images`);
    await client.json({ method: 'DELETE', path: `${PATH}/${found.metadata.name}` });
    terminal.out(`${found.spec.image} unloaded\n`);
  },
};

// `skein images load` and `skein images unload`: images from a file, for sites without a registry.
//
//   FILE --> unpacked beside other temporary files --> blobs, in pieces, to one peer --> a name for the whole

import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { namespaceOfImage, runsNatively } from '../../../actors/index.ts';
import type { Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import {
  architecturesIn,
  readArchive,
  unpackArchive,
  type ArchivedImage,
} from '../image-archive.ts';
import { listArchitectures } from '../image-resource.ts';
import { findLoadedImage, listLoadedImages, unloadImage, uploadImage } from '../image-upload.ts';
import { bytesText } from '../../output/amounts.ts';
import { makeScratchDirectory } from '../../shell/scratch-directory.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';
import { warningLine } from '../../shell/warnings.ts';

function namesOf({ names, digest }: ArchivedImage, given: string | undefined): readonly string[] {
  if (given !== undefined) return [given];
  if (names.length > 0) return names;
  throw wrongUsage(`The file has no name for image ${digest}: add --name NAME.`);
}

/** Not a refusal: machines may emulate the image's architecture, or join later. */
function architectureWarning(
  name: string,
  built: readonly string[],
  nodes: readonly string[],
): string | undefined {
  const lacking = nodes.filter((node) => !built.some((one) => runsNatively(one, node)));
  if (built.length === 0 || lacking.length === 0) return undefined;
  const platforms = nodes.map((one) => `linux/${one}`).join();
  return `${name} is built for ${built.join(' and ')}, so it cannot run on this zone's ${lacking.join(' and ')} machines. Load an image that is built with --platform ${platforms}.`;
}

export const imagesLoadCommand: Command = {
  name: 'images load',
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
    'skein images load app.tar --name skein.invalid/shop/app:1',
  ],
  run: async ({ args, terminal, session }) => {
    const file = onlyArgument(args, 'Specify one file.');
    const name = args.text('name');
    const directory = makeScratchDirectory('skein-images-');
    try {
      await unpackArchive(resolve(terminal.directory, file), directory, terminal.interrupted);
      const images = await readArchive(directory);
      if (name !== undefined && images.length > 1) {
        throw wrongUsage(
          `${file} has ${images.length} images, but --name applies to a single image.`,
        );
      }
      const named = images.map((one) => ({ ...one, names: namesOf(one, name) }));
      const { client } = await session();
      for (const image of named) {
        const architectures = architecturesIn(image);
        const sizeBytes = image.blobs.reduce((sum, blob) => sum + blob.sizeBytes, 0);
        for (const one of image.names) {
          const progress = { screen: terminal, label: `sending ${one}` };
          const { warning } = await uploadImage(client, image, one, terminal.interrupted, progress);
          terminal.out(`${one} loaded, ${bytesText(sizeBytes)}\n`);
          // The image is loaded, so a failure to list the nodes does not fail the command.
          const nodes = await listArchitectures(client, namespaceOfImage(one)).catch(() => []);
          for (const text of [warning, architectureWarning(one, architectures, nodes)]) {
            if (text !== undefined) terminal.err(warningLine('image-reach', text));
          }
        }
      }
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  },
};

export const imagesUnloadCommand: Command = {
  name: 'images unload',
  summary: 'Remove a loaded image; running pods are not affected',
  usage: 'NAME',
  flags: {},
  asksPeer: true,
  examples: ['skein images unload app:1'],
  run: async ({ args, terminal, session }) => {
    const name = onlyArgument(args, 'Specify one image.');
    const { client } = await session();
    const found = findLoadedImage(await listLoadedImages(client, namespaceOfImage(name)), name);
    if (found === undefined)
      throw refused(`no image ${name} was loaded: skein images lists the loaded images`);
    await unloadImage(client, found.image);
    terminal.out(`${found.image} unloaded\n`);
  },
};

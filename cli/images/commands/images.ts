// `skein images` and `skein images set`: which peer has which images, and the settings for pulling them.

import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { bytesText } from '../../output/amounts.ts';
import { outputFormat, formatResult } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import { type Fields, ZONE_SETTINGS } from '../../client/api/collection.ts';
import type { ImageListing, ImageSettingsObject } from '../../../actors/index.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const output = { output: { short: 'o', value: 'FORMAT', help: 'json or yaml' } };

function imagesText({ items, peers }: ImageListing): string {
  const images = items.map(({ metadata, spec, status }) => [
    spec.names.join(', ') || metadata.name,
    bytesText(status.sizeBytes),
    [...status.peers, ...(status.localOnly ?? []).map((name) => `${name} (local only)`)].join(', '),
  ]);
  const disks = peers.map(({ name, images: count, usedBytes, why }) =>
    why === undefined ? [name, String(count), bytesText(usedBytes ?? 0)] : [name, '?', why],
  );
  const loaded = [...new Set(peers.flatMap((peer) => peer.loaded ?? []))].sort().map((image) => [
    image,
    peers
      .filter((peer) => peer.loaded?.includes(image))
      .map(({ name }) => name)
      .join(', '),
  ]);
  return [
    formatTable([['IMAGE', 'SIZE', 'PEERS'], ...images]),
    ...(loaded.length === 0 ? [] : [formatTable([['LOADED', 'KEPT AT'], ...loaded])]),
    formatTable([['PEER', 'IMAGES', 'DISK'], ...disks]),
  ].join('\n');
}

const settingsText = ({ spec }: ImageSettingsObject): string =>
  formatTable([
    ...Object.entries(spec.mirrors).map(([registry, urls]) => [registry, urls.join(', ')]),
    ...(spec.credentials === undefined ? [] : [['Credentials', `Secret ${spec.credentials}`]]),
    ...(spec.mirrorSecret === undefined ? [] : [['For mirrors', `Secret ${spec.mirrorSecret}`]]),
    [
      'During a registry outage',
      spec.whenAway === 'known'
        ? 'pods use the last known image'
        : 'pods that need the newest image wait',
    ],
  ]);

export const imagesCommand: Command = {
  name: 'images',
  summary: 'Show which peer has which images, and their disk usage',
  usage: '',
  flags: output,
  asksPeer: true,
  examples: ['skein images', 'skein images -o json'],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    expectNoArguments(args);
    const { client } = await session();
    terminal.out(formatResult(await client.api.images.listing(), format, imagesText));
  },
};

/** `docker.io=https://a.example,https://b.example`, or `docker.io=none`. */
function mirrorsOf(text: string): Readonly<Record<string, readonly string[]>> {
  const at = text.indexOf('=');
  if (at < 1) {
    const sentence = `--mirror ${JSON.stringify(text)} names no registry: docker.io=https://mirror.example`;
    throw wrongUsage(sentence);
  }
  const urls = text.slice(at + 1);
  return { [text.slice(0, at)]: urls === 'none' ? [] : urls.split(',') };
}

export const imagesSetCommand: Command = {
  name: 'images set',
  summary: 'Show or change registry mirrors, and the fallback for an outage',
  usage: '[--mirror REGISTRY=URL] [--when-away known|none]',
  flags: {
    mirror: {
      value: 'REGISTRY=URLS',
      help: 'mirrors to try first, or none: docker.io=https://mirror.example',
    },
    'mirror-secret': {
      value: 'SECRET',
      help: 'credentials and ca.crt for mirrors, as NAMESPACE/NAME, or none',
    },
    credentials: {
      value: 'SECRET',
      help: 'pull secret of pods without their own, as NAMESPACE/NAME, or none',
    },
    'when-away': {
      value: 'WHAT',
      help: 'known: use the last known image while a registry is down; or none',
    },
    ...output,
  },
  asksPeer: true,
  examples: [
    'skein images set',
    'skein images set --mirror docker.io=https://mirror.example',
    'skein images set --credentials kube-system/registry',
    'skein images set --when-away none',
  ],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    expectNoArguments(args);
    const mirror = args.text('mirror');
    const mirrors = mirror === undefined ? undefined : mirrorsOf(mirror);
    const [credentials, mirrorSecret] = ['credentials', 'mirror-secret'].map((flag) =>
      args.text(flag) === 'none' ? '' : args.text(flag),
    );
    const spec = { mirrors, credentials, mirrorSecret, whenAway: args.text('when-away') };
    const { client } = await session();
    const isChange = Object.values(spec).some((value) => value !== undefined);
    const { imageSettings } = client.api;
    const found = isChange
      ? await imageSettings.create({ spec } as Fields<ImageSettingsObject>)
      : await imageSettings.get(ZONE_SETTINGS);
    terminal.out(formatResult(found, format, settingsText));
  },
};

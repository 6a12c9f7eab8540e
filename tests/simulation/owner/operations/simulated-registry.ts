// Simulated images: a registry that publishes them, and a builder that makes them from a Dockerfile's text.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseImageReference } from '../../../../actors/kinds/values/image-reference.ts';
import type { ImageConfig } from '../../../../actors/node/images/image-config.ts';
import type { Registries, RegistryLocation } from '../../../../actors/node/images/registry.ts';
import { singleChunk, type OpenBlob } from '../../../../actors/objects/images/engine-content.ts';
import type { Builder, BuiltImage } from '../../../../cli/compose/build/builder.ts';
import { blobOf, type ArchivedBlob } from '../../../../cli/images/image-archive.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';

/** Complete blobs, by digest. */
export type Blobs = Map<string, Buffer>;

export async function openBlob(
  blobs: Blobs,
  digest: string,
  offset: number,
): Promise<Result<OpenBlob>> {
  const bytes = blobs.get(digest);
  if (bytes === undefined) return failed(new SkeinError('not-found', `there is no blob ${digest}`));
  return ok({ sizeBytes: bytes.length, bytes: singleChunk(bytes.subarray(offset)) });
}

const jsonBlob = (value: object): ArchivedBlob => blobOf(Buffer.from(JSON.stringify(value)));
const describeBlob = ({ digest, sizeBytes }: ArchivedBlob): object => ({ digest, size: sizeBytes });

/** An image with one layer, whose content is `source`. */
function createImage(source: string, config: ImageConfig): BuiltImage {
  const layer = blobOf(Buffer.from(source));
  const settings = jsonBlob({ architecture: 'amd64', os: 'linux', config });
  const manifest = jsonBlob({ config: describeBlob(settings), layers: [describeBlob(layer)] });
  const blobs = [manifest, settings, layer];
  return { names: [], digest: manifest.digest, blobs, layers: [layer.digest], config };
}

/** The image runs the Dockerfile's `CMD`, which is a command of the simulated container driver. */
export const simulatedBuilder: Builder = {
  name: 'simulated',
  build: async ({ build }) => {
    const dockerfile = readFileSync(join(build.context, build.dockerfile ?? 'Dockerfile'), 'utf8');
    const [, command = 'simulate'] = /^CMD (.*)$/m.exec(dockerfile) ?? [];
    return createImage(dockerfile, { Cmd: command.split(' ') });
  },
};

export interface SimulatedRegistry extends Registries {
  /** Publishes an image, or replaces the image of that name. */
  readonly publish: (name: string, config: ImageConfig) => void;
  readonly withdraw: (name: string) => void;
  /** From now on, the image's repository accepts only this password. */
  readonly protect: (name: string, password: string) => void;
  /** A busy registry responds with 429. */
  readonly setBusy: (isBusy: boolean) => void;
  /** From now on, each resolution of a tag or digest first waits for `delay`. */
  readonly slowDown: (delay: () => Promise<void>) => void;
  /** How often a tag or digest was resolved. */
  readonly resolutions: () => number;
}

/** It stands for all registries. */
export function createSimulatedRegistry(): SimulatedRegistry {
  const blobs: Blobs = new Map();
  const tags = new Map<string, string>();
  const passwords = new Map<string, string>();
  let isBusy = false;
  let resolutions = 0;
  let delay: (() => Promise<void>) | undefined;
  const refusal = ({ repository, credentials }: RegistryLocation): Result<never> | undefined => {
    if (isBusy)
      return failed(new SkeinError('unavailable', 'status 429', { status: 429, isAnswered: true }));
    return passwords.has(repository) && passwords.get(repository) !== credentials?.password
      ? failed(new SkeinError('unauthorized', 'status 403'))
      : undefined;
  };
  return {
    withdraw: (name) => {
      const { repository, tag = 'latest' } = parseImageReference(name) ?? {};
      tags.delete(`${repository}:${tag}`);
    },
    protect: (name, password) =>
      void passwords.set(parseImageReference(name)!.repository, password),
    setBusy: (value) => void (isBusy = value),
    slowDown: (value) => void (delay = value),
    resolutions: () => resolutions,
    publish: (name, config) => {
      const { repository, tag = 'latest' } = parseImageReference(name) ?? {};
      const image = createImage(name, config);
      for (const { digest, content } of image.blobs) blobs.set(digest, Buffer.from(content));
      tags.set(`${repository}:${tag}`, image.digest);
    },
    resolve: async (location, reference) => {
      const { repository } = location;
      resolutions++;
      if (delay !== undefined) await delay();
      const refused = refusal(location);
      if (refused !== undefined) return refused;
      const digest = blobs.has(reference) ? reference : tags.get(`${repository}:${reference}`);
      if (digest !== undefined) return ok(digest);
      return failed(new SkeinError('not-found', `${repository}:${reference} is not published`));
    },
    open: async (location, _kind, digest, offset) =>
      refusal(location) ?? openBlob(blobs, digest, offset),
  };
}

// The images of a simulated container engine. It pulls from the registry or from its own peer, as containerd does.

import { buffer } from 'node:stream/consumers';
import {
  fullImageName,
  parseImageReference,
} from '../../../../actors/kinds/values/image-reference.ts';
import type { ContainerConfig } from '../../../../actors/node/containers/driver/container-config.ts';
import type { ContainerDriver } from '../../../../actors/node/containers/driver/container-driver.ts';
import { describeImage } from '../../../../actors/node/images/image-config.ts';
import type { OpenImageServer } from '../../../../actors/node/images/image-server.ts';
import { partsOf } from '../../../../actors/node/images/manifest.ts';
import type { ImagePorts } from '../../../../actors/node/images/open-images.ts';
import type { Registries } from '../../../../actors/node/images/registry.ts';
import { BUILT_IN_PROGRAMS } from '../../../../actors/objects/images/built-in-image.ts';
import type { EngineContent } from '../../../../actors/objects/images/engine-content.ts';
import type {
  HeldImage,
  ImageStore,
  RegistryCredentials,
} from '../../../../actors/objects/images/image-store.ts';
import { asSkeinError, failed, ok, SkeinError, unwrap } from '../../../../runtime/index.ts';
import { createSimulatedLoadedBlobs, simulatedBlobFiles } from './simulated-blobs.ts';
import { openBlob, type Blobs } from './simulated-registry.ts';

const SERVER_ADDRESS = '127.0.0.1:7478';

/** What the programs of Skein's helper pods do, as commands of the simulated container driver. */
const HELPER_PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  '/.skein-nothing': ['simulate', 'missing'],
  '/bin/sh': ['simulate', 'exit=0', 'after=100'],
};

export interface SimulatedImageEngine {
  readonly ports: ImagePorts;
  /** Gives the driver this machine's images, whose containers run their `Cmd` by default. */
  readonly withImages: (driver: ContainerDriver) => ContainerDriver;
}

type Download = (kind: 'manifests' | 'blobs', digest: string) => Promise<Buffer>;

export function createSimulatedImageEngine(registries: Registries): SimulatedImageEngine {
  const blobs: Blobs = new Map();
  /** The digest of each name. A built-in image has none. */
  const digests = new Map<string, string>();
  let serve: Parameters<OpenImageServer>[0] | undefined;

  const describe = (id: string): HeldImage => {
    const names = [...digests].filter(([, digest]) => digest === id).map(([name]) => name);
    const tags = names.filter((name) => !name.includes('@'));
    const pinned = names.filter((name) => name.includes('@'));
    return { id, tags, digests: pinned, sizeBytes: 1, isPinned: false };
  };
  const find = (image: string): HeldImage | undefined => {
    if (BUILT_IN_PROGRAMS.has(image)) return describe(image);
    const { registry, repository, digest } = parseImageReference(image) ?? {};
    const name =
      digest === undefined ? fullImageName(image) : `${registry}/${repository}@${digest}`;
    const id = blobs.has(image) ? image : digests.get(name);
    return id === undefined ? undefined : describe(id);
  };

  const downloadFromPeer =
    (credentials: RegistryCredentials | undefined): Download =>
    async (kind, digest) => {
      const login = Buffer.from(`skein:${credentials?.password}`).toString('base64');
      const url = `/v2/image/${kind}/${digest}`;
      const request = { method: 'GET', url, authorization: `Basic ${login}`, range: undefined };
      const { status, bytes } = (await serve?.(request)) ?? {};
      if (status === 200 && bytes !== undefined) return buffer(bytes);
      throw new SkeinError('unavailable', `the peer responded to ${url} with ${status}`);
    };

  const pull = async (image: string, credentials?: RegistryCredentials): Promise<HeldImage> => {
    const reference = parseImageReference(image);
    if (reference === undefined) throw new SkeinError('invalid', `${image} is no image's name`);
    const { registry, repository, tag = 'latest' } = reference;
    const location = { registry, repository, mirrors: [], credentials };
    const download: Download =
      registry === SERVER_ADDRESS
        ? downloadFromPeer(credentials)
        : async (kind, digest) =>
            buffer(unwrap(await registries.open(location, kind, digest, 0)).bytes);
    const id = reference.digest ?? unwrap(await registries.resolve(location, tag));
    const manifest = await download('manifests', id);
    for (const { digest } of partsOf(manifest.toString()) ?? [])
      blobs.set(digest, await download('blobs', digest));
    blobs.set(id, manifest);
    digests.set(`${registry}/${repository}@${id}`, id);
    if (reference.digest === undefined) digests.set(fullImageName(image), id);
    return describe(id);
  };

  const content: EngineContent = {
    open: (digest, offset) => openBlob(blobs, digest, offset),
    add: async () => ok(undefined),
    rename: async (from, names) => {
      const id = digests.get(from);
      if (id === undefined) return failed(new SkeinError('not-found', `there is no image ${from}`));
      digests.delete(from);
      for (const name of names) digests.set(name, id);
      return ok(undefined);
    },
    forget: async () => undefined,
  };
  const images: ImageStore = {
    content,
    find: async (image) => ok(find(image)),
    pull: (image, credentials) =>
      pull(image, credentials).then(ok, (error: unknown) => failed(asSkeinError(error))),
    list: async () => ok([...new Set(digests.values())].map(describe)),
    remove: async (id) => {
      for (const [name, digest] of digests) if (digest === id) digests.delete(name);
      return ok(undefined);
    },
    usage: async () => ok({ path: '/simulated/images', usedBytes: blobs.size }),
  };

  const withProgram = async (config: ContainerConfig): Promise<ContainerConfig> => {
    const helper = HELPER_PROGRAMS[config.command[0] ?? ''];
    if (helper !== undefined) return { ...config, command: helper, args: [] };
    if (config.command.length > 0 || (config.args ?? []).length > 0) return config;
    const image = unwrap(
      await describeImage((digest) => content.open(digest, 0), config.image ?? ''),
    );
    return { ...config, command: image.config.Cmd ?? [] };
  };

  return {
    ports: {
      registries,
      files: simulatedBlobFiles,
      loadedBlobs: createSimulatedLoadedBlobs(),
      openServer: async (handle) => {
        serve = handle;
        return { address: SERVER_ADDRESS, close: () => undefined };
      },
    },
    withImages: (driver) => ({
      ...driver,
      // Peers share images only with machines that have this driver.
      name: 'cri',
      images,
      createContainer: async (config) => driver.createContainer(await withProgram(config)),
    }),
  };
}

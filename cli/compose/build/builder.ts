// Builds images with the builder that the user has: Docker, Podman or Buildah.
//
//   for each platform: build --> export what the earlier build lacks --> a manifest;   several platforms --> an index
//
// The manifests are written here, from configuration and layers alone. The digest of an image therefore does not depend
// on its local name, or on what a builder adds to an export.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ImageConfig } from '../../../actors/index.ts';
import { architectureOf } from '../../../actors/index.ts';
import { captureProgram, runProgram, type ProgramOptions } from '../../../runtime/index.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { buildCommand, imageIdFile, isDocker, localName } from './build-command.ts';
import type { BuildContents, BuildRequest } from './build-command.ts';
import { isFromScratch, withArgumentLabel } from './dockerfile.ts';
import {
  blobOf,
  createIndex,
  createManifest,
  throwIfInterrupted,
} from '../../images/image-archive.ts';
import type { ArchivedBlob, ArchivedImage, BlobDescriptor } from '../../images/image-archive.ts';
import {
  exportBySave,
  exportNewLayers,
  exportToDirectory,
  type ExportedImage,
  type RunBuilder,
  type BuildBackend,
} from '../../images/image-export.ts';
import { portsOf, type CommandPorts } from '../../client/command-ports.ts';

export { BUILD_KEYS } from './build-command.ts';
export type { BuildContents, BuildRequest } from './build-command.ts';

export interface BuiltImage extends ArchivedImage {
  /** The digests of the layers of all platforms. */
  readonly layers: readonly string[];
  /** `config` of the image's configuration, for the first platform. Undefined if this is the earlier image. */
  readonly config: ImageConfig | undefined;
  /** The blobs of the earlier build that belong to this image too, and that `blobs` lacks. */
  readonly omitted?: readonly BlobDescriptor[];
  readonly contents?: BuildContents;
}

export interface Builder {
  readonly name: string;
  /** `directory` is an empty temporary folder. It holds the image's blobs until the caller removes it. */
  readonly build: (request: BuildRequest, directory: string) => Promise<BuiltImage>;
  /** Builds for the first platform without an export. The next `build` waits for that, and may use it. Never rejects. */
  readonly begin?: (request: BuildRequest, directory: string) => Promise<void>;
}

interface BegunBuild {
  readonly key: string;
  readonly imageId: Promise<string | undefined>;
  isRunning: boolean;
}

const keyOf = (request: BuildRequest, platform: string): string =>
  JSON.stringify({ ...request, platforms: [platform], earlier: undefined });

interface PlatformImage extends Pick<BuiltImage, 'layers' | 'config'> {
  readonly platform: string;
  readonly manifest: ArchivedBlob;
  readonly blobs: ExportedImage['layers'];
}

const PROGRAMS: readonly string[] = ['docker', 'podman', 'buildah'];
const PROBE_TIMEOUT_MS = 20_000;
const FIRST_DOCKER_WITHOUT_BUILDKIT = 23;
const OUTPUT_LIMIT = 16 * 1_024;
const SHOWN_LINES = 30;

interface FoundBackend {
  readonly backend: BuildBackend;
  /** Podman is the client of a service, as on macOS. That can write no file here, and cannot reach this loopback address. */
  readonly isRemote?: boolean;
}

/** Throws the reason why the program cannot build. */
async function probeBackend(terminal: Terminal, program: string): Promise<FoundBackend> {
  const { environment: env, interrupted: signal } = terminal;
  const ask = async (...args: readonly string[]): Promise<string> => {
    const ran = await runProgram(program, args, { env, signal, timeoutMs: PROBE_TIMEOUT_MS });
    if (ran.ok) return ran.value;
    throw ran.error.code === 'not-found' ? new Error('not installed') : ran.error;
  };
  const podman = async (): Promise<FoundBackend> => ({
    backend: 'podman',
    isRemote: /^\s*serviceIsRemote: true$/m.test(await ask('info')),
  });
  if (program === 'podman') return podman();
  if (program === 'buildah') return ask('info').then(() => ({ backend: 'buildah' }));
  // This fails if the client cannot reach an engine.
  const version = await ask('version', '--format={{.Client.Version}}');
  const buildx = await ask('buildx', 'version').catch(() => undefined);
  // The package podman-docker installs Podman under the name `docker`.
  if (buildx !== undefined) return buildx.startsWith('buildah') ? podman() : { backend: 'buildx' };
  const hasBuildKit = parseInt(version, 10) < FIRST_DOCKER_WITHOUT_BUILDKIT;
  return { backend: hasBuildKit ? 'docker-buildkit' : 'docker-legacy' };
}

export interface BuilderPorts extends CommandPorts {
  /** Default: Docker, Podman or Buildah. */
  readonly builder?: Builder;
}

/** The first builder that is installed and works. `wanted` is the value of `--builder`. */
export async function findBuilder(
  terminal: Terminal,
  wanted: string | undefined,
): Promise<Builder> {
  if (wanted !== undefined && !PROGRAMS.includes(wanted)) {
    throw wrongUsage(`--builder must be docker, podman or buildah, not ${wanted}.`);
  }
  const { builder }: BuilderPorts = portsOf(terminal);
  if (builder !== undefined) return builder;
  const failures: string[] = [];
  for (const program of wanted === undefined ? PROGRAMS : [wanted]) {
    try {
      return createBuilder(terminal, program, await probeBackend(terminal, program));
    } catch (error) {
      throwIfInterrupted(terminal.interrupted);
      failures.push(`  ${program}: ${(error as Error).message}\n`);
    }
  }
  throw refused(
    `No image builder works on this machine:\n${failures.join('')}` +
      'Install and start Docker, or install Podman or Buildah (on Debian: apt install buildah).',
  );
}

/** Shows the output as it comes if standard error is a terminal, and otherwise its last lines after a failure. */
async function runShown(
  terminal: Terminal,
  program: string,
  args: readonly string[],
  options: ProgramOptions,
  failure: string,
): Promise<void> {
  const isLive = 'isTTY' in terminal.errStream && terminal.errStream.isTTY === true;
  let output = '';
  const exit = await captureProgram(program, args, {
    ...options,
    env: { ...terminal.environment, ...options.env },
    signal: terminal.interrupted,
    onOutput: (text) => {
      if (isLive) terminal.err(text);
      else output = (output + text).slice(-OUTPUT_LIMIT);
    },
  });
  throwIfInterrupted(terminal.interrupted);
  if (!exit.ok) throw exit.error;
  if (exit.value.exitCode === 0) return;
  if (output !== '')
    terminal.err(`${output.trimEnd().split('\n').slice(-SHOWN_LINES).join('\n')}\n`);
  throw refused(failure);
}

function emulationHint(platform: string): string {
  const own = architectureOf(process.arch);
  if (platform.split('/')[1] === own) return '';
  return ` This machine is ${own}, so RUN steps for ${platform} need emulation (on Debian: apt install qemu-user-static).`;
}

/**
 * Checks the architecture of a built image. For `FROM scratch`, Buildah's cache and Docker's legacy builder ignore the
 * platform, so there the configuration is corrected.
 */
function configFor(
  { tag, build }: BuildRequest,
  platform: string,
  config: ArchivedBlob,
): ArchivedBlob {
  const [, architecture, variant] = platform.split('/');
  const parsed = JSON.parse(config.content.toString()) as { architecture: string };
  if (parsed.architecture === architecture) return config;
  if (isFromScratch(build))
    return blobOf(Buffer.from(JSON.stringify({ ...parsed, architecture, variant })));
  throw refused(
    `${tag} was built for ${parsed.architecture}, but the cluster needs ${platform}: check that the base image exists for that platform.`,
  );
}

const hasContent = (blob: BlobDescriptor): blob is ArchivedBlob => 'content' in blob;

function builtImageOf(
  images: readonly [PlatformImage, ...PlatformImage[]],
  identity: string | undefined,
): BuiltImage {
  const [first] = images;
  const root = images.length === 1 ? first.manifest : createIndex(images);
  const all = [root, ...images.flatMap((image) => image.blobs)];
  const blobs = [...new Map(all.map((blob) => [blob.digest, blob])).values()];
  return {
    names: [],
    digest: root.digest,
    blobs: blobs.filter(hasContent),
    omitted: blobs.filter((blob) => !hasContent(blob)),
    layers: [...new Set(images.flatMap(({ layers }) => layers))],
    config: first.config,
    contents: {
      ...(identity !== undefined && { identity }),
      blobs: blobs.map(({ digest, sizeBytes }) => ({ digest, sizeBytes })),
    },
  };
}

function earlierImageOf({ blobs }: BuildContents): BuiltImage {
  const [digest, , ...layers] = blobs.map((blob) => blob.digest);
  return { names: [], digest: digest!, blobs: [], omitted: blobs, layers, config: undefined };
}

function createBuilder(
  terminal: Terminal,
  program: string,
  { backend, isRemote }: FoundBackend,
): Builder {
  /** Returns the builder's ID of the image. */
  async function buildPlatform(
    request: BuildRequest,
    platform: string,
    directory: string,
  ): Promise<string | undefined> {
    const labelled = isDocker(backend) ? request : withArgumentLabel(request);
    const { args, env, input, files } = buildCommand(backend, labelled, platform, directory);
    for (const [path, text] of Object.entries(files)) writeFileSync(path, text, { mode: 0o600 });
    const failure = `${program} failed to build ${request.tag} for ${platform}.${emulationHint(platform)}`;
    const idFile = imageIdFile(directory);
    rmSync(idFile, { force: true });
    // In the user's folder, Buildah would prefer a Dockerfile there to that of a remote context.
    await runShown(terminal, program, args, { env, input, cwd: directory }, failure);
    const [id] = existsSync(idFile) ? (/[\da-f]{64}/.exec(readFileSync(idFile, 'utf8')) ?? []) : [];
    return id && `sha256:${id}`;
  }

  let begun: BegunBuild | undefined;

  async function imageIdFor(
    request: BuildRequest,
    platform: string,
    directory: string,
  ): Promise<string | undefined> {
    const { key, imageId, isRunning } = begun ?? {};
    begun = undefined;
    if (key === keyOf(request, platform)) {
      const id = await imageId;
      // An export goes by the local name, which another command may have given to its image since the build ended.
      if (isRunning === true || `${platform} ${id}` === request.earlier?.identity) return id;
    } else await imageId?.catch(() => undefined);
    return buildPlatform(request, platform, directory);
  }

  async function exportImage(
    { tag, earlier }: BuildRequest,
    imageId: string | undefined,
    target: string,
  ): Promise<ExportedImage> {
    const name = localName(tag);
    const run: RunBuilder = (words) =>
      runShown(terminal, program, words, {}, `${program} failed to export ${tag}.`);
    if (isDocker(backend) || isRemote) return exportBySave(run, name, target, terminal.interrupted);
    const runQuietly: RunBuilder = async (words) => {
      const ran = await runProgram(program, words, {
        env: terminal.environment,
        signal: terminal.interrupted,
      });
      if (!ran.ok) throw ran.error;
    };
    const partial =
      earlier === undefined || imageId === undefined
        ? undefined
        : await exportNewLayers(
            runQuietly,
            { name, imageId },
            earlier.blobs,
            `${target}-new`,
          ).catch(() => undefined);
    return partial ?? exportToDirectory(run, backend, name, target);
  }

  async function exportPlatform(
    request: BuildRequest,
    platform: string,
    imageId: string | undefined,
    directory: string,
  ): Promise<PlatformImage> {
    const target = join(directory, platform.replaceAll('/', '-'));
    const { config: exported, layers } = await exportImage(request, imageId, target);
    const config = configFor(request, platform, exported);
    const parsed = JSON.parse(config.content.toString()) as Partial<Pick<BuiltImage, 'config'>>;
    const manifest = await createManifest(config, layers);
    return {
      platform,
      manifest,
      blobs: [manifest, config, ...layers],
      layers: layers.map(({ digest }) => digest),
      config: parsed.config ?? {},
    };
  }

  return {
    name: program,
    begin: async (request, directory) => {
      const platform = request.platforms.toSorted()[0]!;
      const imageId = buildPlatform(request, platform, directory);
      const build: BegunBuild = { key: keyOf(request, platform), imageId, isRunning: true };
      begun = build;
      await imageId.catch(() => undefined);
      build.isRunning = false;
    },
    build: async (request, directory) => {
      const platforms = new Set(request.platforms.toSorted());
      const images: PlatformImage[] = [];
      let identity: string | undefined;
      for (const platform of platforms) {
        const imageId = await imageIdFor(request, platform, directory);
        if (platforms.size === 1 && imageId !== undefined) identity = `${platform} ${imageId}`;
        if (identity !== undefined && identity === request.earlier?.identity)
          return earlierImageOf(request.earlier);
        images.push(await exportPlatform(request, platform, imageId, directory));
      }
      const [first, ...others] = images;
      if (first === undefined) throw refused(`cannot build ${request.tag}: no platform is known`);
      return builtImageOf([first, ...others], identity);
    },
  };
}

// Translates the `build` section of a Compose service into the command line of an image builder. Pure.

import { join, resolve } from 'node:path';
import type { ComposeBuild, ComposeFile, ComposeFileMount } from '../project.ts';
import { refused } from '../../shell/failure.ts';
import type { BuildBackend } from '../../images/image-export.ts';
import type { BlobDescriptor } from '../../images/image-archive.ts';

/** What a build has made. Its blobs are named by their content, so this holds on any computer. */
export interface BuildContents {
  /** For an image of one platform: that platform and the builder's ID. `blobs` then has manifest, configuration and layers. */
  readonly identity?: string;
  readonly blobs: readonly BlobDescriptor[];
}

export interface BuildRequest {
  /** The image's local name, for the builder's cache: `shop-web`. */
  readonly tag: string;
  readonly build: ComposeBuild;
  /** The project's top-level secrets, for `build.secrets`. */
  readonly secrets: Readonly<Record<string, ComposeFile>>;
  readonly environment: Readonly<Record<string, string>>;
  /** The platforms of the cluster's nodes: `linux/amd64`. */
  readonly platforms: readonly string[];
  /** The blobs of this build may be omitted. */
  readonly earlier?: BuildContents | undefined;
}

export interface BuildCommand {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly input: string | undefined;
  /** The files that the arguments name, by path. The caller writes them. */
  readonly files: Readonly<Record<string, string>>;
}

type Names<T> = Readonly<Record<string, T>>;

export interface BuildSection extends ComposeBuild {
  readonly labels?: Names<string>;
  readonly no_cache?: boolean;
  readonly pull?: boolean;
  readonly network?: string;
  readonly extra_hosts?: readonly string[];
  readonly additional_contexts?: Names<string>;
  readonly secrets?: readonly ComposeFileMount[];
  readonly ssh?: readonly string[];
  readonly cache_from?: readonly string[];
  readonly cache_to?: readonly string[];
  readonly shm_size?: string;
  readonly ulimits?: Names<number | { readonly soft: number; readonly hard: number }>;
  readonly tags?: readonly string[];
}

/** The keys of `build` that are honoured. */
export const BUILD_KEYS: readonly string[] = [
  'context',
  'dockerfile',
  'dockerfile_inline',
  'args',
  'target',
  'labels',
  'no_cache',
  'pull',
  'network',
  'extra_hosts',
  'additional_contexts',
  'secrets',
  'ssh',
  'cache_from',
  'cache_to',
  'shm_size',
  'ulimits',
  'tags',
];

/** Docker's built-in BuildKit accepts `--shm-size` and `--ulimit`, and ignores them. */
const NEEDS_BUILDX: Partial<Record<BuildBackend, readonly string[]>> = {
  'docker-buildkit': ['additional_contexts', 'cache_to', 'shm_size', 'ulimits'],
  'docker-legacy': ['additional_contexts', 'cache_to', 'secrets', 'ssh'],
};

/** Without `--layers` Buildah caches nothing, and the OCI format has no HEALTHCHECK. */
const BUILDAH_FLAGS = ['--layers', '--format=docker'];
const BACKEND_FLAGS: Record<BuildBackend, readonly string[]> = {
  buildx: ['--load', '--progress=plain'],
  'docker-buildkit': ['--progress=plain'],
  'docker-legacy': ['--force-rm'],
  podman: BUILDAH_FLAGS,
  buildah: [...BUILDAH_FLAGS, '--force-rm'],
};

export const isDocker = (backend: BuildBackend): boolean =>
  backend !== 'podman' && backend !== 'buildah';

/** `docker save` of a name without a tag would export all of its tags. */
export const localName = (tag: string): string => (/:[^/]+$/.test(tag) ? tag : `${tag}:latest`);

/** Where the builder writes the ID of the image. */
export const imageIdFile = (directory: string): string => join(directory, 'image-id');

const flag = (name: string, values: string | readonly string[] | undefined): readonly string[] =>
  [values ?? []].flat().map((value) => `--${name}=${value}`);

const pairs = (values: Names<string> = {}): readonly string[] =>
  Object.entries(values).map(([key, value]) => `${key}=${value}`);

function checkSupport(backend: BuildBackend, tag: string, build: BuildSection): void {
  const isSet = (value: unknown): boolean =>
    typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : value !== undefined;
  const key = NEEDS_BUILDX[backend]?.find((one) => isSet(build[one]));
  if (key !== undefined) {
    throw refused(`cannot build ${tag}: build.${key} needs Docker's buildx plugin: install it`);
  }
  const service = pairs(build.additional_contexts).find((one) => /^[^=]*=service:/.test(one));
  if (service !== undefined) {
    throw refused(
      `cannot build ${tag}: the additional context ${service} names a service, which is not supported: use a stage of the same Dockerfile`,
    );
  }
}

/** Only buildx has cache types. The other builders take the name of an image or a repository. */
function cacheLocation(backend: BuildBackend, tag: string, location: string): string {
  if (backend === 'buildx' || !location.includes('=')) return location;
  const [, reference] = /^type=registry,ref=([^,]+)$/.exec(location) ?? [];
  if (reference !== undefined) return reference;
  throw refused(`cannot build ${tag}: the cache ${location} needs Docker with its buildx plugin`);
}

/** A secret that is not in a file gets one, because other users of the machine can read arguments. */
function secretFile(
  { tag, secrets, environment }: BuildRequest,
  mount: ComposeFileMount,
  path: string,
): { readonly path: string; readonly content?: string } {
  const fail = (why: string): never => {
    throw refused(`cannot build ${tag}: the secret ${mount.source} ${why}`);
  };
  const key = ['uid', 'gid', 'mode'].find((one) => mount[one] !== undefined);
  if (key !== undefined) fail(`has ${key}: set that in the Dockerfile's RUN --mount=type=secret`);
  const { file, environment: variable, content } = secrets[mount.source] ?? fail('is not defined');
  if (file !== undefined) return { path: file };
  if (variable === undefined) return { path, content: content ?? fail('has no file or variable') };
  return { path, content: environment[variable] ?? fail(`needs the variable ${variable}`) };
}

function optionFlags(backend: BuildBackend, request: BuildRequest): readonly string[] {
  const build: BuildSection = request.build;
  const args = Object.entries(build.args ?? {}).flatMap(([name, given]) => {
    const value = given ?? request.environment[name];
    return value === undefined ? [] : `${name}=${value}`;
  });
  const ulimits = Object.entries(build.ulimits ?? {}).map(([name, limit]) => {
    const { soft, hard } = typeof limit === 'object' ? limit : { soft: limit, hard: limit };
    return `${name}=${soft}:${hard}`;
  });
  const hosts = build.extra_hosts?.map((host) => host.replace('=', ':'));
  // Some releases of Compose print a key as `ID: PATH`.
  const keys = build.ssh?.map((key) => key.replace(/^([^=:]+): /, '$1='));
  const caches = (locations: readonly string[] = []): readonly string[] =>
    locations.map((one) => cacheLocation(backend, request.tag, one));
  return [
    ...flag('tag', [localName(request.tag), ...(build.tags ?? [])]),
    ...flag('build-arg', args.toSorted()),
    ...flag('target', build.target),
    ...flag('label', pairs(build.labels).toSorted()),
    ...(build.no_cache === true ? ['--no-cache'] : []),
    ...(build.pull === true ? [isDocker(backend) ? '--pull' : '--pull-always'] : []),
    ...flag('network', build.network === 'default' ? undefined : build.network),
    ...flag('add-host', hosts),
    ...flag('build-context', pairs(build.additional_contexts)),
    ...flag('ssh', keys),
    ...flag('cache-from', caches(build.cache_from)),
    ...flag('cache-to', caches(build.cache_to)),
    ...flag('shm-size', build.shm_size),
    ...flag('ulimit', ulimits),
  ];
}

/** The command that builds one platform. Throws a CommandFailure for whatever the backend cannot do. */
export function buildCommand(
  backend: BuildBackend,
  request: BuildRequest,
  platform: string,
  directory: string,
): BuildCommand {
  const build: BuildSection = request.build;
  checkSupport(backend, request.tag, build);
  const files: Record<string, string> = {};
  const secrets = (build.secrets ?? []).map((mount, index) => {
    const { path, content } = secretFile(request, mount, join(directory, `secret-${index}`));
    if (content !== undefined) files[path] = content;
    // Compose fills in `/run/secrets/SOURCE` as the default target.
    return `id=${mount.target?.replace(/^\/run\/secrets\//, '') ?? mount.source},src=${path}`;
  });
  const { context, dockerfile, dockerfile_inline: inline } = build;
  const isFolder = !/^([a-z][a-z0-9+]+:\/\/|git@|github\.com\/)/.test(context);
  let file = isFolder && dockerfile !== undefined ? resolve(context, dockerfile) : dockerfile;
  if (inline !== undefined) {
    // Docker looks for a named file inside a remote context, and Buildah cannot open a socket as /dev/stdin.
    file = isDocker(backend) ? '-' : join(directory, 'Dockerfile');
    if (file !== '-') files[file] = inline;
  }
  const args = [
    'build',
    ...BACKEND_FLAGS[backend],
    ...flag('platform', platform),
    ...flag('iidfile', imageIdFile(directory)),
    ...flag('file', file),
    ...optionFlags(backend, request),
    ...flag('secret', secrets),
    '--',
    context,
  ];
  // A provenance attestation has the time of the build, so no two builds would be equal.
  const env = {
    DOCKER_BUILDKIT: backend === 'docker-legacy' ? '0' : '1',
    BUILDX_NO_DEFAULT_ATTESTATIONS: '1',
  };
  return {
    args,
    env: isDocker(backend) ? env : {},
    input: file === '-' ? inline : undefined,
    files,
  };
}

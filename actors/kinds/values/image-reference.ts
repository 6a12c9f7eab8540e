// Parses image names: `registry.example:5000/team/app:1.2@sha256:…`. Pure.

import { memoized } from '../../values/bounded-cache.ts';

export interface ImageReference {
  /** `docker.io` when none is given. */
  readonly registry: string;
  /** `library/busybox` for a name of docker.io without a slash. */
  readonly repository: string;
  readonly tag: string | undefined;
  readonly digest: string | undefined;
}

const COMPONENT = '[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*';
const REPOSITORY = new RegExp(`^${COMPONENT}(?:/${COMPONENT})*$`);
const REGISTRY = /^(?:[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9a-fA-F:]+\])(?::\d+)?$/;
const TAG = /^\w[\w.-]{0,127}$/;
const DIGEST = /^[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}$/;
const REPOSITORY_LIMIT = 255;
/**
 * Container engines treat these registry names as the default registry, and find an image only by its normalised name.
 */
const HUB_NAMES: ReadonlySet<string> = new Set(['docker.io', 'index.docker.io']);

/** Undefined when the text is not the name of an image. */
export function parseImageReference(text: string): ImageReference | undefined {
  const at = text.indexOf('@');
  const digest = at === -1 ? undefined : text.slice(at + 1);
  const name = at === -1 ? text : text.slice(0, at);
  // A colon before the last slash belongs to a port.
  const colon = name.indexOf(':', name.lastIndexOf('/') + 1);
  const tag = colon === -1 ? undefined : name.slice(colon + 1);
  const path = colon === -1 ? name : name.slice(0, colon);
  const { registry, repository } = splitRegistry(path);
  const isGood =
    REGISTRY.test(registry) &&
    REPOSITORY.test(repository) &&
    repository.length <= REPOSITORY_LIMIT &&
    (tag === undefined || TAG.test(tag)) &&
    (digest === undefined || DIGEST.test(digest));
  return isGood ? { registry, repository, tag, digest } : undefined;
}

/** The first part is a registry if it has a dot or a port, or is `localhost`. */
function splitRegistry(path: string): Pick<ImageReference, 'registry' | 'repository'> {
  const slash = path.indexOf('/');
  const first = path.slice(0, Math.max(0, slash));
  const isRegistry = /[.:A-Z]/.test(first) || first === 'localhost';
  const repository = isRegistry ? path.slice(slash + 1) : path;
  if (isRegistry && !HUB_NAMES.has(first)) return { registry: first, repository };
  const isOfficial = !repository.includes('/');
  return { registry: 'docker.io', repository: isOfficial ? `library/${repository}` : repository };
}

/** The fully qualified image name, equal for all spellings of one image. An invalid name is returned unchanged. */
export const fullImageName = memoized((text: string): string => {
  const reference = parseImageReference(text);
  if (reference === undefined) return text;
  const { registry, repository, tag = 'latest', digest } = reference;
  return `${registry}/${repository}${digest === undefined ? `:${tag}` : `@${digest}`}`;
});

/**
 * The image behind `latest` may change, so it is always pulled. Other tags and digests are assumed not to change. An
 * invalid name cannot be pulled at all.
 */
export function pullPolicyOf(image: string): 'Always' | 'IfNotPresent' {
  const reference = parseImageReference(image);
  if (reference === undefined) return 'IfNotPresent';
  const tag = reference.tag ?? (reference.digest === undefined ? 'latest' : '');
  return tag === 'latest' ? 'Always' : 'IfNotPresent';
}

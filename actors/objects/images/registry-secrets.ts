// Reads registry credentials from image pull secrets. Pure.

import { parseImageReference } from '../../kinds/values/image-reference.ts';
import type { RegistryCredentials } from './image-store.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** An entry in a docker configuration, such as `registry.example:5000/team` or `*.example.com`. */
interface Entry {
  readonly place: string;
  readonly credentials: RegistryCredentials;
}

/** The credentials for an image, the most specific first, without duplicates. */
export function credentialsIn(
  secrets: readonly Stored<'Secret'>[],
  image: string,
): readonly RegistryCredentials[] {
  const fitting = secrets
    .flatMap(entriesOf)
    .filter(({ place }) => matchesImage(place, image))
    .sort((a, b) => b.place.length - a.place.length);
  const seen = new Set<string>();
  return fitting.flatMap(({ credentials }) => {
    const key = JSON.stringify([credentials.username, credentials.password]);
    if (seen.has(key)) return [];
    seen.add(key);
    return [credentials];
  });
}

/** Parses kubernetes.io/dockerconfigjson, and the older kubernetes.io/dockercfg, which consists only of its `auths`. */
function entriesOf({ data, metadata }: Stored<'Secret'>): readonly Entry[] {
  const source = `${metadata.uid}/${metadata.resourceVersion}`;
  const whole = fieldsOf(parsed(data?.['.dockerconfigjson']));
  const auths =
    data?.['.dockerconfigjson'] === undefined ? parsed(data?.['.dockercfg']) : whole['auths'];
  return Object.entries(fieldsOf(auths)).flatMap(([pattern, entry]) => {
    const credentials = credentialsOf(fieldsOf(entry));
    return credentials === undefined
      ? []
      : [{ place: pattern, credentials: { ...credentials, source } }];
  });
}

type Fields = Readonly<Record<string, unknown>>;

const fieldsOf = (value: unknown): Fields =>
  typeof value === 'object' && value !== null ? (value as Fields) : {};

function parsed(base64: string | undefined): unknown {
  try {
    return JSON.parse(Buffer.from(base64 ?? '', 'base64').toString());
  } catch {
    // The secret is not valid JSON, so it is ignored; the registry will report missing credentials.
    return undefined;
  }
}

/** `auth` is `user:password` in base64, and takes precedence over the separate fields. */
function credentialsOf({ auth, username, password }: Fields): RegistryCredentials | undefined {
  if (typeof auth === 'string' && auth !== '') {
    const text = Buffer.from(auth, 'base64').toString();
    const colon = text.indexOf(':');
    if (colon === -1) return undefined;
    return { username: text.slice(0, colon), password: text.slice(colon + 1) };
  }
  if (typeof username !== 'string' || typeof password !== 'string') return undefined;
  return { username, password };
}

const DOCKER_HUB = ['docker.io', 'index.docker.io', 'registry-1.docker.io'];

/**
 * Whether an entry covers an image: each part of the host (`*` for any), the port, and the beginning of the path must
 * match.
 */
export function matchesImage(pattern: string, image: string): boolean {
  const reference = parseImageReference(image);
  if (reference === undefined) return false;
  const bare = pattern.replace(/^https?:\/\//, '').replace(/\/(v[12]\/?)?$/, '');
  const slash = bare.indexOf('/');
  const host = slash === -1 ? bare : bare.slice(0, slash);
  const path = slash === -1 ? '' : bare.slice(slash + 1);
  const { registry, repository } = reference;
  const isHub = registry === 'docker.io' && DOCKER_HUB.includes(host);
  if (!isHub && !isHostFor(host, registry)) return false;
  return path === '' || repository === path || repository.startsWith(`${path}/`);
}

function isHostFor(pattern: string, registry: string): boolean {
  const [patternHost = '', patternPort] = pattern.split(':');
  const [host = '', port] = registry.split(':');
  if (patternPort !== port) return false;
  const parts = host.split('.');
  const patterns = patternHost.split('.');
  return (
    parts.length === patterns.length && patterns.every((one, i) => matchesGlob(one, parts[i]!))
  );
}

/** `*` stands for any characters. A regular expression would backtrack for an exponential time. */
function matchesGlob(glob: string, text: string): boolean {
  const [first = '', ...others] = glob.split('*');
  const last = others.pop();
  if (last === undefined) return text === first;
  if (!text.startsWith(first)) return false;
  let at = first.length;
  for (const literal of others) {
    const found = text.indexOf(literal, at);
    if (found === -1) return false;
    at = found + literal.length;
  }
  return text.length - last.length >= at && text.endsWith(last);
}

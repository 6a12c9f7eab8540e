// Reads Traefik's configuration from flags, variables, files and labels, as flat settings with lower-case keys. Pure.

import { parse as parseToml } from 'smol-toml';
import { isObject, orUndefined, readYaml } from '../../../../runtime/index.ts';
import { proxyFiles, type ProxyInput, type TextFile } from './proxy-routes.ts';

/** Such as `http.routers.web.rule`. A list of values is joined with commas. */
export type Settings = ReadonlyMap<string, string>;

const STATIC_FILES = ['/etc/traefik', ''].flatMap((directory) =>
  ['yml', 'yaml', 'toml'].map((extension) => `${directory}/traefik.${extension}`),
);

export const STATIC_SECTIONS: readonly string[] =
  'accesslog api certificatesresolvers configfile core entrypoints experimental global hostresolver log metrics ocsp pilot ping providers serverstransport spiffe tcpserverstransport tracing'.split(
    ' ',
  );

function flatten(value: unknown, key: string): readonly (readonly [string, string])[] {
  if (Array.isArray(value) && !value.some(isObject)) return [[key, value.join()]];
  if (typeof value !== 'object' || value === null)
    return [[key, typeof value === 'string' ? value : JSON.stringify(value ?? true)]];
  const inner = Object.entries(value).flatMap(([name, one]) =>
    flatten(one, key === '' ? name.toLowerCase() : `${key}.${name.toLowerCase()}`),
  );
  return inner.length > 0 ? inner : [[key, 'true']];
}

function parseFile({ path, text }: TextFile): unknown {
  if (!path.endsWith('.toml')) {
    const documents = readYaml(text);
    return documents.ok ? (documents.value[0] ?? {}) : undefined;
  }
  return orUndefined(() => parseToml(text));
}

/** Undefined if a file cannot be read, or is a template. */
function settingsOfFiles(files: readonly TextFile[] | 'unknown'): Settings | undefined {
  if (files === 'unknown') return undefined;
  const own = files.filter(({ path }) => /\.(ya?ml|toml)$/.test(path));
  const parsed = own.map(parseFile);
  return parsed.includes(undefined)
    ? undefined
    : new Map(parsed.flatMap((one) => flatten(one, '')));
}

function flagsOf(words: readonly string[]): readonly (readonly [string, string])[] {
  return words.flatMap((word, index) => {
    const [, key, value] = /^--([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    const next = words[index + 1] ?? '--';
    return key === undefined
      ? []
      : [[key.toLowerCase(), value ?? (next.startsWith('--') ? 'true' : next)] as const];
  });
}

export interface TraefikConfig {
  /** Entry points and providers. */
  readonly settings: Settings;
  /** The routers, services and middlewares of the file provider. */
  readonly dynamic: Settings;
  /** A file that the proxy loads and that cannot be read here. */
  readonly unreadable: string | undefined;
}

export function traefikConfig(input: ProxyInput): TraefikConfig {
  const { environment = {}, entrypoint, command } = input.proxy?.service ?? {};
  const variables = Object.entries(environment)
    .filter(([name]) => name.startsWith('TRAEFIK_'))
    .map(
      ([name, value]) => [name.slice(8).toLowerCase().replaceAll('_', '.'), value ?? ''] as const,
    )
    .filter(([key]) => STATIC_SECTIONS.includes(key.split('.')[0]!));
  const flags = flagsOf([...(entrypoint ?? []), ...(command ?? [])]);
  // Traefik ignores its variables if it has flags.
  const given = new Map(flags.length > 0 ? flags : variables);
  const named = given.get('configfile');
  const found = (named === undefined ? STATIC_FILES : [named])
    .map((path) => ({ path, files: proxyFiles(input, path) }))
    .find(({ files }) => files !== 'unknown' && files.length > 0);
  const ofFile = found && settingsOfFiles(found.files);
  // Traefik ignores its flags and variables if it finds a file.
  const settings = ofFile ?? given;
  const provided =
    settings.get('providers.file.filename') ?? settings.get('providers.file.directory');
  const files = provided === undefined ? [] : proxyFiles(input, provided);
  const dynamic = settingsOfFiles(files);
  const isMissing = provided !== undefined && (dynamic === undefined || files.length === 0);
  const isHidden =
    input.proxy?.service.build !== undefined || proxyFiles(input, STATIC_FILES[0]!) === 'unknown';
  const implied = given.size === 0 && isHidden ? STATIC_FILES[0] : undefined;
  const unreadable = ofFile === undefined ? (found?.path ?? named ?? implied) : undefined;
  return {
    settings,
    dynamic: dynamic ?? new Map(),
    unreadable: unreadable ?? (isMissing ? provided : undefined),
  };
}

/** The settings below a key, without that key. */
export const below = (settings: Settings, key: string): Settings =>
  new Map(
    [...settings]
      .filter(([one]) => one.startsWith(`${key}.`))
      .map(([one, value]) => [one.slice(key.length + 1), value]),
  );

/** The first parts of the keys. */
export const namesIn = (settings: Settings): readonly string[] => [
  ...new Set([...settings.keys()].map((key) => key.split('.')[0]!)),
];

export const labelSettings = (labels: Readonly<Record<string, string>> = {}): Settings =>
  below(
    new Map(Object.entries(labels).map(([key, value]) => [key.toLowerCase(), value])),
    'traefik',
  );

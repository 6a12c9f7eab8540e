// Parses kubeconfig files. Several files are merged into one, as in kubectl.

import { readFileSync } from 'node:fs';
import { delimiter, dirname, resolve } from 'node:path';
import { isObject, readYaml } from '../../../runtime/index.ts';
import { asFailure, refused, type CommandFailure } from '../../shell/failure.ts';

/** A program that prints the user's credentials. */
export interface CredentialProgram {
  readonly command: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The API version of its output, such as `client.authentication.k8s.io/v1`. */
  readonly apiVersion: string;
  /** The author's message for users who have not installed the program. */
  readonly installHint: string;
}

/** The address of a peer's API and the credentials for it, as PEM texts. */
export interface PeerAccess {
  /** The name of the context. */
  readonly name: string;
  /** `https://HOST:PORT`. */
  readonly server: string;
  readonly authority?: string;
  readonly certificate?: string;
  readonly key?: string;
  readonly token?: string;
  /** A program that provides the certificate or the token when they are needed. */
  readonly program?: CredentialProgram;
  /** Replaces `token` if the program renews it while a command runs. */
  readonly currentToken?: () => string;
  readonly serverName?: string;
  /** Asks the peer to cover other zones too: all of them, or those of spread namespaces. */
  readonly zones?: 'all' | 'spread';
  /** The kubeconfig, if it was merely found in the current folder. Only loopback addresses may then be asked. */
  readonly foundIn?: string;
  readonly skipVerification: boolean;
  readonly namespace: string;
}

/** The contents of one kubeconfig, or of several merged ones. */
export interface Kubeconfig {
  readonly path: string;
  /** Empty if none is set. */
  readonly currentContext: string;
  /** One for each usable context, in the order of the file. */
  readonly peers: readonly PeerAccess[];
  /** Contexts that cannot be used, for example because a file is missing, with the reason. */
  readonly dead?: ReadonlyMap<string, CommandFailure>;
}

const FILE_LIMIT_BYTES = 4 * 1024 * 1024;

type Entry = Readonly<Record<string, unknown>>;

const textOf = (entry: Entry, key: string): string | undefined => {
  const value = entry[key];
  return typeof value === 'string' && value !== '' ? value : undefined;
};

interface Document {
  readonly path: string;
  readonly entries: Entry;
}

/** An entry of a list, and the directory for its relative paths. */
interface Named {
  readonly entry: Entry;
  readonly directory: string;
}

/** Finds an entry by name. If several files contain it, the first one counts. */
function named(
  documents: readonly Document[],
  list: string,
  inner: string,
  name: string,
): Named | undefined {
  for (const { path, entries } of documents) {
    const all = entries[list];
    const found = Array.isArray(all)
      ? (all as unknown[]).filter(isObject).find((one) => one['name'] === name)?.[inner]
      : undefined;
    if (isObject(found)) return { entry: found, directory: dirname(path) };
  }
  return undefined;
}

/** Reads a certificate or key, which is either base64 in the kubeconfig or in a file of its own. */
function material({ entry, directory }: Named, key: string): string | undefined {
  const data = textOf(entry, `${key}-data`);
  if (data !== undefined) return Buffer.from(data, 'base64').toString('utf8');
  const path = textOf(entry, key);
  return path === undefined ? undefined : readText(resolve(directory, path));
}

function readBytes(path: string): Uint8Array {
  try {
    const bytes = readFileSync(path);
    if (bytes.length > FILE_LIMIT_BYTES)
      throw new Error(`it has more than ${FILE_LIMIT_BYTES} bytes`);
    return bytes;
  } catch (error) {
    throw refused(`Cannot read ${path}: ${(error as Error).message}.`);
  }
}

const readText = (path: string): string => Buffer.from(readBytes(path)).toString('utf8');

const given = <T>(key: string, value: T | undefined): Record<string, T> =>
  value === undefined ? {} : { [key]: value };

/** A token file is preferred to a token in the kubeconfig, because the file may be renewed. */
function tokenOf({ entry, directory }: Named): string | undefined {
  const path = textOf(entry, 'tokenFile');
  return path === undefined ? textOf(entry, 'token') : readText(resolve(directory, path)).trim();
}

/** A program name with a slash is relative to the kubeconfig. Other names are searched for in the PATH. */
function programOf({ entry, directory }: Named): CredentialProgram | undefined {
  const { exec } = entry;
  if (!isObject(exec)) return undefined;
  const command = textOf(exec, 'command') ?? '';
  const list = (key: string): unknown[] =>
    Array.isArray(exec[key]) ? (exec[key] as unknown[]) : [];
  const variables = list('env').filter(isObject);
  return {
    command: command.includes('/') ? resolve(directory, command) : command,
    args: list('args').map(String),
    environment: Object.fromEntries(
      variables.map((one) => [textOf(one, 'name') ?? '', textOf(one, 'value') ?? '']),
    ),
    apiVersion: textOf(exec, 'apiVersion') ?? 'client.authentication.k8s.io/v1',
    installHint: textOf(exec, 'installHint') ?? '',
  };
}

function accessOf(documents: readonly Document[], path: string, context: Entry): PeerAccess {
  const name = textOf(context, 'name') ?? '';
  const inner = isObject(context['context']) ? context['context'] : {};
  const cluster = named(documents, 'clusters', 'cluster', textOf(inner, 'cluster') ?? '');
  const server = cluster === undefined ? undefined : textOf(cluster.entry, 'server');
  if (cluster === undefined || server === undefined) {
    throw refused(`The context ${JSON.stringify(name)} of ${path} names no cluster with a server.`);
  }
  const nobody = { entry: {}, directory: dirname(path) };
  const user = named(documents, 'users', 'user', textOf(inner, 'user') ?? '') ?? nobody;
  return {
    name,
    server: server.replace(/\/+$/, ''),
    ...given('authority', material(cluster, 'certificate-authority')),
    ...given('serverName', textOf(cluster.entry, 'tls-server-name')),
    ...given('certificate', material(user, 'client-certificate')),
    ...given('key', material(user, 'client-key')),
    ...given('token', tokenOf(user)),
    ...given('program', programOf(user)),
    skipVerification: cluster.entry['insecure-skip-tls-verify'] === true,
    namespace: textOf(inner, 'namespace') ?? 'default',
  };
}

function readDocument(path: string, bytes: Uint8Array = readBytes(path)): Document {
  const read = readYaml(bytes);
  if (!read.ok) throw refused(`${path} is not YAML: ${read.error.message}`);
  const [entries] = read.value;
  return { path, entries: isObject(entries) ? entries : {} };
}

/** Merges files as kubectl does: the first entry with a name wins. Refuses a file that is not a kubeconfig. */
export const readKubeconfigs = (paths: readonly string[]): Kubeconfig =>
  mergeDocuments(paths.map((path) => readDocument(path)));

/** Parses a kubeconfig that is in no file. Messages call it `source`. */
export const parseKubeconfig = (source: string, bytes: Uint8Array): Kubeconfig =>
  mergeDocuments([readDocument(source, bytes)]);

function mergeDocuments(documents: readonly Document[]): Kubeconfig {
  const path = documents.map((one) => one.path).join(delimiter);
  const peers = new Map<string, PeerAccess>();
  const dead = new Map<string, CommandFailure>();
  for (const { path: here, entries } of documents) {
    const contexts = Array.isArray(entries['contexts']) ? (entries['contexts'] as unknown[]) : [];
    for (const context of contexts.filter(isObject)) {
      const name = textOf(context, 'name') ?? '';
      if (peers.has(name) || dead.has(name)) continue;
      try {
        peers.set(name, accessOf(documents, here, context));
      } catch (error) {
        dead.set(name, asFailure(error));
      }
    }
  }
  const [failure] = dead.values();
  if (peers.size === 0) {
    throw (
      failure ??
      refused(`${path} has no contexts. \`skein kubeconfig\` on a peer prints a valid kubeconfig.`)
    );
  }
  const current = documents.map(({ entries }) => textOf(entries, 'current-context'));
  return {
    path,
    peers: [...peers.values()],
    currentContext: current.find((name) => name !== undefined) ?? '',
    ...(dead.size === 0 ? {} : { dead }),
  };
}

/** The clusters or users of a file, whether or not a context uses them. Reads no other file. */
export function readEntries(path: string, kind: 'cluster' | 'user'): readonly Entry[] {
  const all = readDocument(path).entries[`${kind}s`];
  return (Array.isArray(all) ? (all as unknown[]) : [])
    .filter(isObject)
    .map((one) => one[kind])
    .filter(isObject);
}

/** Reads a single kubeconfig. Refuses a file that is not a kubeconfig. */
export const readKubeconfig = (path: string): Kubeconfig => readKubeconfigs([path]);

// Stores a login's address book in its kubeconfig, as contexts and an extension. All else in the file stays.

import {
  constants,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { isObject, readYaml, writeYaml } from '../../../runtime/index.ts';
import { clusterFields } from '../kubeconfig/kubeconfig-text.ts';
import { isLoginText, LOGIN_USER } from '../kubeconfig/login-files.ts';
import type { AddressBook, BookZone } from './address-book.ts';
import { contextNameOf, type BookContext } from './book-contexts.ts';

const EXTENSION = 'skein.dev/login';

type Fields = Readonly<Record<string, unknown>>;

/** What the extension holds. */
export interface StoredBook extends AddressBook {
  /** The contexts that Skein maintains. Any other is the user's, or leads to a zone that was removed. */
  readonly contexts: readonly string[];
  /** The current context as Skein has set it. Another one is the user's choice. */
  readonly currentContext: string;
}

export interface LoginFile {
  readonly path: string;
  readonly text: string;
  readonly document: Fields;
  /** Undefined until a command has used the login. */
  readonly book: StoredBook | undefined;
  readonly maintained: readonly string[];
}

const entriesOf = (list: unknown): readonly Fields[] =>
  Array.isArray(list) ? (list as unknown[]).filter(isObject) : [];

function fieldsIn(document: Fields, kind: string, name: unknown): Fields {
  const fields = entriesOf(document[`${kind}s`]).find((entry) => entry['name'] === name)?.[kind];
  return isObject(fields) ? fields : {};
}

const isServer = (value: unknown): value is string =>
  typeof value === 'string' && URL.canParse(value);

const isZone = ({ name, authority, server, peers }: Fields): boolean =>
  typeof name === 'string' &&
  typeof authority === 'string' &&
  isServer(server) &&
  Array.isArray(peers) &&
  peers.every(
    (peer) => isObject(peer) && typeof peer['name'] === 'string' && isServer(peer['server']),
  );

function isBook(stored: Fields): stored is Fields & StoredBook {
  const zones = entriesOf(stored['zones']);
  const hasOwnZone = zones.some(({ name }) => name === stored['ownZone']);
  return hasOwnZone && zones.every(isZone) && Array.isArray(stored['contexts']);
}

/** The user may have changed the address of a context, for example to that of a tunnel. */
function withEditedServers(book: StoredBook, document: Fields): StoredBook {
  const serverOf = (context: string, stored: string): string => {
    const { server } = fieldsIn(document, 'cluster', context);
    return isServer(server) ? server : stored;
  };
  const zones = book.zones.map((zone): BookZone => {
    const peers = zone.peers.map((peer) => ({
      ...peer,
      server: serverOf(contextNameOf(book, zone, peer), peer.server),
    }));
    const last = peers[zone.peers.findIndex(({ server }) => server === zone.server)] ?? zone;
    const server = book.zones.length > 1 ? serverOf(zone.name, last.server) : last.server;
    return { ...zone, server, peers };
  });
  return { ...book, zones };
}

/** Undefined for a file that `skein login` has not written, or that has got other credentials since. */
export function readLoginFile(path: string): LoginFile | undefined {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch {
    // The path names several files.
    return undefined;
  }
  const read = isLoginText(text) ? readYaml(text) : undefined;
  const [document] = read?.ok === true ? read.value : [];
  if (!isObject(document)) return undefined;
  const stored = fieldsIn(document, 'extension', EXTENSION);
  const book = isBook(stored) ? withEditedServers(stored, document) : undefined;
  const original = entriesOf(document['contexts'])
    .map(({ name }) => String(name))
    .filter((name) => fieldsIn(document, 'context', name)['cluster'] === name);
  return { path, text, document, book, maintained: book?.contexts ?? original };
}

export interface BookUpdate {
  readonly book: AddressBook;
  readonly contexts: readonly BookContext[];
  readonly currentContext: string;
  /** The contexts of removed zones, which are not maintained any more. */
  readonly released: readonly BookContext[];
}

/** Pure. */
export function updatedDocument({ document, maintained }: LoginFile, update: BookUpdate): Fields {
  const { book, contexts, currentContext, released } = update;
  const written = [...contexts, ...released];
  const isReplaced = (name: unknown): boolean => written.some((context) => context.name === name);
  const isOfUser = ({ name }: Fields): boolean =>
    !maintained.includes(String(name)) && !isReplaced(name);
  const ownContexts = entriesOf(document['contexts']).filter(isOfUser);
  const used = ownContexts.map(({ name }) => fieldsIn(document, 'context', name)['cluster']);
  const ownClusters = entriesOf(document['clusters']).filter(
    (cluster) =>
      isOfUser(cluster) || (used.includes(cluster['name']) && !isReplaced(cluster['name'])),
  );
  const { namespace } = fieldsIn(document, 'context', document['current-context']);
  const clusterOf = (context: BookContext): Fields => {
    const { 'tls-server-name': _name, ...before } = fieldsIn(document, 'cluster', context.name);
    return { name: context.name, cluster: { ...before, ...clusterFields(context) } };
  };
  const contextOf = ({ name }: BookContext): Fields => {
    const before = fieldsIn(document, 'context', name);
    const inherited =
      name === currentContext || before['cluster'] === undefined ? { namespace } : {};
    return { name, context: { ...before, cluster: name, user: LOGIN_USER, ...inherited } };
  };
  const extension = {
    ownZone: book.ownZone,
    zones: book.zones,
    contexts: contexts.map(({ name }) => name),
    currentContext,
  };
  const next = {
    ...document,
    'current-context': currentContext,
    clusters: [...written.map(clusterOf), ...ownClusters],
    contexts: [...written.map(contextOf), ...ownContexts],
    extensions: [
      ...entriesOf(document['extensions']).filter(({ name }) => name !== EXTENSION),
      { name: EXTENSION, extension },
    ],
  };
  // Drops the fields that are undefined.
  return JSON.parse(JSON.stringify(next)) as Fields;
}

/**
 * Leaves a file alone that is read-only, belongs to another account, or has changed since it was read. Returns why it
 * could not be written otherwise.
 */
export function saveLoginFile(file: LoginFile, update: BookUpdate): string | undefined {
  const next = updatedDocument(file, update);
  if (isDeepStrictEqual(next, file.document)) return undefined;
  let temporary: string | undefined;
  try {
    const path = realpathSync(file.path);
    const { uid, mode } = statSync(path);
    const isWritable = (mode & constants.S_IWUSR) !== 0 && uid === (process.getuid?.() ?? uid);
    if (!isWritable || readFileSync(path, 'utf8') !== file.text) return undefined;
    // Several commands may write at once.
    temporary = `${path}.${process.pid}.part`;
    writeFileSync(temporary, writeYaml(next), { mode: mode & 0o777, flush: true });
    renameSync(temporary, path);
    return undefined;
  } catch (error) {
    if (temporary !== undefined) rmSync(temporary, { force: true });
    return (error as Error).message;
  }
}

// Where a session of a login or a CI credential enters the cluster. A login's kubeconfig is brought up to date.

import { CommandFailure } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { portsOf } from '../command-ports.ts';
import { withCredentials } from '../kubeconfig/credential-program.ts';
import { CREDENTIAL_VARIABLE } from '../kubeconfig/credential-variable.ts';
import { serverOf, type Kubeconfig, type PeerAccess } from '../kubeconfig/kubeconfig.ts';
import { ALL_ZONES_SERVER_NAME, zoneOfServerName } from '../zones/zone-choice.ts';
import { zoneIn, type AddressBook } from './address-book.ts';
import { bookContexts, firstBook, mainContext } from './book-contexts.ts';
import { readLoginFile, saveLoginFile, type BookUpdate, type LoginFile } from './book-file.ts';
import { expiringAddressesWarning } from './credential-addresses.ts';
import { createZoneSearch, type FoundZone, type ZoneSearch } from './zone-search.ts';
import { troubleOf, type OpenPeer } from './zone-visit.ts';
import { warningLine } from '../../shell/warnings.ts';

export interface LoginRequest {
  readonly context?: string | undefined;
  readonly peer?: string | undefined;
  /** Set after a command has changed the machines or zones: all zones are asked. */
  readonly changed?: { readonly removedZone?: string | undefined } | undefined;
}

export interface LoginEntry {
  /** The kubeconfig with the current addresses, and with the credentials of its program. */
  readonly file: Kubeconfig;
  readonly search: ZoneSearch;
  /** The zone that has responded. */
  readonly found: FoundZone;
  /** Whether the kubeconfig is a file of `skein login`. */
  readonly isStored: boolean;
}

interface Surroundings {
  readonly terminal: Terminal;
  readonly open: OpenPeer;
  readonly note: (sentence: string) => void;
}

/** The book, with the zone that the user has chosen through kubectl since Skein last wrote the file. */
function openBook(read: Kubeconfig, current: PeerAccess, stored: LoginFile['book']): AddressBook {
  if (stored === undefined) return firstBook(read, current);
  if (stored.currentContext === current.name) return stored;
  const chosen = zoneIn(stored, zoneOfServerName(current.serverName) ?? stored.ownZone);
  if (chosen === undefined) return stored;
  const zones = stored.zones.map((zone) =>
    zone === chosen ? { ...zone, server: current.server } : zone,
  );
  return { ownZone: chosen.name, zones };
}

function planUpdate(
  before: AddressBook,
  book: AddressBook,
  current: PeerAccess,
  zone: string,
): BookUpdate {
  const contexts = bookContexts(book, zone);
  const ofAll = contexts.find(({ serverName }) => serverName === ALL_ZONES_SERVER_NAME);
  const main = mainContext(book, zoneIn(book, zone)!);
  const { name } = (current.serverName === ALL_ZONES_SERVER_NAME && ofAll) || main;
  const released = before.zones
    .filter((known) => before.zones.length > 1 && zoneIn(book, known.name) === undefined)
    .map((known) => ({ name: known.name, server: known.server, authority: known.authority }));
  return { book, contexts, currentContext: name, released };
}

function updatedKubeconfig(
  read: Kubeconfig,
  login: PeerAccess,
  maintained: readonly string[],
  { contexts, currentContext }: BookUpdate,
): Kubeconfig {
  const { serverName: _name, ...credentials } = login;
  const peers = contexts.map((context): PeerAccess => {
    const before = read.peers.find(({ name }) => name === context.name && name !== currentContext);
    return { ...credentials, ...context, namespace: (before ?? login).namespace };
  });
  const others = read.peers.filter(({ name }) => !maintained.includes(name));
  return { ...read, currentContext, peers: [...peers, ...others] };
}

function changeNote(before: AddressBook, book: AddressBook, found: FoundZone): string | undefined {
  if (before.zones.length > 1 && before.ownZone !== book.ownZone)
    return `Zone ${before.ownZone} has left the federation, so commands go to zone ${book.ownZone} from now on.`;
  if (found.firstFailure === undefined || found.ownFailure !== undefined) return undefined;
  return `Cannot reach ${troubleOf(found.firstFailure)}; using ${found.access.name}.`;
}

/**
 * Undefined for any other kubeconfig, and for a context that Skein does not maintain. Throws if no peer responds, unless
 * the request names a context or a peer.
 */
export async function enterByLogin(
  read: Kubeconfig,
  { context, peer, changed }: LoginRequest,
  { terminal, open, note }: Surroundings,
): Promise<LoginEntry | undefined> {
  const isCredential = read.path === CREDENTIAL_VARIABLE;
  const file = isCredential ? undefined : readLoginFile(read.path);
  const maintained = isCredential ? read.peers.map(({ name }) => name) : (file?.maintained ?? []);
  const current = read.peers.find(({ name }) => name === read.currentContext);
  const isMaintained = [read.currentContext, context ?? read.currentContext].every(
    (name) => maintained.includes(name) || !read.peers.some((known) => known.name === name),
  );
  const isKnownPeer = read.peers.some(({ name }) => name === peer);
  // A published name has no authority of the cluster, and does not depend on a machine.
  if (maintained.length === 0 || !isMaintained || isKnownPeer || current?.authority === undefined)
    return undefined;

  const [login = current] = await withCredentials([current], terminal);
  const before = openBook(read, current, file?.book);
  const search = createZoneSearch(before, login, open);
  const lastZone =
    zoneIn(before, zoneOfServerName(current.serverName) ?? '')?.name ?? before.ownZone;
  const address = peer === undefined ? undefined : serverOf(peer);
  const isExplicit = context !== undefined || peer !== undefined;
  const found: FoundZone | undefined =
    address !== undefined
      ? await search.findAt(address)
      : await search.find(lastZone, changed?.removedZone).catch((error: unknown) => {
          if (isExplicit && error instanceof CommandFailure) return undefined;
          throw error;
        });
  if (found === undefined) return undefined;
  if (file !== undefined)
    await search.checkOthers(found, portsOf(terminal).clock.wallMs(), changed !== undefined);

  const book = search.book();
  const currentZone =
    address === undefined ? found.zone : (zoneIn(book, lastZone)?.name ?? book.ownZone);
  const update = planUpdate(before, book, current, currentZone);
  const problem = file && saveLoginFile(file, update);
  const notes = [
    changeNote(
      before,
      book,
      changed === undefined && !isExplicit ? found : { ...found, firstFailure: undefined },
    ),
    problem &&
      warningLine(
        'stale-addresses',
        `${read.path} did not get the cluster's current addresses: ${problem}`,
      ).trimEnd(),
    isCredential ? expiringAddressesWarning(before, found) : undefined,
  ];
  for (const sentence of notes) if (sentence !== undefined) note(sentence);
  const isStored = file !== undefined;
  return { file: updatedKubeconfig(read, login, maintained, update), search, found, isStored };
}

// Finds the zone to which a login's commands go, and learns the current peers and zones on the way.
//
//   the zone that responded last --works--> it, unless it stands in for the own zone and reports that one working
//                                '--no response, no quorum, or removed--> the next zone

import { CommandFailure, unreachablePeer } from '../../shell/failure.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';
import {
  directServers,
  isCheckDue,
  routesTo,
  withDirectory,
  withOtherZones,
  withZone,
  zoneIn,
  type AddressBook,
} from './address-book.ts';
import { contextAt } from './book-contexts.ts';
import { visitZone, type OpenPeer, type ZoneVisit } from './zone-visit.ts';
import type { DirectoryZone } from '../../../actors/index.ts';

export interface NamedVisit extends ZoneVisit {
  readonly zone: string;
}

export interface FoundZone extends NamedVisit {
  /** Why commands cannot go to the own zone, if this is another one. */
  readonly ownFailure?: CommandFailure | undefined;
}

export interface ZoneSearch {
  readonly book: () => AddressBook;
  /** The addresses of a zone with the login's credentials, the one that responded last first. */
  readonly routes: (zone: string) => readonly PeerAccess[];
  /** Asks each zone once. */
  readonly visit: (zone: string) => Promise<NamedVisit | CommandFailure>;
  /** Throws if no zone responds. `removed` is a zone that may not know of its removal yet. */
  readonly find: (first: string, removed?: string) => Promise<FoundZone>;
  /** Asks only this address, as a peer of each zone in turn, and does not remember it. */
  readonly findAt: (server: string) => Promise<NamedVisit | undefined>;
  /** Asks the other zones for their peers: those that are due, or all. */
  readonly checkOthers: (found: NamedVisit, nowMs: number, isForced: boolean) => Promise<void>;
}

export function createZoneSearch(
  first: AddressBook,
  login: PeerAccess,
  open: OpenPeer,
): ZoneSearch {
  const { serverName: _name, ...credentials } = login;
  const visits = new Map<string, Promise<NamedVisit | CommandFailure>>();
  let book = first;

  const accessAt = (zone: string, server: string): PeerAccess => ({
    ...credentials,
    ...contextAt(book, zoneIn(book, zone)!, server),
  });
  const routes: ZoneSearch['routes'] = (zone) =>
    routesTo(book, zoneIn(book, zone)!).map((server) => accessAt(zone, server));

  const learn = (name: string, visit: ZoneVisit, asked: string | undefined): NamedVisit => {
    const { directory } = visit;
    const zone = zoneIn(book, name)!;
    const index = book.zones.indexOf(zone);
    book =
      directory === undefined
        ? withZone(book, name, { ...zone, server: asked ?? zone.server })
        : withDirectory(book, zone, directory, asked);
    return { ...visit, zone: book.zones[index]!.name };
  };

  /** After a response through another zone, the peers that it has named are tried directly. */
  const visitDirectly = async (name: string, relayed: NamedVisit): Promise<NamedVisit> => {
    const servers = directServers(zoneIn(book, name)!);
    if (servers.length === 0 || servers.includes(relayed.access.server)) return relayed;
    const direct = await visitZone(
      servers.map((server) => accessAt(name, server)),
      open,
    );
    return direct instanceof CommandFailure ? relayed : learn(name, direct, direct.access.server);
  };

  const visitRoutes = async (name: string): Promise<NamedVisit | CommandFailure> => {
    const before = zoneIn(book, name)!.server;
    const visited = await visitZone(routes(name), open);
    if (visited instanceof CommandFailure) return visited;
    const named = learn(name, visited, visited.access.server);
    return visited.access.server === before ? named : visitDirectly(named.zone, named);
  };

  const visit: ZoneSearch['visit'] = (name) => {
    if (!visits.has(name)) visits.set(name, visitRoutes(name));
    return visits.get(name)!;
  };

  const adoptZones = ({ zone, directory }: NamedVisit, removed?: string): void => {
    if (directory?.hasLeader !== true || directory.isRemoved) return;
    const others = directory.otherZones.filter(({ name }) => name !== removed);
    book = withOtherZones(book, zoneIn(book, zone)!, others);
  };

  const find: ZoneSearch['find'] = async (firstZone, removed) => {
    const isRemoved = ({ zone, directory }: NamedVisit): boolean =>
      zone === removed || directory?.isRemoved === true;
    const works = (visited: NamedVisit): boolean =>
      !isRemoved(visited) &&
      visited.directory?.hasLeader !== false &&
      (!visited.isRefused || visited.zone === book.ownZone);
    let found: NamedVisit | undefined;
    for (const name of new Set([firstZone, book.ownZone, ...book.zones.map((zone) => zone.name)])) {
      const visited = await visit(name);
      if (visited instanceof CommandFailure || !works(visited)) continue;
      found = visited;
      adoptZones(found, removed);
      break;
    }
    if (found?.zone === book.ownZone) return found;
    const reported = found?.directory?.otherZones.find(({ name }) => name === book.ownZone);
    if (found !== undefined && reported?.isWorking === false)
      return { ...found, ownFailure: unreachablePeer(`Zone ${book.ownZone} cannot be reached.`) };
    const own = await (visits.get(first.ownZone) ?? visit(book.ownZone));
    if (own instanceof CommandFailure) {
      if (found === undefined) throw own;
      return { ...found, ownFailure: own };
    }
    return own;
  };

  const findAt: ZoneSearch['findAt'] = async (server) => {
    for (const name of new Set([book.ownZone, ...book.zones.map((zone) => zone.name)])) {
      const visited = await visitZone([accessAt(name, server)], open);
      if (visited instanceof CommandFailure) continue;
      const named = learn(name, visited, undefined);
      adoptZones(named);
      return named;
    }
    return undefined;
  };

  const check = async ({ name, addresses }: DirectoryZone, atMs: number): Promise<void> => {
    const before = zoneIn(book, name)!.server;
    const visited = await visit(name);
    if (visited instanceof CommandFailure) return;
    if (visited.access.server === before) await visitDirectly(name, visited);
    const checked = { atMs, addresses: addresses.join() };
    book = withZone(book, name, { ...zoneIn(book, name)!, checked });
  };

  const checkOthers: ZoneSearch['checkOthers'] = async (found, nowMs, isForced) => {
    const due = (found.directory?.otherZones ?? []).filter((other) => {
      const known = zoneIn(book, other.name);
      return (
        known !== undefined && (isForced || isCheckDue(known, other, nowMs)) && other.isWorking
      );
    });
    if (due.length === 0) return;
    await Promise.all([
      visitDirectly(found.zone, found),
      ...due.map((other) => check(other, nowMs)),
    ]);
  };

  return { book: () => book, routes, visit, find, findAt, checkOthers };
}

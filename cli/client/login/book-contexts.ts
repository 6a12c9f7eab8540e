// The kubeconfig contexts of an address book, and the first book of a kubeconfig. Pure.

import type { Kubeconfig, PeerAccess } from '../kubeconfig/kubeconfig.ts';
import { serverNameOf, zoneOfServerName } from '../zones/zone-choice.ts';
import { withSharedContexts } from '../zones/zone-contexts.ts';
import { zoneIn, type AddressBook, type BookPeer, type BookZone } from './address-book.ts';

export type BookContext = Pick<PeerAccess, 'name' | 'server' | 'authority' | 'serverName'>;

/** How a zone is reached at one of its routes. */
export function contextAt(book: AddressBook, zone: BookZone, server: string): BookContext {
  const peer = zone.peers.find((known) => known.server === server);
  return {
    name: peer === undefined ? zone.name || server : contextNameOf(book, zone, peer),
    server,
    authority: zone.authority,
    ...(book.zones.length > 1 && { serverName: serverNameOf(zone.name) }),
  };
}

/** `PEER`, or `PEER.ZONE` if a zone or another zone's peer has that name. */
export function contextNameOf({ zones }: AddressBook, zone: BookZone, { name }: BookPeer): string {
  const isTaken = (other: BookZone): boolean =>
    other.name === name || (other !== zone && other.peers.some((peer) => peer.name === name));
  return zones.length > 1 && zones.some(isTaken) ? `${name}.${zone.name}` : name;
}

/** The context through which the zone has responded last. */
export const mainContext = (book: AddressBook, zone: BookZone): BookContext => ({
  ...contextAt(book, zone, zone.server),
  ...(book.zones.length > 1 && { name: zone.name }),
});

/** One for each peer; with several zones, also those of `skein kubeconfig`. */
export function bookContexts(book: AddressBook, current: string): readonly BookContext[] {
  const ofPeers = book.zones.flatMap((zone) =>
    zone.peers.map((peer) => ({
      ...contextAt(book, zone, peer.server),
      name: contextNameOf(book, zone, peer),
    })),
  );
  const ofZones = book.zones.map((zone) => mainContext(book, zone));
  const first = ofZones[book.zones.indexOf(zoneIn(book, current)!)]!;
  const all = [...(ofZones.length > 1 ? withSharedContexts(ofZones, first) : [first]), ...ofPeers];
  return all.filter(({ name }, index) => all.findIndex((other) => other.name === name) === index);
}

/** The book of a kubeconfig that has none yet, as `skein login` and `skein credential create` write it. */
export function firstBook({ peers }: Kubeconfig, current: PeerAccess): AddressBook {
  const { authority = '', server } = current;
  const zones = peers
    .filter(({ name, serverName }) => zoneOfServerName(serverName) === name)
    .map((zone) => ({
      name: zone.name,
      authority: zone.authority ?? '',
      server: zone.server,
      peers: [],
    }));
  const [first] = zones;
  if (first !== undefined && zones.length > 1)
    return { ownZone: zoneOfServerName(current.serverName) ?? first.name, zones };
  const fellows = peers
    .filter((peer) => peer.authority === authority)
    .map((peer) => ({ name: peer.name, server: peer.server }));
  return { ownZone: '', zones: [{ name: '', authority, server, peers: fellows }] };
}

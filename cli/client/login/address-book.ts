// What a login knows of the peers and zones of its cluster, and how that changes with a zone's directory. Pure.

import type { DirectoryPeer, DirectoryZone, ZoneDirectory } from '../../../actors/index.ts';

/** The most peers of a zone that a kubeconfig names. */
const PEERS_LIMIT = 8;
/** Each zone is asked this often, which also renews the login there. */
const CHECK_INTERVAL_MS = 86_400_000;

export interface BookPeer {
  readonly name: string;
  readonly server: string;
  /** The address that the peer has published. Behind NAT or a tunnel, another one works. */
  readonly advertised?: string | undefined;
}

export interface BookZone {
  /** Empty until a cluster of one zone has told its name. */
  readonly name: string;
  readonly authority: string;
  /** The address that responded last: a peer of this zone, or one of another zone that passes the connection on. */
  readonly server: string;
  readonly peers: readonly BookPeer[];
  /** When the zone was last asked for its peers, and the addresses that its voters had then. */
  readonly checked?: { readonly atMs: number; readonly addresses: string } | undefined;
}

export interface AddressBook {
  /** The zone to which commands go while it works. */
  readonly ownZone: string;
  readonly zones: readonly BookZone[];
}

export const zoneIn = ({ zones }: AddressBook, name: string): BookZone | undefined =>
  zones.find((zone) => zone.name === name);

export const withZone = (book: AddressBook, name: string, next: BookZone): AddressBook => ({
  ownZone: book.ownZone === name ? next.name : book.ownZone,
  zones: book.zones.map((zone) => (zone.name === name ? next : zone)),
});

export const directServers = ({ peers }: BookZone): readonly string[] =>
  peers.map(({ server }) => server);

/** The addresses at which the zone may respond, the most likely first. */
export function routesTo(book: AddressBook, zone: BookZone): readonly string[] {
  const relays = book.zones.map(({ server }) => server);
  return [...new Set([zone.server, ...directServers(zone), ...relays])];
}

const isRelay = (book: AddressBook, zone: BookZone, server: string): boolean =>
  book.zones.some((other) => other !== zone && directServers(other).includes(server));

/** A client that has come by an internal address goes on using those. */
function usesInternal(members: readonly DirectoryPeer[], known: readonly string[]): boolean {
  return members.some(
    ({ server, internalServer = '' }) =>
      server !== internalServer && known.includes(internalServer),
  );
}

function peersFrom(zone: BookZone, directory: ZoneDirectory, asked: string): readonly BookPeer[] {
  const isInternal = usesInternal(directory.peers, [asked, ...directServers(zone)]);
  const members = directory.peers.flatMap(({ name, server, internalServer }): BookPeer[] => {
    const known = zone.peers.find((peer) => peer.name === name);
    const advertised = isInternal ? internalServer : server;
    if (advertised === undefined) return known === undefined ? [] : [known];
    const isUnchanged = known?.advertised === advertised || known?.server === asked;
    return [{ name, server: isUnchanged ? known.server : advertised, advertised }];
  });
  // A peer without a leader may have an outdated list of members.
  const retained = directory.hasLeader
    ? []
    : zone.peers.filter(({ name }) => !members.some((member) => member.name === name));
  return [...members, ...retained];
}

/** The book after a zone has sent its directory. `asked` is the address that responded, if it is worth remembering. */
export function withDirectory(
  book: AddressBook,
  zone: BookZone,
  directory: ZoneDirectory,
  asked: string | undefined,
): AddressBook {
  const members = peersFrom(zone, directory, asked ?? '');
  const isKnown =
    asked === undefined ||
    isRelay(book, zone, asked) ||
    members.some(({ server }) => server === asked);
  const all = members.map((peer) =>
    !isKnown && peer.name === directory.peer ? { ...peer, server: asked } : peer,
  );
  const isGone =
    directServers(zone).includes(zone.server) && !all.some((peer) => peer.server === zone.server);
  const server = asked ?? (isGone ? (all[0] ?? zone).server : zone.server);
  const first = all.filter((peer) => peer.server === server);
  const peers = [...first, ...all.filter((peer) => !first.includes(peer))]
    .slice(0, PEERS_LIMIT)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const name = book.zones.length === 1 ? directory.zone : zone.name;
  const authority = directory.authority || zone.authority;
  return withZone(book, zone.name, { ...zone, name, authority, server, peers });
}

/** Until a zone has been asked, its API is assumed at the address of a voter, on the port of `sibling`. */
function guessServer({ addresses: [address] }: DirectoryZone, sibling: string): string {
  const url = `https://${address?.replace(/\d+$/, new URL(sibling).port || '443')}`;
  return address !== undefined && URL.canParse(url) ? new URL(url).origin : sibling;
}

/** The book with the zones that a member of the federation names. Their authorities are trusted on its word. */
export function withOtherZones(
  book: AddressBook,
  teller: BookZone,
  otherZones: readonly DirectoryZone[],
): AddressBook {
  const others = otherZones.map((other): BookZone => {
    const { name, authority } = other;
    const known = zoneIn(book, name);
    if (known === undefined)
      return { name, authority, server: guessServer(other, teller.server), peers: [] };
    // During a rotation, the zone itself has named its next authority first.
    return known.authority.includes(authority.trim()) ? known : { ...known, authority };
  });
  const zones = [teller, ...others].sort((a, b) => (a.name < b.name ? -1 : 1));
  const hasOwn = zones.some(({ name }) => name === book.ownZone);
  return { ownZone: hasOwn ? book.ownZone : teller.name, zones };
}

export const isCheckDue = (
  { checked }: BookZone,
  { addresses }: DirectoryZone,
  nowMs: number,
): boolean =>
  checked?.addresses !== addresses.join() || Math.abs(nowMs - checked.atMs) > CHECK_INTERVAL_MS;

// Connects this machine's API server to other zones: proxying to them, trusting their users, and the zone's TLS name.

import type { Duplex } from 'node:stream';
import { watchKey, type Store, type StoreView } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import type { OtherZones } from '../../../api/http/zone-proxy.ts';
import { dial } from '../../../node/containers/streams/local-pod-streams.ts';
import { charterKey, charterOf, ownZone, ownZoneKey } from '../../../objects/federation/charter.ts';
import { apiAddressOf, networkOf } from '../../../objects/routing/zone-network.ts';
import { connectToZone } from '../../../objects/federation/cross-zone-connection.ts';
import { ALL_ZONES_SERVER_NAME, serverNameOf } from '../../../objects/federation/server-names.ts';

/** Clients wait 10 s for the TLS handshake, which follows this connection. */
const CONNECT_TIMEOUT_MS = 5_000;

/** The API certificate authorities of all other zones, as PEM by zone. */
export function remoteAuthorities(view: Pick<StoreView, 'get'>): ReadonlyMap<string, string> {
  const self = ownZone(view);
  const others = Object.entries(charterOf(view)?.zones ?? {}).filter(
    ([zone, { apiAuthority }]) => zone !== self && apiAuthority !== '',
  );
  return new Map(others.map(([zone, { apiAuthority }]) => [zone, apiAuthority]));
}

/** The names of this zone's API for certificates: its cluster IP, and its names in a federation. */
export function zoneHosts(view: Pick<StoreView, 'get'>): readonly string[] {
  const self = ownZone(view);
  const names = self === undefined ? [] : [serverNameOf(self), ALL_ZONES_SERVER_NAME];
  return [apiAddressOf(networkOf(view)), ...names];
}

export const remoteApis = (links: FederationLinks, clock: Clock): OtherZones => ({
  names: () => links.zones().map(({ name }) => name),
  open: (zone) =>
    connectToZone(links, clock, { zone, passage: { to: 'api' }, withinMs: CONNECT_TIMEOUT_MS }),
});

/**
 * Calls `changed` when a zone is added or removed, or this zone gets its name. Returns a function that stops watching.
 */
export function watchCharter(store: Store, changed: () => void): () => void {
  const stops = [charterKey, ownZoneKey].map((key) => watchKey(store, key, changed));
  return () => stops.forEach((stop) => stop());
}

/** Connects to this machine's API server for a client in another zone. Undefined while the server is not listening. */
export async function enterApi(api: string): Promise<Duplex | undefined> {
  const { hostname, port } = new URL(api);
  const opened = await dial(hostname.replace(/^\[|\]$/g, ''), Number(port));
  return opened.ok ? opened.value : undefined;
}

// The kubeconfig contexts of a federation: one for each zone at its own address, `all`, and spare routes to them.

import { createClient, type Client } from '../client.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';
import {
  accessTo,
  ALL_ZONES,
  ALL_ZONES_SERVER_NAME,
  serverNameOf,
  silence,
  type KnownZone,
} from './zone-choice.ts';

const PROBE_TIMEOUT_MS = 4_000;

interface ApiVersions {
  readonly serverAddressByClientCIDRs?: readonly { readonly serverAddress?: string }[];
}

/** Undefined if the request fails, or takes too long. */
async function probe<T>(peer: PeerAccess, path: string): Promise<T | undefined> {
  const client = createClient({ peers: [peer], mayMoveOn: false, note: () => undefined });
  const timer = setTimeout(client.close, PROBE_TIMEOUT_MS);
  try {
    return await client.json<T>({ path });
  } catch {
    return undefined;
  } finally {
    clearTimeout(timer);
    client.close();
  }
}

/** The URL at which a peer of the zone serves the API. For an unreachable zone it is a guess. */
async function addressOf(zone: KnownZone, through: PeerAccess): Promise<string | undefined> {
  const isSilent = silence(zone) !== undefined;
  const versions = isSilent ? undefined : await probe<ApiVersions>(through, '/api');
  const own = versions?.serverAddressByClientCIDRs?.[0]?.serverAddress;
  const [, port = '443'] = /:(\d+)$/.exec(own ?? through.server) ?? [];
  // Behind NAT, only the addresses that the zone publishes for federation links can be reached.
  const published = (zone.spec?.addresses ?? []).map((one) => one.replace(/\d+$/, port));
  const servers = [...new Set([...(own === undefined ? [] : [own]), ...published])]
    .filter((address) => URL.canParse(`https://${address}`))
    .map((address) => new URL(`https://${address}`).origin)
    .filter((server) => server !== through.server);
  if (isSilent) return servers[0];
  const probes = servers.map((server) => probe({ ...through, server }, '/version'));
  for (const [at, answered] of probes.entries()) if (await answered) return servers[at];
  return undefined;
}

/** `all`, unless a zone has that name. */
function nameOfAll(zones: readonly string[]): string {
  let name = ALL_ZONES;
  while (zones.includes(name)) name += '-zones';
  return name;
}

/** Adds the context of all zones, and the routes through other zones, to the contexts of each zone. */
export function withSharedContexts<
  Context extends Pick<PeerAccess, 'name' | 'server' | 'authority'>,
>(each: readonly Context[], current: Context): readonly Context[] {
  const all = {
    ...current,
    name: nameOfAll(each.map(({ name }) => name)),
    serverName: ALL_ZONES_SERVER_NAME,
    authority: each.flatMap(({ authority }) => authority?.trim() ?? []).join('\n'),
  };
  const via = (context: Context, first: Context): Context => ({
    ...context,
    name: `${context.name}@${first.name}`,
    server: first.server,
  });
  const spares = each
    .filter((other) => other.server !== current.server)
    .flatMap((other) => [via(all, other), via(current, other), via(other, current)]);
  return [...each, all, ...spares];
}

export interface FederationContexts {
  readonly current: PeerAccess;
  readonly contexts: readonly PeerAccess[];
}

/**
 * With `server`, every context uses that address, which may lead to any peer of any zone. `entry` is the address of the
 * asked peer for those who get the contexts.
 */
export async function federationContexts(
  client: Client,
  zones: readonly KnownZone[],
  { server, entry }: Readonly<Partial<Record<'server' | 'entry', string | undefined>>>,
  note: (sentence: string) => void,
): Promise<FederationContexts> {
  const asked = client.peer();
  const contextOf = async (zone: KnownZone): Promise<PeerAccess> => {
    const { name } = zone.metadata;
    const through = accessTo(zone, asked);
    const access = { ...(through ?? asked), name, serverName: serverNameOf(name) };
    if (server !== undefined || through === undefined)
      return { ...access, server: server ?? entry ?? access.server };
    const own = await addressOf(zone, through);
    if (own === undefined) {
      note(
        `The API of zone ${name} cannot be reached from here: its context goes through ${asked.server}.`,
      );
    } else if (silence(zone) !== undefined) {
      note(`Zone ${name} is unreachable: the address of its context, ${own}, was not checked.`);
    }
    return { ...access, server: own ?? entry ?? asked.server };
  };
  const each = await Promise.all(zones.map(contextOf));
  const current = each[zones.findIndex((zone) => accessTo(zone, asked) === undefined)] ?? each[0]!;
  return { current, contexts: withSharedContexts(each, current) };
}

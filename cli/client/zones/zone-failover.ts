// Continues in another zone of the kubeconfig when the zone of its current context cannot be reached.

import { createClient, type Client, type Request, withApi } from '../client.ts';
import type { CommandPorts } from '../command-ports.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';
import { asFailure, EXIT, unreachablePeer, isUnavailable } from '../../shell/failure.ts';
import type { CommandFailure } from '../../shell/failure.ts';
import { zoneOfServerName } from './zone-choice.ts';

/** The contexts of each zone that have the credentials of `chosen`. */
export function zoneContexts(
  contexts: readonly PeerAccess[],
  chosen: PeerAccess,
): ReadonlyMap<string, readonly PeerAccess[]> {
  const zones = new Map<string, PeerAccess[]>();
  for (const context of contexts) {
    const zone = zoneOfServerName(context.serverName);
    const isSameUser =
      chosen.certificate !== undefined && context.certificate === chosen.certificate;
    if (zone !== undefined && isSameUser) zones.set(zone, [...(zones.get(zone) ?? []), context]);
  }
  return zones;
}

/** Why no peer of the client responds; undefined if one does. */
export async function whyUnreachable(client: Client): Promise<CommandFailure | undefined> {
  try {
    (await client.answer({ path: '/healthz' })).resume();
    return undefined;
  } catch (error) {
    const failure = asFailure(error);
    if (failure.exitCode !== EXIT.unreachable) throw failure;
    return failure;
  }
}

/** The first of the zones that responds. */
export async function firstReachable(
  zones: readonly (readonly [string, readonly PeerAccess[]])[],
  ports?: CommandPorts,
): Promise<{ readonly zone: string; readonly peer: PeerAccess } | undefined> {
  const ask = async ([zone, peers]: (typeof zones)[number]) => {
    // A zone that is alive answers at its own address, which is its first context.
    const client = createClient({
      peers: peers.slice(0, 1),
      mayMoveOn: false,
      note: () => undefined,
      ports,
    });
    const failure = await whyUnreachable(client).finally(client.close);
    return failure === undefined ? { zone, peer: client.peer() } : undefined;
  };
  for (const asked of zones.map(ask)) {
    const found = await asked;
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The resources that mean the same in every zone, and images, which zones fetch from each other. */
const FEDERATION_WIDE =
  /^\/apis\/skein\.dev\/v1\/(zonechanges|moves|evacuations|imagehandovers|loadedimages)\b/;

/** The namespace that a request's path is in, or names. */
export function namespaceIn(path: string): string | undefined {
  const [, namespace] = /^\/apis?\/(?:[^/]+\/){1,2}namespaces\/([^/?]+)/.exec(path) ?? [];
  return namespace && decodeURIComponent(namespace);
}

/** A client that writes only to spread namespaces and to the federation. Any other write was meant for an object of the lost zone. */
export function spreadWritesOnly(client: Client, lost: string, zone: string): Client {
  const check = async ({ method = 'GET', path }: Request): Promise<void> => {
    if (method === 'GET' || /^\/apis\/auth(entication|orization)\.k8s\.io\//.test(path)) return;
    if (FEDERATION_WIDE.test(path)) return;
    const namespace = namespaceIn(path);
    try {
      if (namespace !== undefined)
        return void (await client.api.placements(namespace).get('placement'));
    } catch (error) {
      if (!isUnavailable(error)) throw error;
    }
    throw unreachablePeer(
      `Nothing was changed: zone ${lost} cannot be reached, and this write is not to a spread namespace. ` +
        `To write to zone ${zone} instead, add --zone ${zone}.`,
    );
  };
  return withApi({
    ...client,
    json: async <T>(request: Request, signal?: AbortSignal) =>
      check(request).then(() => client.json<T>(request, signal)),
    stream: async (request, signal) => check(request).then(() => client.stream(request, signal)),
    answer: async (request, signal) => check(request).then(() => client.answer(request, signal)),
  });
}

// The session that most commands need to call a peer: the client, the served kinds, and the namespace.

import type { Arguments } from '../shell/flags.ts';
import type { Client } from './client.ts';
import { createClient } from './client.ts';
import { withCredentials } from '../kubeconfig/credential-program.ts';
import { asFailure, isNotFound, refused } from '../shell/failure.ts';
import type { CommandFailure } from '../shell/failure.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';
import { chooseKubeconfigs, choosePeers, readKubeconfigs } from '../kubeconfig/kubeconfig.ts';
import type { Resources } from './resources.ts';
import { discoverResources } from './resources.ts';
import type { Terminal } from '../shell/terminal.ts';
import { accessTo, knownZones, silence, zoneNamed } from '../federation/zone-choice.ts';

export interface Session {
  readonly client: Client;
  /** The served resources, requested only once. */
  readonly resources: () => Promise<Resources>;
  /** From --namespace, or from the context. */
  readonly namespace: string;
  /** With `--zone all`: every zone. */
  readonly parts?: readonly ZonePart[];
  readonly close: () => void;
}

export interface ZonePart {
  readonly zone: string;
  /** A failure if the zone cannot be reached. */
  readonly client: Client | CommandFailure;
}

interface PeerObject {
  readonly status?: { readonly api?: string };
}

/** Asks the known peers for the address of the peer with this name. */
async function locate(peers: readonly PeerAccess[], name: string, note: (message: string) => void) {
  const client = createClient({ peers, mayMoveOn: true, note });
  try {
    const path = `/apis/skein.dev/v1/peers/${encodeURIComponent(name)}`;
    const { status } = await client.json<PeerObject>({ path });
    if (status?.api !== undefined && status.api !== '') {
      return { ...client.peer(), name, server: status.api };
    }
    throw refused(`The peer ${name} publishes no API address. Use --peer HOST:PORT.`);
  } catch (error) {
    if (!isNotFound(error)) throw asFailure(error);
    throw refused(`There is no peer ${JSON.stringify(name)}. \`skein peers\` lists them.`);
  } finally {
    client.close();
  }
}

/** The value of --zone that means every zone. */
export const ALL_ZONES = 'all';

/** For each zone, a client or the reason why the zone cannot be reached. */
async function partsOf(
  client: Client,
  note: (message: string) => void,
): Promise<readonly ZonePart[]> {
  const zones = await knownZones(client);
  return zones.map((zone) => {
    const access = accessTo(zone, client.peer());
    const asked =
      access === undefined ? client : createClient({ peers: [access], mayMoveOn: false, note });
    return { zone: zone.metadata.name, client: silence(zone) ?? asked };
  });
}

/** The client for the named zone. For the given client's own zone, the given client is returned. */
async function clientFor(
  zone: string,
  client: Client,
  note: (message: string) => void,
): Promise<Client> {
  const found = await zoneNamed(client, zone);
  const failure = silence(found);
  if (failure !== undefined) throw failure;
  const access = accessTo(found, client.peer());
  return access === undefined ? client : createClient({ peers: [access], mayMoveOn: false, note });
}

/**
 * Finds the kubeconfig and the peer. A peer is contacted only for --zone, or when --peer names a peer that the
 * kubeconfig lacks.
 */
export async function openSession(
  args: Pick<Arguments, 'text'>,
  terminal: Terminal,
): Promise<Session> {
  const note = (message: string): void => terminal.err(`${message}\n`);
  const file = readKubeconfigs(chooseKubeconfigs(args.text('kubeconfig'), terminal));
  const choice = choosePeers(file, { context: args.text('context'), peer: args.text('peer') });
  const known = await withCredentials(choice.peers, terminal);
  const peers =
    choice.unknownName === undefined ? known : [await locate(known, choice.unknownName, note)];
  const first = createClient({ peers, mayMoveOn: !choice.isExplicit, note });
  const zone = args.text('zone');
  const isOne = zone !== undefined && zone !== ALL_ZONES;
  const client = isOne ? await clientFor(zone, first, note) : first;
  const parts = zone === ALL_ZONES ? await partsOf(first, note) : undefined;
  let discovered: Promise<Resources> | undefined;
  return {
    client,
    resources: () => (discovered ??= discoverResources(client)),
    namespace: args.text('namespace') ?? peers[0]!.namespace,
    ...(parts !== undefined && { parts }),
    close: () => {
      first.close();
      client.close();
      for (const part of parts ?? []) if ('close' in part.client) part.client.close();
    },
  };
}

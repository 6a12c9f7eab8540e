// The session that most commands need to call a peer: the client, the served kinds, and the namespace.

import type { Arguments } from '../shell/flags.ts';
import type { Client } from './client.ts';
import {
  asFailure,
  CommandFailure,
  isForbidden,
  refused,
  unreachablePeer,
} from '../shell/failure.ts';
import { loadKubeconfig, type PeerAccess } from './kubeconfig/kubeconfig.ts';
import { withHomeZoneWrites } from './login/home-zone-writes.ts';
import { enterByLogin, type LoginEntry } from './login/login-entry.ts';
import { discoverResources, type Resources } from './resources.ts';
import type { Terminal } from '../shell/terminal.ts';
import type { ZoneMode } from './zones/command-zones.ts';
import {
  accessTo,
  ALL_ZONES,
  ALL_ZONES_SERVER_NAME,
  knownZones,
  serverNameOf,
  silence,
} from './zones/zone-choice.ts';
import { spreadWritesOnly } from './zones/zone-failover.ts';
import { createClients, type Clients } from './session-clients.ts';
import { entryOf, peersOfZone, type Entry } from './session-entry.ts';
import { warningLine } from '../shell/warnings.ts';

export interface Session {
  readonly client: Client;
  /** The served resources, requested only once. */
  readonly resources: () => Promise<Resources>;
  /** From --namespace, or from the context. */
  readonly namespace: string;
  /** With `--zone all`, for commands that ask each zone: every zone. */
  readonly parts?: readonly ZonePart[];
  /** A client whose peer merges all zones. */
  readonly merged: () => Client;
  /** A client of another zone, through this peer. Throws if that zone cannot be reached. */
  readonly inZone: (zone: string) => Promise<Client>;
  /** Whether a response so far has covered several zones. */
  readonly isMerged: () => boolean;
  /** Whether a response has lacked a zone that was unreachable. */
  readonly isPartial: () => boolean;
  /** The exit code for zones that were asked for and are missing from a merged response. */
  readonly missingCode: () => number;
  /** Undefined unless the kubeconfig is a file of `skein login`. */
  readonly login: () => LoginEntry | undefined;
  /** After a change of the machines or zones: brings the kubeconfig of a login up to date. Never rejects. */
  readonly updateLogin: (removedZone?: string) => Promise<void>;
  readonly close: () => void;
}

/** What an operation works with. It gets its options as typed values, and never sees the command line. */
export interface OperationContext {
  readonly client: Client;
  readonly terminal: Terminal;
}

export interface ZonePart {
  readonly zone: string;
  /** A failure if the zone cannot be reached. */
  readonly client: Client | CommandFailure;
}

/** For each zone, a client or the reason why the zone cannot be reached. */
async function partsOf(
  { peers, contexts, failover }: Entry,
  { open }: Clients,
): Promise<readonly ZonePart[]> {
  const first = open(peers);
  try {
    const zones = await knownZones(first);
    return zones.map((zone) => {
      const { name } = zone.metadata;
      const isOfAll = first.peer().serverName === ALL_ZONES_SERVER_NAME;
      const own = isOfAll ? { ...first.peer(), serverName: serverNameOf(name) } : undefined;
      const access = accessTo(zone, first.peer()) ?? own;
      return { zone: name, client: silence(zone) ?? (access ? open([access]) : first) };
    });
  } catch (error) {
    // A user of another zone may not list the zones here, but their kubeconfig names them.
    if (!isForbidden(error) || contexts.size === 0) throw error;
    return [...contexts].map(([zone, accesses]) => ({
      zone,
      client: zone === failover?.lost ? failover.why : open(accesses),
    }));
  }
}

function clientFor(zone: string, parts: readonly ZonePart[]): Client {
  const { client } = parts.find((part) => part.zone === zone) ?? {};
  if (client instanceof CommandFailure) throw client;
  if (client !== undefined) return client;
  throw refused(`There is no zone ${JSON.stringify(zone)}. \`skein zones\` lists them.`);
}

/** The session for one zone of a session with `--zone all`. Throws if the zone cannot be reached. */
export function sessionIn({ parts = [], ...session }: Session, zone: string): Session {
  const client = clientFor(zone, parts);
  let discovered: Promise<Resources> | undefined;
  const resources = (): Promise<Resources> => (discovered ??= discoverResources(client));
  return { ...session, client, resources, close: () => undefined };
}

/**
 * Finds the kubeconfig and the peer. A peer is contacted only for a login, for --zone, for a kubeconfig with several
 * zones, or when --peer names a peer that the kubeconfig lacks.
 */
export async function openSession(
  args: Pick<Arguments, 'text'>,
  terminal: Terminal,
  mode?: ZoneMode,
): Promise<Session> {
  const clients = createClients(terminal);
  try {
    const entry = await entryOf(args, terminal, clients);
    const { peers, failover } = entry;
    const namespace = args.text('namespace') ?? peers[0]!.namespace;
    let { login } = entry;
    const inZone = async (zone: string): Promise<Client> => {
      const isFree = login !== undefined && args.text('peer') === undefined;
      const own = isFree ? await peersOfZone(login!, zone) : undefined;
      if (own === undefined) return clientFor(zone, await partsOf(entry, clients));
      if (own instanceof CommandFailure)
        throw unreachablePeer(`Zone ${zone} cannot be reached. ${own.message}`);
      return clients.open(own);
    };
    const withOwnRights = (client: Client): Client =>
      login === undefined ? client : withHomeZoneWrites(client, inZone);
    const updateLogin = async (removedZone?: string): Promise<void> => {
      if (login?.isStored !== true) return;
      const surroundings = { terminal, open: clients.openPeer, note: clients.note };
      try {
        const read = loadKubeconfig(args.text('kubeconfig'), terminal);
        login = (await enterByLogin(read, { changed: { removedZone } }, surroundings)) ?? login;
      } catch (error) {
        clients.note(
          warningLine(
            'stale-addresses',
            `the login has not learned of this change: ${asFailure(error).message}`,
          ).trimEnd(),
        );
      }
    };
    const scoped = (zones: PeerAccess['zones']): Client => {
      const client = clients.open(peers.map((peer) => ({ ...peer, ...(zones && { zones }) })));
      return failover ? spreadWritesOnly(client, failover.lost, failover.zone) : client;
    };
    const zone = args.text('zone');
    const isMerging = zone === ALL_ZONES && (mode === 'spread' || mode === 'merged');
    const parts = zone === ALL_ZONES && !isMerging ? await partsOf(entry, clients) : undefined;
    const unnamed = isMerging ? 'all' : mode === 'spread' ? 'spread' : undefined;
    const client = withOwnRights(
      zone === undefined || zone === ALL_ZONES ? scoped(unnamed) : await inZone(zone),
    );
    let discovered: Promise<Resources> | undefined;
    return {
      client,
      resources: () => (discovered ??= discoverResources(client)),
      namespace,
      ...(parts !== undefined && { parts }),
      merged: () => scoped('all'),
      inZone,
      login: () => (login?.isStored === true ? login : undefined),
      updateLogin,
      isMerged: () => clients.seen.isMerged,
      isPartial: () => clients.seen.isPartial,
      missingCode: () => clients.seen.code,
      close: clients.close,
    };
  } catch (error) {
    clients.close();
    throw error;
  }
}

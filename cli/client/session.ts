// The session that most commands need to call a peer: the client, the served kinds, and the namespace.

import { peerServers } from './peer-servers.ts';
import type { IncomingMessage } from 'node:http';
import type { Arguments } from '../shell/flags.ts';
import { createClient, type Client, type ClientOptions } from './client.ts';
import { withCredentials } from './kubeconfig/credential-program.ts';
import {
  asFailure,
  CommandFailure,
  EXIT,
  isForbidden,
  isNotFound,
  refused,
} from '../shell/failure.ts';
import {
  choosePeers,
  folderKubeconfig,
  loadKubeconfig,
  precedenceNote,
  type PeerAccess,
} from './kubeconfig/kubeconfig.ts';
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
  zoneOfServerName,
} from './zones/zone-choice.ts';
import {
  firstReachable,
  spreadWritesOnly,
  whyUnreachable,
  zoneContexts,
} from './zones/zone-failover.ts';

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

/** Asks the known peers for the address of the peer with this name. */
async function locate(
  peers: readonly PeerAccess[],
  name: string,
  options: Pick<ClientOptions, 'note' | 'ports'>,
) {
  const client = createClient({ ...options, peers, mayMoveOn: true });
  try {
    const { status } = await client.api.peers.get(name);
    if (status.api !== undefined && status.api !== '') {
      const listed =
        status.publicApi === undefined ? [] : await peerServers(client, 'here').catch(() => []);
      return {
        ...client.peer(),
        name,
        server: listed.find((one) => one.name === name)?.server ?? status.api,
      };
    }
    throw refused(`The peer ${name} publishes no API address. Use --peer HOST:PORT.`);
  } catch (error) {
    if (!isNotFound(error)) throw asFailure(error);
    throw refused(`There is no peer ${JSON.stringify(name)}. \`skein peers\` lists them.`);
  } finally {
    client.close();
  }
}

/** The clients of one session, and what their responses have said about zones. */
function createClients(terminal: Terminal) {
  const opened: Client[] = [];
  const noted = new Set<string>();
  const seen = { knowsZones: false, isMerged: false, isPartial: false, code: EXIT.done as number };
  const note = (message: string): void => {
    // Each request of a command would repeat the same warning.
    if (noted.has(message)) return;
    noted.add(message);
    terminal.err(`${message}\n`);
  };
  const observe = (isAll: boolean, { headers }: IncomingMessage): void => {
    const zones = headers['skein-zones'];
    const missing = headers['skein-missing-zones'];
    seen.isMerged ||= zones?.includes(',') === true;
    seen.isPartial ||= missing?.includes('=unreachable') === true;
    if (!isAll) return;
    // A proxied stream, such as a pod's log, has only the headers of its source.
    seen.knowsZones ||= zones !== undefined;
    if (!seen.knowsZones) {
      throw refused(
        'This peer runs a release that cannot merge zones: upgrade it, or use --zone NAME.',
      );
    }
    if (missing !== undefined) {
      seen.code ||= missing.includes('=unreachable') ? EXIT.unreachable : EXIT.refused;
    }
  };
  const open = (peers: readonly PeerAccess[], mayMoveOn = true): Client => {
    const isAll = peers[0]!.zones === 'all' || peers[0]!.serverName === ALL_ZONES_SERVER_NAME;
    const onResponse = (response: IncomingMessage): void => observe(isAll, response);
    opened.push(createClient({ peers, mayMoveOn, note, onResponse, ports: terminal.ports }));
    return opened.at(-1)!;
  };
  return { open, note, seen, close: () => opened.forEach((client) => client.close()) };
}

type Clients = ReturnType<typeof createClients>;

/** Where a session enters the federation. */
interface Entry {
  /** The peers to ask, the best first. */
  readonly peers: readonly PeerAccess[];
  /** The kubeconfig's contexts of each zone. */
  readonly contexts: ReadonlyMap<string, readonly PeerAccess[]>;
  /** Set if the peers are of another zone than the current context. */
  readonly failover?: {
    readonly lost: string;
    readonly zone: string;
    readonly why: CommandFailure;
  };
}

async function entryOf(
  args: Pick<Arguments, 'text'>,
  terminal: Terminal,
  { open, note }: Clients,
): Promise<Entry> {
  const { ports } = terminal;
  const flag = args.text('kubeconfig');
  const read = loadKubeconfig(flag, terminal);
  const foundIn = folderKubeconfig(flag, terminal);
  const file =
    foundIn === undefined
      ? read
      : { ...read, peers: read.peers.map((peer) => ({ ...peer, foundIn })) };
  const choice = choosePeers(file, { context: args.text('context'), peer: args.text('peer') });
  const precedence = precedenceNote(flag, terminal, choice.peers[0]!);
  if (precedence !== undefined) note(precedence);
  const known = await withCredentials(choice.peers, terminal);
  const peers =
    choice.unknownName === undefined
      ? known
      : [await locate(known, choice.unknownName, { note, ports })];
  const contexts = zoneContexts(file.peers, peers[0]!);
  const lost = zoneOfServerName(peers[0]!.serverName);
  if (choice.isExplicit || lost === undefined || contexts.size < 2) return { peers, contexts };
  const own = open(peers);
  const why = await whyUnreachable(own);
  if (why === undefined) return { peers: [...new Set([own.peer(), ...peers])], contexts };
  const found = await firstReachable(
    [...contexts].filter(([zone]) => zone !== lost),
    ports,
  );
  if (found === undefined) throw why;
  note(`Zone ${lost} cannot be reached; asking zone ${found.zone} instead.`);
  const peer = { ...found.peer, namespace: peers[0]!.namespace };
  return { peers: [peer], contexts, failover: { lost, zone: found.zone, why } };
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
 * Finds the kubeconfig and the peer. A peer is contacted only for --zone, for a kubeconfig with several zones, or when
 * --peer names a peer that the kubeconfig lacks.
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
    const scoped = (zones: PeerAccess['zones']): Client => {
      const client = clients.open(peers.map((peer) => ({ ...peer, ...(zones && { zones }) })));
      return failover ? spreadWritesOnly(client, failover.lost, failover.zone) : client;
    };
    const zone = args.text('zone');
    const isMerging = zone === ALL_ZONES && (mode === 'spread' || mode === 'merged');
    const parts = zone === undefined || isMerging ? undefined : await partsOf(entry, clients);
    const unnamed = isMerging ? 'all' : mode === 'spread' ? 'spread' : undefined;
    const client = parts && zone !== ALL_ZONES ? clientFor(zone!, parts) : scoped(unnamed);
    let discovered: Promise<Resources> | undefined;
    return {
      client,
      resources: () => (discovered ??= discoverResources(client)),
      namespace: args.text('namespace') ?? peers[0]!.namespace,
      ...(parts !== undefined && zone === ALL_ZONES && { parts }),
      merged: () => scoped('all'),
      inZone: async (other) => clientFor(other, await partsOf(entry, clients)),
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

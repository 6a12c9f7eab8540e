// Chooses the peers at which a session enters the cluster, in another zone if its own cannot be reached.

import { peerServers } from './peer-servers.ts';
import type { Arguments } from '../shell/flags.ts';
import { createClient, type ClientOptions } from './client.ts';
import { withCredentials } from './kubeconfig/credential-program.ts';
import { asFailure, CommandFailure, isNotFound, refused } from '../shell/failure.ts';
import {
  choosePeers,
  folderKubeconfig,
  loadKubeconfig,
  precedenceNote,
  serverOf,
  type Choice,
  type Kubeconfig,
  type PeerAccess,
} from './kubeconfig/kubeconfig.ts';
import { zoneIn } from './login/address-book.ts';
import { enterByLogin, type LoginEntry, type LoginRequest } from './login/login-entry.ts';
import type { Terminal } from '../shell/terminal.ts';
import { ALL_ZONES_SERVER_NAME, zoneOfServerName } from './zones/zone-choice.ts';
import { firstReachable, whyUnreachable, zoneContexts } from './zones/zone-failover.ts';

import type { Clients } from './session-clients.ts';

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

/** Where a session enters the federation. */
export interface Entry {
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
  /** Set for a login or a credential for CI, once a peer has responded. */
  readonly login?: LoginEntry | undefined;
}

/** The peers of a login's zone, if one of them responds. Its own routes do not depend on the links between zones. */
export async function peersOfZone(
  { search }: LoginEntry,
  zone: string,
): Promise<readonly PeerAccess[] | CommandFailure | undefined> {
  if (zoneIn(search.book(), zone) === undefined) return undefined;
  const visit = await search.visit(zone);
  return visit instanceof CommandFailure ? visit : search.routes(zone);
}

/** Undefined if the kubeconfig's contexts decide alone. */
async function entryOfLogin(
  login: LoginEntry,
  { context, peer }: LoginRequest,
  choice: Choice,
  { note }: Clients,
): Promise<Omit<Entry, 'contexts'> | undefined> {
  const { found, search } = login;
  const { serverName, namespace } = choice.peers[0]!;
  if (peer !== undefined)
    return serverOf(peer) === undefined ? undefined : { peers: [{ ...found.access, namespace }] };
  if (context !== undefined) {
    const peers = zoneOfServerName(serverName) === context && (await peersOfZone(login, context));
    if (peers instanceof CommandFailure) throw peers;
    return peers ? { peers: peers.map((access) => ({ ...access, namespace })) } : undefined;
  }
  if (serverName === ALL_ZONES_SERVER_NAME) return { peers: choice.peers };
  const peers = search.routes(found.zone);
  if (found.ownFailure === undefined) return { peers };
  const lost = search.book().ownZone;
  note(`Zone ${lost} is unreachable or has no quorum; asking zone ${found.zone} instead.`);
  return { peers, failover: { lost, zone: found.zone, why: found.ownFailure } };
}

/** A context that the file lacks may be one that the login is about to learn. */
const firstPeerOf = (file: Kubeconfig, { context, peer }: LoginRequest): PeerAccess =>
  file.peers.find(({ name }) => name === (peer ?? context ?? file.currentContext)) ??
  file.peers.find(({ name }) => name === file.currentContext) ??
  file.peers[0]!;

export async function entryOf(
  args: Pick<Arguments, 'text'>,
  terminal: Terminal,
  clients: Clients,
): Promise<Entry> {
  const { open, openPeer, note } = clients;
  const { ports } = terminal;
  const flag = args.text('kubeconfig');
  const read = loadKubeconfig(flag, terminal);
  const foundIn = folderKubeconfig(flag, terminal);
  const request = { context: args.text('context'), peer: args.text('peer') };
  const precedence = precedenceNote(flag, terminal, firstPeerOf(read, request));
  if (precedence !== undefined) note(precedence);
  const login =
    foundIn === undefined
      ? await enterByLogin(read, request, { terminal, open: openPeer, note })
      : undefined;
  const file =
    foundIn === undefined
      ? (login?.file ?? read)
      : { ...read, peers: read.peers.map((peer) => ({ ...peer, foundIn })) };
  const choice = choosePeers(file, request);
  const entry = login && (await entryOfLogin(login, request, choice, clients));
  if (entry !== undefined)
    return { ...entry, contexts: zoneContexts(file.peers, entry.peers[0]!), login };
  const known = await withCredentials(choice.peers, terminal);
  const peers =
    choice.unknownName === undefined
      ? known
      : [await locate(known, choice.unknownName, { note, ports })];
  const contexts = zoneContexts(file.peers, peers[0]!);
  const lost = zoneOfServerName(peers[0]!.serverName);
  if (choice.isExplicit || lost === undefined || contexts.size < 2)
    return { peers, contexts, login };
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

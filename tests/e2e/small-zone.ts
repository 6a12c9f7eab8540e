// A test zone of real peers on loopback, which start and stop individually, each with its own flags.

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { removeVarLogs } from '../../actors/node/containers/cri/var-log.ts';
import type { Client } from '../../cli/client/client.ts';
import type { ChildPeer, Exit, Ready } from '../../cli/machines/demo/child-peer.ts';
import { startPeerProcess } from './peer-process.ts';
import { clientOf } from '../../cli/machines/demo/demo-cluster.ts';
import { readKubeconfig } from '../../cli/client/kubeconfig/kubeconfig.ts';
import { HANG_MS } from '../timeouts.ts';
import { somePorts } from '../some-ports.ts';
import { createNamespace, run, temporaryDirectory, untilLed, type Ran } from './cluster.ts';
import { PROGRAM } from '../program.ts';
import { unmountBelow } from '../../actors/node/containers/volumes/disk/mount-table.ts';
import { eventually } from '../until.ts';
import type { PeerStatus } from '../../actors/index.ts';

/** The polling interval. */
const PACE_MS = 25;

/** Runs any test with light peers: all that join after this many. */
const FULL_PEERS = process.env['SKEIN_FULL_PEERS'];

export const fullPeerSettings = (count: number | undefined): string =>
  JSON.stringify({
    apiVersion: 'skein.dev/v1',
    kind: 'FullPeerSettings',
    metadata: { name: 'zone' },
    spec: { count },
  });

interface ZonePeer {
  readonly child: ChildPeer;
  readonly ready: Ready;
  /** Its API as it is reached from here. */
  readonly server: string;
  readonly client: Client;
  /** The text that the client was made of. */
  readonly kubeconfig: string;
}

/** Where a peer runs, and how a test reaches it there. */
export interface PeerPlace {
  /** The command prefix that runs a program there. */
  readonly inside: readonly string[];
  /** The prefix for client commands, if they run elsewhere. */
  readonly beside?: readonly string[];
  /** Flags for where the peer listens and how its pods run. */
  readonly words: readonly string[];
  /** Maps the peer's own API URL to a URL that is reachable from the test. */
  readonly reach: (api: string) => Promise<string>;
}

const onLoopback = async (): Promise<PeerPlace> => {
  const [mesh, api] = await somePorts(2);
  return {
    inside: [],
    words: [`--mesh-listen=127.0.0.1:${mesh}`, `--api-listen=127.0.0.1:${api}`],
    reach: (url) => Promise.resolve(url),
  };
};

export interface SmallZone {
  /**
   * Bootstraps the zone, joins it, or restarts; resolves when the peer is ready. With a token it joins even if it was a
   * member before.
   */
  readonly start: (name: string, words?: readonly string[], token?: string) => Promise<void>;
  /** From its next start on, that peer runs this build of `skein`, and its pods outlive it. */
  readonly install: (name: string, program: string) => void;
  readonly directoryOf: (name: string) => string;
  /** `https://HOST:PORT`, as it is reached from here. */
  readonly apiOf: (name: string) => string;
  /** What it wrote to standard error since it started last. */
  readonly logOf: (name: string) => string;
  /** SIGTERM; resolves when the peer has stopped gracefully. */
  readonly stop: (name: string) => Promise<void>;
  /** With the administrator's certificate as it is now: short-lived ones are renewed. */
  readonly at: (name: string) => Client;
  readonly status: (name: string) => Promise<PeerStatus['status']>;
  /** The leader according to the peer `asked`. Waits until there is one. */
  readonly leader: (asked: string) => Promise<string>;
  /** Runs `skein` against that peer, from where the peer runs. */
  readonly skein: (name: string, words: readonly string[], input?: string) => Promise<Ran>;
  /** SIGKILL; resolves when it is gone. */
  readonly kill: (name: string) => Promise<void>;
  /** The peers that have exited. */
  readonly stopped: () => readonly string[];
  readonly pidOf: (name: string) => number;
  readonly exited: (name: string) => Promise<Exit>;
  readonly end: () => Promise<void>;
}

/** How many characters of its log are shown when a peer does not become ready. */
const LAST_LETTERS = 2_000;

/**
 * Starts no peer. The first peer that is started bootstraps the zone. A given `directory` may have the data of members
 * already, and is left to the caller.
 */
export function createSmallZone(
  placeOf: (name: string) => Promise<PeerPlace> = onLoopback,
  directory?: string,
): SmallZone {
  const { path, remove } =
    directory === undefined ? temporaryDirectory() : { path: directory, remove: () => undefined };
  const peers = new Map<string, ZonePeer>();
  const known = new Map<string, Ready>();
  /** A peer comes back where it was. */
  const places = new Map<string, PeerPlace>();
  const programs = new Map<string, string>();
  let token: string | undefined;

  const living = (): string[] =>
    [...peers.keys()].filter((name) => !peers.get(name)!.child.hasExited());

  const logOf = (name: string): string => readFileSync(join(path, `${name}.log`), 'utf8');

  const wordsOf = (name: string, place: PeerPlace, words: readonly string[]): readonly string[] => {
    const all = [...place.words, ...words];
    const hasDriver = all.some((word) => /^--(witness|driver)\b/.test(word));
    const own = [`--data=${join(path, name)}`];
    if (!all.some((word) => word.startsWith('--name='))) own.push(`--name=${name}`);
    if (!programs.has(name)) own.push('--stop-pods');
    return [...own, ...(hasDriver ? [] : ['--driver=process']), ...all];
  };

  /** Creates the client from the current kubeconfig. */
  const connect = (name: string, peer: Omit<ZonePeer, 'client' | 'kubeconfig'>): Client => {
    const { child, ready, server } = peer;
    const kubeconfig = readFileSync(ready.kubeconfig, 'utf8');
    const before = peers.get(name);
    if (before?.child === child && before.kubeconfig === kubeconfig) return before.client;
    before?.client.close();
    const [access] = readKubeconfig(ready.kubeconfig).peers;
    const client = clientOf({ ...access!, server });
    peers.set(name, { child, ready, server, client, kubeconfig });
    return client;
  };

  const makeToken = async (member: string): Promise<string> => {
    if (FULL_PEERS !== undefined)
      await insist(() => ask(member, ['create', '-f', '-'], fullPeerSettings(Number(FULL_PEERS))));
    // All peers of the zone join with this token.
    const words = ['token', 'create', '--admin', '--uses=1000', '--ttl=24h'];
    return (await insist(() => ask(member, words))).out.trim();
  };

  const start = async (
    name: string,
    words: readonly string[] = [],
    given?: string,
  ): Promise<void> => {
    const [member] = living();
    const isMember = known.has(name) || existsSync(join(path, name, 'membership.json'));
    const isJoining = member !== undefined && (given !== undefined || !isMember);
    if (isJoining && given === undefined) {
      token ??= await makeToken(member);
    }
    const verb = isJoining ? ['join', known.get(member)!.mesh, '--token=-'] : ['up'];
    const place = places.get(name) ?? (await placeOf(name));
    places.set(name, place);
    const child = startPeerProcess({
      name,
      inside: place.inside,
      program: programs.get(name) ?? PROGRAM,
      args: [...verb, ...wordsOf(name, place, words)],
      logFile: join(path, `${name}.log`),
      ...(isJoining ? { input: given ?? token! } : {}),
    });
    // The log is deleted with the zone's directory.
    const ready = await child.ready.catch((error: Error) => {
      error.message += `\n${logOf(name).slice(-LAST_LETTERS)}`;
      throw error;
    });
    known.set(name, ready);
    connect(name, { child, ready, server: await place.reach(ready.api) });
  };

  const ask = (name: string, words: readonly string[], input = ''): Promise<Ran> => {
    const { inside, beside = inside } = places.get(name)!;
    const [program, ...others] = [...beside, process.execPath, PROGRAM];
    const environment = { SKEIN_KUBECONFIG: known.get(name)!.kubeconfig };
    return run(program, [...others, ...words], environment, input);
  };
  const at = (name: string): Client => connect(name, peers.get(name)!);
  const status = async (name: string): Promise<PeerStatus['status']> =>
    (await at(name).api.peerStatuses.get('self')).status;

  return {
    start,
    install: (name, program) => void programs.set(name, program),
    at,
    status,
    leader: (asked) => untilLed(() => status(asked)),
    skein: ask,
    kill: async (name) => {
      const { child } = peers.get(name)!;
      process.kill(child.pid, 'SIGKILL');
      await child.exited;
    },
    directoryOf: (name) => join(path, name),
    apiOf: (name) => peers.get(name)!.server,
    logOf,
    stop: async (name) => {
      assert.ok(await peers.get(name)!.child.stop(), `${name} had to be killed`);
    },
    stopped: () => [...peers.keys()].filter((name) => !living().includes(name)),
    pidOf: (name) => peers.get(name)!.child.pid,
    exited: (name) => peers.get(name)!.child.exited,
    end: async () => {
      for (const { client } of peers.values()) client.close();
      const ended = await Promise.all([...peers.values()].map(({ child }) => child.stop()));
      for (const name of peers.keys()) removeVarLogs(join(path, name, 'engine', 'logs'));
      await unmountBelow(path);
      assert.ok(ended.every(Boolean), 'a peer had to be killed');
      remove();
    },
  };
}

/**
 * Retries an idempotent command until it succeeds. On a busy machine a zone may answer late or briefly have no leader.
 */
export const insist = (command: () => Promise<Ran>): Promise<Ran> =>
  eventually(command, ({ code }) => code === 0);

/** Until a write gets through at `at`. */
export async function untilWritten(at: () => Client): Promise<void> {
  const began = performance.now();
  for (let attempt = 0; ; attempt++) {
    const name = `written-${Math.round(began)}-${attempt}`;
    const done = await createNamespace(at(), name).catch((error: Error) => error);
    if (!(done instanceof Error)) return;
    if (performance.now() - began > HANG_MS) throw done;
    await delay(PACE_MS);
  }
}

// The demo cluster: three peers on this machine, in one zone or in one zone each. Joins, restarts and stops the peers.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient, type Client } from '../../client/client.ts';
import { refused } from '../../shell/failure.ts';
import { kubeconfigText } from '../../client/kubeconfig/kubeconfig-text.ts';
import { readKubeconfig, type PeerAccess } from '../../client/kubeconfig/kubeconfig.ts';
import { startChild, type ChildPeer, type Ready } from './child-peer.ts';
import { choosePorts, keepPorts, type PinnedPorts, type PortPlan } from './ports.ts';
import type { NewTokenStatus } from '../../../actors/index.ts';

export const PEER_NAMES = ['peer-1', 'peer-2', 'peer-3'] as const;

const ZONE = 'home';
/** The zone names for a demo with one zone per peer, in the order of the peers. */
export const DEMO_ZONES = ['office', 'paris', 'aws'] as const;
/** The file that a peer writes when it becomes a member; after that it needs no token. */
const MEMBERSHIP_FILE = 'membership.json';
/** How long a peer has to start when it is only restarted to end its pods. */
const REVIVE_MS = 60_000;

export interface DemoClusterOptions {
  /** The directory `.skein`, with a folder for each peer, their logs, the kubeconfig and the ports. */
  readonly directory: string;
  /** The path of the kubeconfig. Default: in `directory`. */
  readonly kubeconfig?: string;
  readonly program: string;
  readonly pinned: PinnedPorts;
  /** Each peer creates a zone of its own, and the zones are federated. */
  readonly hasZones?: boolean;
  readonly print: (sentence: string) => void;
  readonly died: (peer: ChildPeer) => void;
  readonly interrupted: AbortSignal;
}

export interface DemoCluster {
  /** Resolves when all peers are ready and the kubeconfig is written. */
  readonly start: () => Promise<void>;
  readonly kubeconfig: string;
  /** The API access of each peer. */
  readonly accesses: () => readonly PeerAccess[];
  readonly pidOf: (name: string) => number;
  /** Resolves when the process of the named peer has exited. */
  readonly exited: (name: string) => Promise<unknown>;
  readonly dead: () => readonly string[];
  /** Restarts the peers that died. */
  readonly restartDead: () => Promise<void>;
  /** Stops peers and pods. Resolves with messages about everything that could not be stopped cleanly. */
  readonly end: () => Promise<readonly string[]>;
}

function readPlan(path: string): PortPlan | undefined {
  if (!existsSync(path)) return undefined;
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as PortPlan;
  } catch {
    throw refused(`${path} is damaged. Remove .skein to start over.`);
  }
}

/** Makes a client for one peer. */
export function clientOf(access: PeerAccess): Client {
  return createClient({ peers: [access], mayMoveOn: false, note: () => undefined });
}

/** Creates a join token for the other peers, or for a new zone. */
async function createToken(access: PeerAccess, newZone?: string): Promise<string> {
  const client = clientOf(access);
  try {
    const spec =
      newZone === undefined
        ? { ttlSeconds: 600, uses: PEER_NAMES.length - 1, zone: ZONE, admin: true }
        : { ttlSeconds: 600, newZone };
    const { status } = await client.api.joinTokens.create<{ readonly status: NewTokenStatus }>({
      spec,
    });
    return status.token;
  } finally {
    client.close();
  }
}

/** Creates the demo cluster without starting any peer. */
export function createDemoCluster(options: DemoClusterOptions): DemoCluster {
  const { directory, interrupted, print, hasZones = false } = options;
  const planFile = join(directory, 'ports.json');
  const kubeconfig = options.kubeconfig ?? join(directory, 'kubeconfig');
  const children = new Map<string, ChildPeer>();
  const ready = new Map<string, Ready>();
  let plan: PortPlan = { mesh: [], api: [] };
  let isEnding = false;

  const isMember = (name: string): boolean => existsSync(join(directory, name, MEMBERSHIP_FILE));

  const argsOf = (name: string, address: string | undefined): readonly string[] => {
    const index = PEER_NAMES.findIndex((one) => one === name);
    const flags: readonly (readonly [string, string])[] = [
      ['name', name],
      ['data', join(directory, name)],
      // The examples are programs of this machine, so they run as processes even if there is a container engine.
      ['driver', 'process'],
      ['mesh-listen', `127.0.0.1:${plan.mesh[index]}`],
      ['api-listen', `127.0.0.1:${plan.api[index]}`],
      ['label', `topology.kubernetes.io/zone=rack-${index + 1}`],
      ...(address === undefined
        ? [['zone', hasZones ? DEMO_ZONES[index]! : ZONE] as const]
        : [['token', '-'] as const]),
    ];
    const verb = address === undefined ? ['up'] : ['join', address];
    return [...verb, '--stop-pods', ...flags.map(([flag, value]) => `--${flag}=${value}`)];
  };

  const launch = async (name: string, input?: string): Promise<void> => {
    const address = input === undefined ? undefined : `127.0.0.1:${plan.mesh[0]}`;
    const child = startChild({
      name,
      program: options.program,
      args: argsOf(name, address),
      logFile: join(directory, `${name}.log`),
      ...(input === undefined ? {} : { input }),
    });
    children.set(name, child);
    const readyInfo = await untilReady(child, interrupted);
    ready.set(name, readyInfo);
    print(`${name} is ready: API ${readyInfo.api}, pid ${child.pid}`);
    void child.exited.then(() => {
      if (!isEnding && children.get(name) === child) options.died(child);
    });
  };

  const ownAccess = (name: string): PeerAccess => ({
    ...readKubeconfig(ready.get(name)!.kubeconfig).peers[0]!,
    name,
    server: ready.get(name)!.api,
  });

  /** Peers of one zone accept the same credentials. */
  const accesses = (): readonly PeerAccess[] => {
    if (hasZones) return PEER_NAMES.map(ownAccess);
    const own = ownAccess(PEER_NAMES[0]);
    return PEER_NAMES.map((name) => ({ ...own, name, server: ready.get(name)!.api }));
  };

  const start = async (): Promise<void> => {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const known = readPlan(planFile);
    plan =
      known === undefined
        ? await choosePorts(options.pinned, PEER_NAMES.length)
        : await keepPorts(known, options.pinned);
    writeFileSync(planFile, `${JSON.stringify(plan)}\n`, { mode: 0o600 });
    const [first, ...others] = PEER_NAMES;
    const members = others.filter(isMember);
    const strangers = others.filter((name) => !isMember(name));
    // Existing members need each other to become ready, so they start together. New peers need a member that is ready.
    await Promise.all([first, ...members].map((name) => launch(name)));
    if (strangers.length > 0) {
      const [own] = readKubeconfig(ready.get(first)!.kubeconfig).peers;
      const shared = hasZones ? undefined : await createToken(own!);
      const tokenOf = (name: string): Promise<string> => {
        const zone = DEMO_ZONES[PEER_NAMES.findIndex((one) => one === name)];
        return createToken(own!, zone);
      };
      await Promise.all(
        strangers.map(async (name) => launch(name, shared ?? (await tokenOf(name)))),
      );
    }
    const all = accesses();
    const shown = hasZones ? all.slice(0, 1) : all;
    writeFileSync(kubeconfig, kubeconfigText(all[0]!, shown), { mode: 0o600 });
  };

  const dead = (): readonly string[] =>
    [...children.values()].filter((child) => child.hasExited()).map(({ name }) => name);

  /** Restarts a dead peer: its pods keep running under their keepers, and only their own peer can stop them. */
  const revive = async (name: string): Promise<string | undefined> => {
    if (!isMember(name)) return undefined;
    const timeout = AbortSignal.timeout(REVIVE_MS);
    const child = startChild({
      name,
      program: options.program,
      args: argsOf(name, undefined),
      logFile: join(directory, `${name}.log`),
    });
    children.set(name, child);
    return untilReady(child, timeout).then(
      () => undefined,
      (error: Error) => `${name} could not be started to stop its pods: ${error.message}`,
    );
  };

  return {
    start,
    kubeconfig,
    accesses,
    dead,
    pidOf: (name) => children.get(name)?.pid ?? 0,
    exited: async (name) => children.get(name)?.exited,
    restartDead: async () => {
      await Promise.all(dead().map((name) => launch(name)));
    },
    end: async () => {
      isEnding = true;
      const failures = await Promise.all(dead().map(revive));
      const stops = await Promise.all(
        [...children.values()].map(async (child) =>
          (await child.stop())
            ? undefined
            : `${child.name} had to be killed; its pods may still be running.`,
        ),
      );
      return [...failures, ...stops].filter((sentence) => sentence !== undefined);
    },
  };
}

async function untilReady(child: ChildPeer, signal: AbortSignal): Promise<Ready> {
  if (signal.aborted) throw refused('Interrupted.');
  let interrupt: () => void = () => undefined;
  const interrupted = new Promise<never>((_resolve, reject) => {
    interrupt = () => reject(refused('Interrupted.'));
  });
  signal.addEventListener('abort', interrupt, { once: true });
  try {
    return await Promise.race([child.ready, interrupted]);
  } finally {
    signal.removeEventListener('abort', interrupt);
  }
}

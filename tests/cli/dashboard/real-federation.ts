// Three federated zones of real peers on loopback, which run a small shop as processes.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { ChildPeer, Ready } from '../../../cli/machines/demo/child-peer.ts';
import { startPeerProcess } from '../../e2e/peer-process.ts';
import { skein, temporaryDirectory } from '../../e2e/cluster.ts';
import { PROGRAM } from '../../program.ts';
import { somePorts } from '../../some-ports.ts';

/** The hourly price of a machine in each zone. The first zone is the home zone of the shop. */
const PRICES = { aws: '0.19', office: '0.04', paris: '0.11' } as const;
type Zone = keyof typeof PRICES;
const ZONES = Object.keys(PRICES) as readonly Zone[];
const MACHINES_PER_ZONE = 3;

export const REPLICAS = { web: 9, api: 6, search: 3, worker: 3 } as const;

export interface RealFederation {
  readonly kubeconfig: string;
  /** Runs `skein` as the administrator of the first zone, and returns its output. */
  readonly skein: (line: string, input?: string) => Promise<string>;
  /** Kills the zone's peers. Its pods are stopped by `end`. */
  readonly kill: (zone: Zone) => void;
  readonly end: () => Promise<void>;
}

const deployment = ([name, replicas]: readonly [string, number]): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [
          {
            name,
            image: name,
            command: ['sleep', '3600'],
            resources: { requests: { cpu: '50m', memory: '64Mi' } },
          },
        ],
      },
    },
  },
});

export async function startRealFederation(): Promise<RealFederation> {
  const directory = temporaryDirectory();
  const peers = new Map<string, { readonly child: ChildPeer; readonly flags: readonly string[] }>();
  const launch = (
    name: string,
    verb: readonly string[],
    flags: readonly string[],
    input?: string,
  ) => {
    const logFile = join(directory.path, `${name}.log`);
    const args = [...verb, ...flags];
    const child = startPeerProcess({
      name,
      program: PROGRAM,
      args,
      logFile,
      ...(input && { input }),
    });
    peers.set(name, { child, flags });
    return child.ready;
  };
  const start = async (
    zone: Zone,
    number: number,
    verb: readonly string[],
    token?: string,
  ): Promise<Ready> => {
    const name = `${zone}-${number}`;
    const [mesh, api] = await somePorts(2);
    const flags = [
      `--name=${name}`,
      `--data=${join(directory.path, name)}`,
      `--mesh-listen=127.0.0.1:${mesh}`,
      `--api-listen=127.0.0.1:${api}`,
      `--price=${PRICES[zone]}`,
      '--driver=process',
      '--stop-pods',
    ];
    return { ...(await launch(name, verb, flags, token)), mesh: `127.0.0.1:${mesh}` };
  };
  const run = async ({ kubeconfig }: Ready, line: string, input = ''): Promise<string> => {
    const { code, out, err } = await skein(
      line.split(' '),
      { SKEIN_KUBECONFIG: kubeconfig },
      input,
    );
    assert.equal(code, 0, `skein ${line}: ${err}`);
    return out.trim();
  };
  const end = async (): Promise<void> => {
    // Only its own peer can stop a pod, so killed peers are started again.
    const dead = [...peers].filter(([, { child }]) => child.hasExited());
    await Promise.allSettled(dead.map(([name, { flags }]) => launch(name, ['up'], flags)));
    await Promise.all([...peers.values()].map(({ child }) => child.stop()));
    directory.remove();
  };
  try {
    const home = await start('aws', 1, ['up', '--zone=aws']);
    for (const zone of ZONES) {
      let first = home;
      if (zone !== 'aws') {
        const token = await run(home, `token create --new-zone ${zone}`);
        first = await start(zone, 1, ['join', home.mesh, '--token=-'], token);
        await run(first, 'zones allow aws');
      }
      for (let number = 2; number <= MACHINES_PER_ZONE; number++) {
        await start(
          zone,
          number,
          ['join', first.mesh, '--token=-'],
          await run(first, 'token create'),
        );
      }
    }
    await run(home, 'create namespace shop');
    await run(home, 'spread shop --prefer even');
    const items = Object.entries(REPLICAS).map(deployment);
    await run(
      home,
      'apply -n shop -f -',
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
    const kill = (zone: Zone): void => {
      for (const [name, { child }] of peers) {
        if (name.startsWith(`${zone}-`)) process.kill(child.pid, 'SIGKILL');
      }
    };
    return {
      kubeconfig: home.kubeconfig,
      skein: (line, input) => run(home, line, input),
      kill,
      end,
    };
  } catch (error) {
    await end();
    throw error;
  }
}

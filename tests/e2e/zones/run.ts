// Three zones of one machine each, 40 ms apart, one behind a router that masquerades: one is killed while another asks a
// Service that it does not run itself. Runs itself in a sandbox and prints what it saw as a line of JSON.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { untilFirstWords } from '../../first-words.ts';
import { isInside, runInside } from '../../torture/sandbox.ts';
import { inside, layInternet, PUBLIC_ADDRESS } from '../nat/network.ts';
import { startNatPeer, type NatPeer } from '../nat/peers.ts';
import { must, until } from './steps.ts';

const execute = promisify(execFile);

const ONE_WAY_MS = 20;
/** The addresses of the public zones, behind a proxy that adds latency. */
const ROAD = { b: '192.0.2.102', d: '192.0.2.103' } as const;

export interface ZonesReport {
  /** The machine that was killed. */
  readonly lost: 'b' | 'd';
  /** What the office sees of all zones. */
  readonly zones: readonly string[];
  readonly answersBefore: readonly string[];
  /** How long after the kill a request was still refused or broken, at most; undefined for none. */
  readonly lastFailureMs: number | undefined;
  readonly answersAfter: readonly string[];
  /** Requests that were answered after the kill. */
  readonly answered: number;
}

async function openRoad(place: 'b' | 'd'): Promise<void> {
  const words = ['-n', 'internet', 'address', 'add', `${ROAD[place]}/24`, 'dev', 'bridge'];
  await execute('ip', words);
  const script = fileURLToPath(new URL('./slow-road.js', import.meta.url));
  const road = [script, ROAD[place], PUBLIC_ADDRESS[place], '7460', String(ONE_WAY_MS)];
  const [program, ...rest] = [...inside('internet'), process.execPath, ...road];
  const child = spawn(program!, rest, { stdio: ['ignore', 'pipe', 'inherit'] });
  await untilFirstWords(child);
}

const WEB = `
const { createServer } = require('node:http');
const { NODE_NAME, SKEIN_POD_IP, SKEIN_PORT_HTTP } = process.env;
createServer((_request, response) => response.end(NODE_NAME)).listen(Number(SKEIN_PORT_HTTP), SKEIN_POD_IP);
process.on('SIGTERM', () => process.exit(0));
`;

const labels = { app: 'web' };
const manifest = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace: 'shop' },
      spec: {
        replicas: 2,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            containers: [
              {
                name: 'web',
                image: 'web',
                command: ['node', '-e'],
                args: [WEB],
                env: [
                  { name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
                ],
                ports: [{ name: 'http', containerPort: 8080 }],
                readinessProbe: { httpGet: { path: '/', port: 'http' }, periodSeconds: 1 },
              },
            ],
          },
        },
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web', namespace: 'shop' },
      spec: { selector: labels, ports: [{ name: 'http', port: 8080, targetPort: 'http' }] },
    },
  ],
};

interface Status {
  readonly status: {
    readonly fronts: readonly { readonly service: string; readonly address: string }[];
  };
}

/** A script that sends requests one after the other for this long, and prints the time and result of each. */
const pressing = (address: string, forMs: number): string => `
  const results = [];
  const began = Date.now();
  (async () => {
    while (Date.now() - began < ${forMs}) {
      const asked = Date.now();
      try {
        const response = await fetch('http://${address}/', { headers: { connection: 'close' } });
        results.push({ asked, ended: Date.now(), answer: await response.text() });
      } catch (error) {
        results.push({ asked, ended: Date.now(), why: String(error.cause ?? error) });
      }
      await new Promise((rested) => setTimeout(rested, 20));
    }
    console.log(JSON.stringify(results));
  })();`;

interface Result {
  readonly asked: number;
  readonly ended: number;
  readonly answer?: string;
  readonly why?: string;
}

const answersOf = (results: readonly Result[]): readonly string[] =>
  [...new Set(results.flatMap(({ answer }) => answer ?? []))].sort();

/** Simulates a power loss: nothing on that machine shuts down gracefully. */
async function killMachine(place: 'a' | 'b' | 'd'): Promise<void> {
  const { stdout } = await execute('ip', ['netns', 'pids', place]);
  for (const pid of stdout.split('\n').filter((line) => line !== '')) {
    try {
      process.kill(Number(pid), 'SIGKILL');
    } catch {
      // The process has already exited with another one.
    }
  }
}

async function observe(directory: string, peers: NatPeer[]): Promise<ZonesReport> {
  await layInternet();
  await openRoad('b');
  await openRoad('d');
  const start = async (
    place: 'a' | 'b' | 'd',
    words: readonly string[],
    token = '',
  ): Promise<NatPeer> => {
    const peer = await startNatPeer(place, directory, words, token);
    peers.push(peer);
    return peer;
  };
  // Each is behind a TCP proxy at another address, which is what --announce is for.
  const found = (place: 'b' | 'd'): readonly string[] => [`--announce=${ROAD[place]}:7460`];
  const paris = await start('b', [...found('b'), '--zone=paris', '--price=0.01']);
  const tokenFor = async (zone: string): Promise<string> =>
    (await must(paris, 'token', 'create', '--new-zone', zone)).trim();
  const join_ = [`--join=${ROAD.b}`, '--token=-'];
  const aws = await start('d', [...found('d'), ...join_, '--price=0.02'], await tokenFor('aws'));
  const office = await start('a', ['--price=5', ...join_], await tokenFor('office'));

  let zones: readonly string[] = [];
  await until('the office hears all zones', async () => {
    const { items } = JSON.parse(await must(office, 'zones', '-o', 'json')) as {
      readonly items: readonly { metadata: { name: string }; status: { state: string } }[];
    };
    zones = items.map(({ metadata, status }) => `${metadata.name} ${status.state}`);
    return zones.join() === 'aws open,office here,paris open';
  });

  await must(paris, 'create', 'namespace', 'shop');
  await must(paris, 'spread', 'shop');
  const applied = join(directory, 'web.json');
  await writeFile(applied, JSON.stringify(manifest));
  await must(paris, 'apply', '-f', applied);
  await must(aws, 'rollout', 'status', '-n', 'shop', 'deployment/web', '--timeout', '120s');

  let front = '';
  await until('a front at the office', async () => {
    const { status } = JSON.parse(await must(office, 'status', '-o', 'json')) as Status;
    front = status.fronts.find(({ service }) => service === 'web')?.address ?? '';
    return front !== '';
  });
  const press = async (forMs: number): Promise<readonly Result[]> =>
    JSON.parse((await office.script(pressing(front, forMs))).out) as readonly Result[];
  let before: readonly Result[] = [];
  await until('the office is answered', async () => {
    before = await press(1_000);
    return before.length > 0 && before.every(({ answer }) => answer !== undefined);
  });

  const pressed = press(15_000);
  await delay(2_000);
  const killedAtMs = Date.now();
  // The zone that answers is the one to lose.
  const lost = answersOf(before).includes('b') ? 'b' : 'd';
  await killMachine(lost);
  const results = await pressed;
  const after = results.filter(({ asked }) => asked >= killedAtMs);
  const failures = results.filter(({ why }) => why !== undefined);
  return {
    lost,
    zones,
    answersBefore: answersOf(before),
    lastFailureMs: failures.length === 0 ? undefined : failures.at(-1)!.asked - killedAtMs,
    answersAfter: answersOf(after),
    answered: after.filter(({ answer }) => answer !== undefined).length,
  };
}

async function main(): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'skein-zones-'));
  const peers: NatPeer[] = [];
  try {
    console.log(JSON.stringify(await observe(directory, peers)));
  } catch (error) {
    process.exitCode = 1;
    console.error(error);
    for (const { place, logFile } of peers) {
      const lines = (await readFile(logFile, 'utf8')).split('\n');
      console.error(`--- the last of ${place}\n${lines.slice(-60).join('\n')}`);
    }
  } finally {
    await Promise.all(peers.map((peer) => peer.stop()));
    await rm(directory, { recursive: true, force: true });
  }
}

if (isInside()) {
  await main();
  // The latency proxies would keep this process running.
  process.exit();
} else {
  const child = runInside(fileURLToPath(import.meta.url), process.argv.slice(2));
  const [code] = (await once(child, 'exit')) as [number | null];
  process.exitCode = code ?? 1;
}

// The proxy's cost per request through an Ingress, compared with a hand-configured HAProxy, and with itself without holds.
//
// node dist/tests/bench/ingress.bench.js [REQUESTS] [HOSTS] [ROUNDS]      needs haproxy; default: 20000 1000 3

import { spawn, type ChildProcess } from 'node:child_process';
import {
  copyFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { Agent, createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { holdLines, STREAM_RULES } from '../../actors/node/ingress/holds/hold-lines.ts';
import { createAuthority } from '../actors/api/certificates.ts';
import { createIngressScene, ingress, leading } from '../actors/node/ingress/ingress-scene.ts';
import { somePorts } from '../some-ports.ts';

const [requests = 20_000, hosts = 1_000, rounds = 3] = process.argv.slice(2).map(Number);
const CLIENTS = 32;
const HOST = '127.0.0.1';
/** The kernel counts CPU time in hundredths of a second. */
const TICK_MS = 10;

/** CPU time of all processes that work in this directory. */
function spentMs(directory: string): number {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return pids.reduce((sum, pid) => {
    try {
      if (readlinkSync(`/proc/${pid}/cwd`) !== directory) return sum;
      const fields = readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ')[1]!.split(' ');
      return sum + (Number(fields[11]) + Number(fields[12])) * TICK_MS;
    } catch {
      return sum;
    }
  }, 0);
}

async function ask(port: number, count: number): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: CLIENTS });
  let left = count;
  const client = async (): Promise<void> => {
    while (left-- > 0) {
      await new Promise<void>((done, fail) => {
        const headers = { host: `h${left % hosts}.org` };
        request({ host: HOST, port, agent, headers, path: '/a/b' }, (answer) => {
          if (answer.statusCode !== 200) fail(new Error(`status ${answer.statusCode}`));
          answer.resume().on('end', done);
        })
          .on('error', fail)
          .end();
      });
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  agent.destroy();
}

/** The handwritten configuration: one frontend, one server per Service, and only what routing needs. */
const byHand = (port: number, pod: number): string => `
defaults
  mode http
  timeout client 60s
  timeout server 60s
  timeout connect 5s
frontend web
  bind ${HOST}:${port}
  option forwardfor
  use_backend %[req.hdr(host),lower,map_str(hosts.map,nothing)]
backend nothing
backend pod
  server s1 ${HOST}:${pod}
`;

const authority = await createAuthority();
const scene = await createIngressScene(await authority.issue('CN=nobody', 'server', ['nobody']));
const pod = await scene.pod(
  'web',
  createServer((_, answer) => answer.end('x'.repeat(100))),
);
const names = Array.from({ length: hosts }, (_, i) => `h${i}.org`);
const site = leading(Object.fromEntries(names.map((name) => [`${name}/`, 'web'])));
const served = await scene.serve(ingress('all', site));
if (!served.ok) throw served.error;

const directory = mkdtempSync(join(tmpdir(), 'by-hand-'));
const [port, plainPort] = (await somePorts(2)) as [number, number];
writeFileSync(join(directory, 'haproxy.cfg'), byHand(port, (pod.address() as AddressInfo).port));
writeFileSync(join(directory, 'hosts.map'), names.map((name) => `${name} pod\n`).join(''));
// Each has a session of its own, as ours has: the kernel shares processors among sessions.
const startIn = (cwd: string): ChildProcess =>
  spawn('haproxy', ['-f', 'haproxy.cfg'], { cwd, stdio: 'ignore', detached: true });
const hand = startIn(directory);

const plainDirectory = mkdtempSync(join(tmpdir(), 'without-holds-'));
for (const name of readdirSync(scene.directory).filter((one) => /\.(map|pem|list)$/.test(one)))
  copyFileSync(join(scene.directory, name), join(plainDirectory, name));
const ofHolds = [...holdLines(''), ...STREAM_RULES, 'option abortonclose', 'lua-load hold.lua'];
const plainLines = readFileSync(join(scene.directory, 'haproxy.cfg'), 'utf8')
  .split('\n')
  .filter((line) => !ofHolds.includes(line.trim()) && !line.includes(`:${scene.httpsPort} `))
  .map((line) =>
    line.replace(scene.directory, plainDirectory).replace(`:${scene.httpPort} `, `:${plainPort} `),
  );
writeFileSync(join(plainDirectory, 'haproxy.cfg'), plainLines.join('\n'));
const plain = startIn(plainDirectory);

interface Cost {
  readonly cpuUs: number;
  readonly perSecond: number;
}

async function cost(of: string, at: number): Promise<Cost> {
  const [beforeMs, startMs] = [spentMs(of), performance.now()];
  await ask(at, requests);
  const tookMs = performance.now() - startMs;
  return {
    cpuUs: Math.round(((spentMs(of) - beforeMs) * 10_000) / requests) / 10,
    perSecond: Math.round((requests * 1_000) / tookMs),
  };
}

/** The minimum of all rounds, because other programs can only add to the cost. */
const best = (costs: readonly Cost[]): Cost => costs.toSorted((a, b) => a.cpuUs - b.cpuUs)[0]!;

const [ours, hands, plains]: [Cost[], Cost[], Cost[]] = [[], [], []];
await ask(scene.httpPort, 1_000);
await ask(port, 1_000);
await ask(plainPort, 1_000);
for (let round = 0; round < rounds; round++) {
  ours.push(await cost(scene.directory, scene.httpPort));
  plains.push(await cost(plainDirectory, plainPort));
  hands.push(await cost(directory, port));
}
const ratios = ours.map(({ cpuUs }, round) => cpuUs / plains[round]!.cpuUs).sort((a, b) => a - b);
const holdsPercent = Math.round((ratios[Math.floor(rounds / 2)]! - 1) * 1_000) / 10;
const figures = {
  hosts,
  requests,
  ingress: best(ours),
  withoutHolds: best(plains),
  holdsPercent,
  byHand: best(hands),
};
process.stdout.write(`${JSON.stringify(figures)}\n`);
hand.kill();
plain.kill();
await scene.close();
for (const own of [directory, plainDirectory]) rmSync(own, { recursive: true });

// A large zone under churn: three real voters, another full peer and a light peer, with stand-ins for more light peers.
//
//   npm run bench -- scale [--pods 150000] [--nodes N] [--services N] [--full-peers 4] [--stand-ins 240]
//                          [--rates 20,100] [--seconds 30] [--rounds 1] [--real-pods] [--joins 1000]
//                          [--directory DIR] [--profile]
//
// The zone is preloaded with a Node for 30 pods, a Service for 15 and an Event for 3. Only the Nodes of stand-ins get
// new pods, and with `--real-pods` the light peer. The three full peers that do not lead serve 80 stand-ins each, as all
// full peers of a large zone do. Each round prints memory, file descriptors and disk space, so many rounds make a soak
// test. DIR keeps the peers' logs and CPU profiles, in which `fromUs` finds a phase.

import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { temporaryDirectory } from '../e2e/cluster.ts';
import { cpuSeconds, residentMb } from './mesh/idle.ts';
import { untilIdle } from './scale/forked-peer.ts';
import { zoneWithPods } from './scale/large-zone.ts';
import { measureLeaderTraffic } from './scale/leader-traffic.ts';
import { churnPods, churnRealPods } from './scale/pod-churn.ts';
import { startScaleZone, type ScaleZone } from './scale/scale-zone.ts';

const { values: options } = parseArgs({
  options: {
    pods: { type: 'string', default: '150000' },
    nodes: { type: 'string' },
    'full-peers': { type: 'string', default: '4' },
    services: { type: 'string' },
    'stand-ins': { type: 'string', default: '240' },
    rates: { type: 'string', default: '20,100' },
    seconds: { type: 'string', default: '30' },
    rounds: { type: 'string', default: '1' },
    'real-pods': { type: 'boolean', default: false },
    joins: { type: 'string', default: '1000' },
    profile: { type: 'boolean', default: false },
    directory: { type: 'string' },
  },
});

const temporary = temporaryDirectory();
const directory = options.directory ?? temporary.path;
const forMs = 1_000 * Number(options.seconds);

/** Prints and returns the figures of `work`, with what each process used meanwhile. */
async function measure(
  zone: ScaleZone,
  phase: string,
  work: () => Promise<object>,
): Promise<object> {
  const peers = [...zone.full, zone.light, zone.standIns];
  const pauses = () =>
    Promise.all(zone.full.map(async ({ report }) => (await report()).longestPauseMs));
  await pauses();
  const [beganMs, before] = [performance.now(), peers.map(({ pid }) => cpuSeconds(pid))];
  const fromUs = Number(process.hrtime.bigint() / 1_000n);
  const figures = await work();
  const seconds = (performance.now() - beganMs) / 1_000;
  const longestPausesMs = await pauses();
  const used = peers.map(({ name, pid }, index) => ({
    name,
    cpuPercent: Number(((100 * (cpuSeconds(pid) - before[index]!)) / seconds).toFixed(1)),
    residentMb: Math.round(residentMb(pid)),
    fileDescriptors: readdirSync(`/proc/${pid}/fd`).length,
    diskMb: parseInt(String(spawnSync('du', ['-sm', `${directory}/${name}`]).stdout), 10),
    longestPauseMs: longestPausesMs[index],
  }));
  console.log(phase, JSON.stringify({ ...figures, seconds: Math.round(seconds), fromUs }));
  console.table(used);
  return { phase, ...figures, seconds, used };
}

const stops: (() => Promise<unknown>)[] = [];
try {
  mkdirSync(directory, { recursive: true });
  const usual = zoneWithPods(Number(options.pods));
  const standIns = Number(options['stand-ins']);
  const services = Number(options.services ?? usual.services);
  const nodes = Math.max(Number(options.nodes ?? usual.nodes), standIns);
  const size = { ...usual, nodes, services, standIns };
  const fullPeers = Number(options['full-peers']);
  const zone = await startScaleZone(
    { directory, size, fullPeers, isProfiled: options.profile },
    stops,
  );
  await Promise.all(zone.full.map(({ report }) => untilIdle(report)));
  const phases = [await measure(zone, 'idle', () => delay(forMs, {}))];
  phases.push(await measure(zone, 'writes of 2 KB', () => measureLeaderTraffic(zone)));
  if (options['real-pods']) await churnRealPods(zone.api, zone.light.name);
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const rate of options.rates.split(',').map(Number)) {
      phases.push(
        await measure(zone, `${rate} pods a second`, () => churnPods(zone.api, rate, forMs)),
      );
    }
  }
  const joins = Number(options.joins);
  if (joins > 0)
    phases.push(
      await measure(zone, 'joins', () => zone.standIns.join(joins).then(() => ({ joins }))),
    );
  console.log(JSON.stringify({ ...size, phases }));
} finally {
  for (const stop of stops.toReversed()) await stop();
  temporary.remove();
}

// Real pods on real engines: how fast thirty start compared with a bare CRI client, where the start time of one goes,
// how fast a dead machine's pods are replaced, and what 110 pods cost a peer.
//
//   node dist/tests/bench/pods.bench.js [--only start|timeline|loss|crowd] [--rounds 5] [--applies 100] [--kills 20]
//     [--settle-seconds 60]

import { loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { machineTrouble } from '../containerd/machine.ts';
import { startMachineZone, type MachineZone } from '../e2e/machine-zone.ts';
import { median, quantile } from './consensus/contender.ts';
import { idleCost } from './mesh/idle.ts';
import { timeBarePods } from './pods/bare-client.ts';
import { removePods, timePods, untilClean, untilRunning } from './pods/measured-zone.ts';
import { measureTimeline } from './pods/timeline.ts';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    rounds: { type: 'string', default: '5' },
    applies: { type: 'string', default: '100' },
    kills: { type: 'string', default: '20' },
    'settle-seconds': { type: 'string', default: '60' },
  },
});

const MACHINES = 3;
const PODS = 30;
/** Two on each machine. */
const KEPT_PODS = 6;
/** As many as Kubernetes allows on a node. */
const CROWD = 110;
const CROWD_WATCH_MS = 60_000;

const say = (line: string): void => void process.stderr.write(`${line}\n`);
const load = (): number => Number(loadavg()[0]!.toFixed(1));
const rounded = (values: readonly number[]): number[] => values.map(Math.round);

async function measureStart(zone: MachineZone): Promise<unknown> {
  const machines = zone.names.map(zone.machineOf);
  const bare: number[] = [];
  const skein: number[] = [];
  const loads: number[] = [];
  const runs = [
    async () => void bare.push(await timeBarePods(machines, PODS / MACHINES)),
    async () => {
      skein.push(await timePods(zone, PODS));
      await removePods(zone);
    },
  ];
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const run of round % 2 === 0 ? runs : runs.toReversed()) {
      await untilClean(zone);
      loads.push(load());
      await run();
    }
    say(`round ${round + 1}: Skein ${skein.at(-1)!.toFixed()}, bare ${bare.at(-1)!.toFixed()} ms`);
  }
  const [medianMs, bareMedianMs] = [median(skein), median(bare)].map(Math.round) as [
    number,
    number,
  ];
  const all = { skeinMs: rounded(skein), bareMs: rounded(bare) };
  return {
    loads,
    ...all,
    medianMs,
    bareMedianMs,
    times: Number((medianMs / bareMedianMs).toFixed(2)),
  };
}

/** Milliseconds from the kill until as many pods run on the others. */
async function loseOne(zone: MachineZone, lost: string): Promise<number> {
  const witness = zone.names.find((name) => name !== lost)!;
  const { engine } = zone.machineOf(lost);
  const replaced = untilRunning(zone, witness, KEPT_PODS, lost);
  await Promise.all([zone.kill(lost), engine.kill()]);
  const tookMs = await replaced;
  await engine.start();
  await zone.start(lost);
  return tookMs;
}

async function measureLoss(zone: MachineZone): Promise<unknown> {
  const tookMs: number[] = [];
  const loads: number[] = [];
  for (let kill = 0; kill < Number(options.kills); kill++) {
    await timePods(zone, KEPT_PODS);
    loads.push(load());
    tookMs.push(await loseOne(zone, zone.names[kill % MACHINES]!));
    say(`kill ${kill + 1}: ${tookMs.at(-1)!.toFixed()} ms, load ${load()}`);
    await removePods(zone);
  }
  const sorted = rounded(tookMs).sort((a, b) => a - b);
  return { loads, medianMs: median(sorted), p99Ms: quantile(sorted, 0.99), all: rounded(tookMs) };
}

async function measureCrowd(zone: MachineZone): Promise<unknown> {
  const startedMs = Math.round(await timePods(zone, CROWD));
  say(`${CROWD} pods run after ${startedMs} ms`);
  await delay(Number(options['settle-seconds']) * 1_000);
  const loadBefore = load();
  const [cost] = await idleCost([zone.pidOf('peer-1')], CROWD_WATCH_MS);
  // A peer that is told to end with its pods has no time for so many.
  await removePods(zone);
  return { pods: CROWD, startedMs, loadBefore, ...cost };
}

const parts = [
  { name: 'start', machines: MACHINES, measure: measureStart },
  {
    name: 'timeline',
    machines: MACHINES,
    measure: (zone: MachineZone) => measureTimeline(zone, Number(options.applies)),
  },
  { name: 'loss', machines: MACHINES, measure: measureLoss },
  { name: 'crowd', machines: 1, measure: measureCrowd },
];

const trouble = await machineTrouble();
if (trouble !== undefined) throw new Error(trouble);
const figures: Record<string, unknown> = {};
for (const { name, machines, measure } of parts) {
  if (options.only !== undefined && options.only !== name) continue;
  const zone = await startMachineZone(machines);
  try {
    figures[name] = await measure(zone);
    say(`${name}: ${JSON.stringify(figures[name])}`);
  } finally {
    await zone.end();
  }
}
console.log(JSON.stringify({ bench: 'pods', ...figures }));

// What whole peers of one zone cost while nothing happens, each with every process that it starts: `skein up` and
// `join` on loopback, no pods.
//
//   node dist/tests/bench/idle.bench.js [--peers 10] [--settle-seconds 150] [--seconds 60] [--program FILE]
//
// --program measures another build: its dist/program/skein.js, or a single executable.

import { loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { PROGRAM } from '../program.ts';
import { median } from './consensus/contender.ts';
import { familyCost, type FamilyCost } from './peers/family-cost.ts';
import { inLoopbackZone } from './peers/loopback-zone.ts';

const { values: options } = parseArgs({
  options: {
    peers: { type: 'string', default: '10' },
    /** After its start a peer spends time on JIT compilation and garbage collection. It is idle after this long. */
    'settle-seconds': { type: 'string', default: '150' },
    seconds: { type: 'string', default: '60' },
    program: { type: 'string', default: PROGRAM },
  },
});
const size = Math.max(1, Number(options.peers));
/** Peers that join at once: more would wait for each other's start on few cores. */
const AT_ONCE = 3;

function summaryOf(costs: readonly FamilyCost[]) {
  const rounded = (value: number): number => Math.round(value * 100) / 100;
  const fields = Object.keys(costs[0]!) as (keyof FamilyCost)[];
  return Object.fromEntries(
    fields.map((field) => {
      const values = costs.map((cost) => cost[field]);
      return [field, { median: rounded(median(values)), max: rounded(Math.max(...values)) }];
    }),
  );
}

const figures = await inLoopbackZone(options.program, size, async ({ founder, join }) => {
  const peers = [founder];
  while (peers.length < size) peers.push(...(await join(Math.min(AT_ONCE, size - peers.length))));
  await delay(Number(options['settle-seconds']) * 1_000);
  const loadBefore = loadavg()[0];
  const pids = peers.map(({ pid }) => pid);
  return { loadBefore, ...summaryOf(await familyCost(pids, Number(options.seconds) * 1_000)) };
});
console.log(JSON.stringify({ bench: 'idle', peers: size, ...figures }));

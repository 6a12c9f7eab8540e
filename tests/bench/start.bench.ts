// How soon the program answers, and how soon peers are ready: the first of a zone, one that joins three, and a crowd
// that joins at once.
//
//   node dist/tests/bench/start.bench.js [--rounds 5] [--crowd 30] [--beside FILE]...
//
// --beside measures another build in turn with this one: its dist/program/skein.js, or a single executable.
// --crowd 0 leaves the crowd out.

import { loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { run } from '../e2e/cluster.ts';
import { PROGRAM } from '../program.ts';
import { median } from './consensus/contender.ts';
import { commandOf, inLoopbackZone } from './peers/loopback-zone.ts';

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    crowd: { type: 'string', default: '30' },
    beside: { type: 'string', multiple: true, default: [] },
  },
});
const rounds = Math.max(1, Number(options.rounds));
const crowd = Number(options.crowd);

/** Lets the running peers finish their start-up work. */
const SETTLE_MS = 2_000;

type Figures = Readonly<Record<string, number>>;

async function oneRound(program: string): Promise<Figures> {
  const [command, ...first] = commandOf(program);
  const beganMs = performance.now();
  await run(command, [...first, '--version']);
  const versionMs = performance.now() - beganMs;
  return inLoopbackZone(program, 4, async ({ founder, join }) => {
    await join(2);
    await delay(SETTLE_MS);
    const { readyMs: joinMs, cpuMs: joinCpuMs } = (await join(1))[0]!;
    return { versionMs, upMs: founder.readyMs, upCpuMs: founder.cpuMs, joinMs, joinCpuMs };
  });
}

const crowdOf = (program: string): Promise<Figures> =>
  inLoopbackZone(program, 1 + crowd, async ({ join }) => {
    await delay(SETTLE_MS);
    const beganMs = performance.now();
    const all = await join(crowd);
    return {
      crowdMs: Math.round(performance.now() - beganMs),
      crowdCpuEachMs: Math.round(median(all.map(({ cpuMs }) => cpuMs))),
    };
  });

const mediansOf = (all: readonly Figures[]): Figures =>
  Object.fromEntries(
    Object.keys(all[0]!).map((name) => [name, Math.round(median(all.map((one) => one[name]!)))]),
  );

const loadBefore = loadavg()[0];
const measured = [PROGRAM, ...options.beside].map((program) => ({ program, all: [] as Figures[] }));
for (let round = 0; round < rounds; round++) {
  for (const { program, all } of measured) all.push(await oneRound(program));
}
const figures: Record<string, Figures> = {};
for (const { program, all } of measured) {
  const name = program === PROGRAM ? 'skein' : program;
  figures[name] = { ...mediansOf(all), ...(crowd > 0 && (await crowdOf(program))) };
}
console.log(JSON.stringify({ bench: 'start', rounds, crowd, loadBefore, ...figures }));

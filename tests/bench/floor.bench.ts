// Measures the lower bounds on the cost of one client's put and of an idle peer: each cause separately, in a program
// that does nothing else.
//
//   node [--no-opt] dist/tests/bench/floor.bench.js [--only disk|writes|worker|checksums|wake-ups|warming]
//
// With --no-opt V8 never optimises, in the peers of `warming` either.

import { mkdtemp, rm } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { measureDisk, measureWakeUps, measureWorker } from './floor/bare-costs.ts';
import { measureChecksums } from './floor/native-parts.ts';
import { traceWrites } from './floor/traced-writes.ts';
import { measureWarming } from './floor/warming.ts';

const { values: options } = parseArgs({ options: { only: { type: 'string' } } });

const parts = {
  disk: measureDisk,
  writes: traceWrites,
  worker: measureWorker,
  checksums: measureChecksums,
  'wake-ups': measureWakeUps,
  warming: measureWarming,
};

const figures: Record<string, unknown> = { loadBefore: loadavg()[0] };
const directory = await mkdtemp(join(tmpdir(), 'skein-floor-bench-'));
try {
  for (const [name, measure] of Object.entries(parts)) {
    if (options.only !== undefined && options.only !== name) continue;
    figures[name] = await measure(await mkdtemp(join(directory, name)));
  }
} finally {
  await rm(directory, { recursive: true });
}
console.log(JSON.stringify({ bench: 'floor', ...figures }));

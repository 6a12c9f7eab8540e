// Event-loop pauses, CPU time and memory of one real peer that holds a large zone and all of its duties.
//
//   node dist/tests/bench/large-state.bench.js [--pods 150000] [--lose-nodes] [--directory DIR] [--profile]
//
// The zone has a Node for 30 pods, a Service for 15 and an Event for 3. DIR is kept, and a later run reuses its zone.
// `--profile` writes a CPU profile into DIR.

import { mkdirSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { temporaryDirectory } from '../e2e/cluster.ts';
import { measureLargeState } from './scale/large-state.ts';
import { zoneWithPods } from './scale/large-zone.ts';

const { values: options } = parseArgs({
  options: {
    pods: { type: 'string', default: '150000' },
    'lose-nodes': { type: 'boolean', default: false },
    directory: { type: 'string' },
    profile: { type: 'boolean', default: false },
  },
});

const temporary = temporaryDirectory();
const directory = options.directory ?? temporary.path;
mkdirSync(directory, { recursive: true });
try {
  const size = zoneWithPods(Number(options.pods));
  const nodeFlags = options.profile ? ['--cpu-prof', `--cpu-prof-dir=${directory}`] : [];
  const losesNodes = options['lose-nodes'];
  const figures = await measureLargeState({ size, directory, losesNodes, nodeFlags });
  console.log(JSON.stringify({ ...size, ...figures }));
} finally {
  temporary.remove();
}

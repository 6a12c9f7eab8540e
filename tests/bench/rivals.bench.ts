// Skein, Kubernetes and Docker Swarm as whole systems, each on three machines with containerd. Needs root on Debian.
//
//   node dist/tests/bench/rivals.bench.js [--only skein,kubernetes,swarm] [--rounds 3] [--settle-seconds 30]
//     [--idle-seconds 60] [--program FILE]
//
// The orchestrators take turns, and each round cuts the power of another machine. --program names the executable of
// `npm run package` by default, and also takes a build's dist/program/skein.js.

import { existsSync } from 'node:fs';
import { loadavg } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { machineTrouble } from '../containerd/machine.ts';
import { kubernetesOrchestrator } from './rivals/kubernetes.ts';
import type { Orchestrator } from './rivals/orchestrator.ts';
import { runRound } from './rivals/round.ts';
import { skeinOrchestrator } from './rivals/skein.ts';
import { swarmOrchestrator } from './rivals/swarm.ts';
import { formatTable, type Figures } from './rivals/table.ts';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: 'skein,kubernetes,swarm' },
    rounds: { type: 'string', default: '3' },
    'settle-seconds': { type: 'string', default: '30' },
    'idle-seconds': { type: 'string', default: '60' },
    program: { type: 'string', default: `dist/release/skein-linux-${process.arch}` },
  },
});

async function orchestratorNamed(name: string): Promise<Orchestrator> {
  if (name === 'kubernetes') return kubernetesOrchestrator();
  if (name === 'swarm') return swarmOrchestrator();
  if (name !== 'skein') throw new Error(`--only takes skein, kubernetes and swarm, not ${name}`);
  if (!existsSync(options.program))
    throw new Error(`there is no ${options.program}: run \`npm run package\` first`);
  return skeinOrchestrator(resolve(options.program));
}

const trouble = await machineTrouble();
if (trouble !== undefined) throw new Error(trouble);
const names = options.only.split(',');
const orchestrators = await Promise.all(names.map(orchestratorNamed));
const results = new Map<string, Figures[]>(names.map((name) => [name, []]));
for (let round = 0; round < Number(options.rounds); round++) {
  for (const [index, name] of names.entries()) {
    const load = loadavg()[0]!.toFixed(1);
    const figures = await runRound(orchestrators[index]!, {
      // The last machine first. The first machine, which leads in Skein and in Swarm, has its turn in the third round.
      victim: 2 * (round + 1),
      settleMs: Number(options['settle-seconds']) * 1_000,
      idleMs: Number(options['idle-seconds']) * 1_000,
    }).catch((error: unknown) => console.error(`round ${round + 1}, ${name} failed:`, error));
    if (figures === undefined) {
      process.exitCode = 1;
      continue;
    }
    results.get(name)!.push(figures);
    console.error(`round ${round + 1}, ${name}, load ${load} before: ${JSON.stringify(figures)}`);
  }
}
console.log(formatTable(results));
console.log(JSON.stringify({ bench: 'rivals', ...Object.fromEntries(results) }));

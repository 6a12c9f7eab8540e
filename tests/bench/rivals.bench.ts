// Skein, its last release, Kubernetes, Docker Swarm and Nomad, each on three machines with containerd. Needs root on Debian.
//
//   node dist/tests/bench/rivals.bench.js [--only skein,0.4.0,kubernetes,swarm,nomad] [--rounds 3]
//     [--settle-seconds 30] [--idle-seconds 60] [--program FILE]
//
// The orchestrators take turns, and each round cuts the power of another machine. --program names the executable of
// `npm run package` by default, and also takes a build's dist/program/skein.js.

import { existsSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { fetchFromCondaForge } from '../clients/clients.ts';
import { machineTrouble } from '../containerd/machine.ts';
import { releasedExecutable } from '../e2e/released-build.ts';
import { kubernetesOrchestrator } from './rivals/kubernetes.ts';
import { nomadOrchestrator } from './rivals/nomad.ts';
import type { Orchestrator } from './rivals/orchestrator.ts';
import { runRound } from './rivals/round.ts';
import { skeinOrchestrator } from './rivals/skein.ts';
import { swarmOrchestrator } from './rivals/swarm.ts';
import { formatTable, type Figures } from './rivals/table.ts';

const NOMAD = 'nomad=1.11.3';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: 'skein,0.4.0,kubernetes,swarm,nomad' },
    rounds: { type: 'string', default: '3' },
    'settle-seconds': { type: 'string', default: '30' },
    'idle-seconds': { type: 'string', default: '60' },
    program: { type: 'string', default: `dist/release/skein-linux-${process.arch}` },
  },
});

async function orchestratorNamed(name: string): Promise<Orchestrator> {
  if (name === 'kubernetes') return kubernetesOrchestrator();
  if (name === 'swarm') return swarmOrchestrator();
  if (name === 'nomad') return nomadOrchestrator(join(await fetchFromCondaForge([NOMAD]), 'nomad'));
  if (name === '0.4.0') return skeinOrchestrator(await releasedExecutable(name));
  if (name !== 'skein')
    throw new Error(`--only takes skein, 0.4.0, kubernetes, swarm and nomad, not ${name}`);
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

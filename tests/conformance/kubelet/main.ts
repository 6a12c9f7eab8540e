// The program of the comparison, which run.ts starts in namespaces of its own.

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isUnified } from '../../../actors/node/containers/keeper/cgroup.ts';
import { watchCluster } from './cluster-watch.ts';
import { NODES, startSkein, type Cluster } from './cluster.ts';
import {
  describeDifference,
  differencesAt,
  differencesOf,
  explanationOf,
  isUnexplained,
  type Difference,
} from './differences.ts';
import { generatedScenario } from './generated-pods.ts';
import { KNOWN_DIFFERENCES } from './known-differences.ts';
import { readRecording, record } from './recording.ts';
import { startKubernetes } from './reference-cluster.ts';
import { runScenario, type Target } from './scenario-run.ts';
import type { Outcome, Scenario } from './scenario.ts';
import { PULL_IMAGES, SCENARIOS } from './scenarios.ts';

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    record: { type: 'string' },
    seed: { type: 'string' },
    minutes: { type: 'string', default: '60' },
    jobs: { type: 'string', default: '12' },
  },
});

/** Pods get parts of these files, so the answers must not depend on this machine's. */
const MACHINE_FILES = {
  'resolv.conf': 'nameserver 192.0.2.53\nsearch machine.example\noptions timeout:1\n',
  hosts: '127.0.0.1 localhost\n192.0.2.7 neighbour\n',
};

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function withCluster<T>(
  start: () => Promise<Cluster>,
  use: (target: Target) => Promise<T>,
): Promise<T> {
  const { client, end } = await start();
  const watch = watchCluster(client);
  try {
    await runScenario({ client, watch, isExpected: () => true }, PULL_IMAGES);
    return await use({ client, watch });
  } finally {
    watch.stop();
    await end();
  }
}

async function forEach(
  scenarios: Iterable<Scenario>,
  run: (scenario: Scenario) => Promise<unknown>,
): Promise<void> {
  const queue = scenarios[Symbol.iterator]();
  const work = async (): Promise<void> => {
    for (let next = queue.next(); next.done !== true; next = queue.next()) await run(next.value);
  };
  await Promise.all(Array.from({ length: Number(values.jobs) }, work));
}

function runBeside(
  skein: Target,
  scenario: Scenario,
  references: readonly Outcome[],
): Promise<Outcome> {
  const isExpected: Target['isExpected'] = (index, facts) =>
    !differencesAt(scenario.name, index, references, facts).some(isUnexplained);
  return runScenario({ ...skein, isExpected }, scenario);
}

function reported(differences: readonly Difference[]): readonly Difference[] {
  for (const one of differences.filter(isUnexplained)) print(describeDifference(one));
  return differences;
}

function summarize(scenarios: number, differences: readonly Difference[]): void {
  const open = differences.filter(isUnexplained).length;
  print(`${scenarios} scenarios, ${differences.length - open} differences explained, ${open} not`);
  if (open > 0) process.exitCode = 1;
}

async function recordRounds(scenarios: readonly Scenario[], rounds: number): Promise<void> {
  const recording: Record<string, Outcome[]> = {};
  for (let round = 0; round < rounds; round++) {
    await withCluster(startKubernetes, (kubernetes) =>
      forEach(scenarios, async (scenario) => {
        const outcome = await runScenario(kubernetes, scenario);
        const failure = outcome.at(-1)?.['failure'];
        if (failure === undefined) (recording[scenario.name] ??= []).push(outcome);
        else print(`${scenario.name} fails on Kubernetes: ${failure}`);
      }),
    );
    record(recording);
  }
}

async function replay(scenarios: readonly Scenario[]): Promise<void> {
  const recording = readRecording();
  const differences: Difference[] = [];
  await withCluster(startSkein, (skein) =>
    forEach(scenarios, async (scenario) => {
      const references = recording[scenario.name] ?? [[{ failure: 'it is not recorded' }]];
      const outcome = await runBeside(skein, scenario, references);
      differences.push(...reported(differencesOf(scenario.name, references, outcome)));
    }),
  );
  summarize(scenarios.length, differences);
  if (values.only !== undefined) return;
  const used = new Set(differences.map(explanationOf));
  for (const { reason } of KNOWN_DIFFERENCES.filter((entry) => !used.has(entry))) {
    print(`no scenario shows this known difference: ${reason}`);
  }
}

async function explore(firstSeed: number, minutes: number): Promise<void> {
  const differences: Difference[] = [];
  let count = 0;
  function* generated(): Generator<Scenario> {
    const endMs = performance.now() + minutes * 60_000;
    while (performance.now() < endMs) yield generatedScenario(firstSeed + count++);
  }
  await withCluster(startKubernetes, (kubernetes) =>
    withCluster(startSkein, (skein) =>
      forEach(generated(), async (scenario) => {
        const { name } = scenario;
        const references = [await runScenario(kubernetes, scenario)];
        const outcome = await runBeside(skein, scenario, references);
        // The kubelet may have lagged: after a failed start, it pauses a pod's updates for 10 s or more.
        if (differencesOf(name, references, outcome).some(isUnexplained)) {
          const patient = { ...kubernetes, isExpected: () => false };
          references.push(await runScenario(patient, { ...scenario, name: `${name}-again` }));
        }
        differences.push(...reported(differencesOf(name, references, outcome)));
      }),
    ),
  );
  summarize(count, differences);
}

execFileSync('hostname', [NODES[0]]);
for (const [name, text] of Object.entries(MACHINE_FILES)) {
  writeFileSync(join(tmpdir(), name), text);
  execFileSync('mount', ['--bind', join(tmpdir(), name), join('/etc', name)]);
}
// The recording has the files of cgroups v1.
const isComparable = ({ name }: Scenario): boolean => !isUnified() || !/^(cgroup|seed)-/.test(name);
const chosen = SCENARIOS.filter(isComparable).filter(({ name }) =>
  new RegExp(values.only ?? '').test(name),
);
if (values.seed !== undefined) await explore(Number(values.seed), Number(values.minutes));
else if (values.record !== undefined) await recordRounds(chosen, Number(values.record));
else await replay(chosen);

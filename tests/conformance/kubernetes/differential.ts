// Sends the same requests to a real kube-apiserver and to Skein's API server, and prints unexplained differences.
//
//   npm run conformance -- api [--seed 1] [--count 400] [--record]
//   npm run conformance -- api --seed 2 --add seed-2-59,seed-2-72    asks only these, and adds them to the recording

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createSeededRandom } from '../../../runtime/index.ts';
import { prepareApiserver, startApiserver } from '../../upstream/kube-apiserver.ts';
import { createChance } from './chance.ts';
import { compareAnswers } from './differences.ts';
import { generatedScenarios } from './generated-scenarios.ts';
import { explanationOf } from './known-differences.ts';
import { isInOwnNetwork } from './own-network.ts';
import { isWrite, type Ask } from './question.ts';
import { addToRecording, writeRecording, type Recorded } from './recording.ts';
import { answersOf } from './scenario-answers.ts';
import { startSkein } from './skein-gateway.ts';
import { stories } from './stories.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '400' },
    record: { type: 'boolean', default: false },
    add: { type: 'string', default: '' },
  },
});

const added = values.add.split(',').filter((name) => name !== '');

/** The real server does not report when a changed definition takes effect. */
const DEFINITION_MS = 2_000;

await prepareApiserver();
if (isInOwnNetwork()) await compare(Number(values.seed), Number(values.count));

function patientWithDefinitions(ask: Ask): Ask {
  return async (question) => {
    const reply = await ask(question);
    const isDefinition = question.target.includes('/customresourcedefinitions');
    if (isDefinition && isWrite(question) && reply.code < 300) await delay(DEFINITION_MS);
    return reply;
  };
}

async function compare(seed: number, count: number): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'skein-differential-'));
  const apiserver = await startApiserver(directory);
  try {
    const kubernetes = patientWithDefinitions(apiserver.ask);
    const skein = await startSkein();
    const chance = createChance(createSeededRandom(seed));
    const all = [...stories, ...generatedScenarios(chance, count, `seed-${seed}`)];
    const scenarios = added.length === 0 ? all : all.filter(({ name }) => added.includes(name));
    const recorded: Recorded[] = [];
    let [compared, explained, unexplained] = [0, 0, 0];
    for (const scenario of scenarios) {
      const answers = await answersOf(kubernetes, scenario);
      recorded.push({ ...scenario, answers });
      const comparison = compareAnswers(scenario, answers, await answersOf(skein, scenario));
      const open = comparison.differences.filter((one) => explanationOf(one) === undefined);
      for (const difference of open) process.stdout.write(`${JSON.stringify(difference)}\n`);
      compared += comparison.compared;
      unexplained += open.length;
      explained += comparison.differences.length - open.length;
    }
    if (values.record) writeRecording(recorded);
    if (added.length > 0) addToRecording(recorded);
    const told = `${compared} answers, ${explained} differences explained, ${unexplained} not`;
    process.stderr.write(`seed ${seed}: ${scenarios.length} scenarios, ${told}\n`);
    process.exitCode = unexplained === 0 ? 0 : 1;
  } finally {
    await apiserver.stop();
    rmSync(directory, { recursive: true });
  }
}

// Compares the responses of Skein's API server with the recorded responses of a real kube-apiserver.

import assert from 'node:assert/strict';
import { compareAnswers, type Difference } from './differences.ts';
import { explanationOf, knownDifferences } from './known-differences.ts';
import { readRecording } from './recording.ts';
import { answersOf } from './scenario-answers.ts';
import { startSkein } from './skein-gateway.ts';

const told = 20;

const inWords = ({ question, at, kubernetes, skein }: Difference): string =>
  `${question.method} ${question.target} ${JSON.stringify(question.body)?.slice(0, 300)}\n` +
  `  ${at}: Kubernetes ${JSON.stringify(kubernetes)}, Skein ${JSON.stringify(skein)}`;

describe('the gateway beside a recorded kube-apiserver', function () {
  const differences: Difference[] = [];
  let compared = 0;

  before(async () => {
    const skein = await startSkein();
    for (const { answers, ...scenario } of readRecording()) {
      const comparison = compareAnswers(scenario, answers, await answersOf(skein, scenario));
      differences.push(...comparison.differences);
      compared += comparison.compared;
    }
  });

  it('answers the same but for what is listed', function () {
    const unexplained = differences.filter((one) => explanationOf(one) === undefined);
    const some = unexplained.slice(0, told).map(inWords).join('\n');
    assert.equal(unexplained.length, 0, `${unexplained.length} unexplained differences:\n${some}`);
    this.test!.title += ` (${compared} answers)`;
  });

  it('lists no difference that is not there', () => {
    const used = new Set(differences.map(explanationOf));
    const idle = knownDifferences.filter((entry) => !used.has(entry));
    assert.deepEqual(idle, []);
  });
});

// The results of several peers are merged in time order, and the merged result reports what is missing.

import assert from 'node:assert/strict';
import type { ResultEnd, FoundLine } from '../../../../actors/node/logs/found-line.ts';
import { mergeResults } from '../../../../actors/node/logs/merged-results.ts';
import type { MergedResults, PeerResults } from '../../../../actors/node/logs/merged-results.ts';

const line = (atMs: number): FoundLine => ({
  time: `${atMs}`,
  atMs,
  namespace: '',
  pod: '',
  podUid: '',
  container: '',
  text: `${atMs}`,
});

function answerOf(node: string, times: readonly number[], end: Partial<ResultEnd>): PeerResults {
  const parts = [...times.map(line), { end: true, isCut: false, ...end } as const];
  return { node, next: async () => parts.shift()! };
}

const shown = ({ lines }: MergedResults): string =>
  lines.map(({ node, text }) => `${node}${text}`).join(' ');

describe('results of several peers', () => {
  it('are merged by time, and a peer that fails is named', async () => {
    const broken: PeerResults = { node: 'c', next: () => Promise.reject(new Error('gone')) };
    const late = answerOf('b', [6, 2], { searchedToMs: 2 });
    const merged = await mergeResults([answerOf('a', [7, 4, 1], {}), late, broken], 10);
    assert.equal(shown(merged), 'a1 b2 a4 b6 a7');
    assert.equal(merged.isCut, false);
    assert.deepEqual(merged.unreachable, [{ node: 'c', why: 'gone' }]);
    assert.deepEqual(merged.late, [{ node: 'b', searchedToMs: 2 }]);
  });

  it('end where a peer had to omit older lines', async () => {
    const cut = answerOf('a', [9, 8, 7], { isCut: true });
    const merged = await mergeResults([cut, answerOf('b', [8, 1], {})], 10);
    assert.equal(shown(merged), 'b8 a8 a9');
    assert.equal(merged.isCut, true);
  });

  it('have lines once that are in two replicas of a machine', async () => {
    const [one, other] = [answerOf('a', [9, 8, 8, 7, 5], {}), answerOf('a', [8, 7, 6], {})];
    const merged = await mergeResults([one, answerOf('b', [7], {}), other], 6);
    assert.equal(shown(merged), 'a6 b7 a7 a8 a8 a9');
    assert.equal(merged.isCut, true);
  });

  it('never split a timestamp, so that the next query can begin at the oldest', async () => {
    const answers = () => [answerOf('a', [9, 8, 7, 7], {}), answerOf('b', [7, 1], {})];
    assert.equal(shown(await mergeResults(answers(), 3)), 'a8 a9');
    assert.equal(shown(await mergeResults(answers(), 5)), 'b7 a7 a7 a8 a9');
  });
});

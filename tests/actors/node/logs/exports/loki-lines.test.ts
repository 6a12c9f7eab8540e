// Loki gets a long line as one entry, and a line that never ends does not hold up the export.

import assert from 'node:assert/strict';
import { lokiStreams, wholeLines } from '../../../../../actors/node/logs/exports/loki-lines.ts';
import { unknownPod } from '../../../../../actors/node/logs/worker/segments.ts';
import { criTime } from '../../../../../actors/objects/logs/cri-log.ts';

const AT_MS = Date.UTC(2026, 0, 1);
const logOf = (...records: readonly string[]): Buffer =>
  Buffer.from(records.map((record) => `${criTime(AT_MS)} ${record}\n`).join(''));

describe('the lines for Loki', () => {
  it('are joined from their fragments, for each stream', () => {
    const bytes = logOf('stdout P lo', 'stderr F between', 'stdout F ng');
    const streams = lokiStreams({ log: 'a_main_0', bytes }, unknownPod('a'), 'n1');
    assert.deepEqual(
      streams.map(({ values }) => values.map(([, text]) => text)),
      [['between'], ['long']],
    );
  });

  it('wait for the end of a line, but not for long', () => {
    const [whole, begun] = [logOf('stdout F one'), logOf('stdout P tw', 'stdout P o')];
    assert.equal(wholeLines({ bytes: Buffer.concat([whole, begun]) }, AT_MS), whole.length);
    assert.equal(wholeLines({ bytes: begun }, AT_MS + 100), 0);
    assert.equal(wholeLines({ bytes: begun }, AT_MS + 5_000), begun.length);
  });
});

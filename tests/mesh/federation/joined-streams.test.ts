// Two streams that a peer joins for others.

import { ok } from 'node:assert/strict';
import { duplexPair } from 'node:stream';
import { joinStreams } from '../../../mesh/index.ts';

describe('joined streams', () => {
  for (const which of [0, 1]) {
    it(`end both where ${which === 0 ? 'the first' : 'the second'} was gone before they met`, () => {
      const streams = [duplexPair()[0], duplexPair()[0]] as const;
      streams[which]!.destroy();
      joinStreams(...streams);
      ok(streams.every(({ destroyed }) => destroyed));
    });
  }
});

// Two streams that a peer joins for others.

import { equal, ok } from 'node:assert/strict';
import { once } from 'node:events';

import { duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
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

  it('deliver the last bytes to a slow reader after the other stream has ended both ways', async () => {
    const [client, front] = duplexPair();
    const [back, server] = duplexPair();
    joinStreams(front, back);
    client.end();
    server.resume().end('response');
    await once(back, 'close');
    equal(front.destroyed, false);
    equal(await text(client), 'response');
  });
});

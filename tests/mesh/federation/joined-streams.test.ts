// Two streams that a peer joins for others.

import { equal, ok, rejects } from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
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

  it('reset a TCP connection when the other stream fails', async () => {
    const server = createServer().listen(0, '127.0.0.1').unref();
    await once(server, 'listening');
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const [accepted] = (await once(server, 'connection')) as [Socket];
    server.close();
    const [near, far] = duplexPair();
    joinStreams(accepted, near);
    far.write('half');
    await once(client, 'data');
    near.destroy(new Error('link lost'));
    await rejects(text(client), { code: 'ECONNRESET' });
  });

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

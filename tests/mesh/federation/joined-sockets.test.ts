// A TCP socket that is joined to a stream.

import { rejects } from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import { joinStreams } from '../../../mesh/federation/joined-streams.ts';

describe('joined streams', () => {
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
});

// TLS over an open connection, which may be a socket or any other stream: what happens when either side closes.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { PassThrough, type Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { duplexOf, startHttpTls } from '../../runtime/index.ts';
import { createAuthority } from '../actors/api/certificates.ts';

const LARGE_BYTES = 4 << 20;

/** Like a stream to another peer, it stays open for writing when its input has ended. */
function relayed(socket: Socket): Duplex {
  const output = new PassThrough();
  output.pipe(socket);
  return duplexOf({ readable: socket.pipe(new PassThrough()), writable: output })
    .on('error', () => undefined)
    .on('close', () => socket.destroy());
}

const closeOf = (stream: Duplex): Promise<unknown> =>
  new Promise((resolve) => stream.once('close', resolve));

for (const [kind, wrap] of Object.entries({ socket: (one: Socket) => one, stream: relayed })) {
  describe(`TLS over an open ${kind}`, () => {
    let server: Server;
    let plain: Duplex;
    let client: TLSSocket;
    let accepted: TLSSocket;

    beforeEach(async () => {
      const authority = await createAuthority();
      const { key, certificate } = await authority.issue('CN=a', 'server', ['hook.test']);
      server = createServer({ key, cert: certificate }).listen(0, '127.0.0.1');
      await once(server, 'listening');
      plain = wrap(connect((server.address() as AddressInfo).port, '127.0.0.1'));
      client = startHttpTls(plain, { servername: 'hook.test', ca: authority.certificate });
      [accepted] = (await once(server, 'secureConnection')) as [TLSSocket];
      accepted.on('error', () => undefined);
    });
    afterEach(() => {
      accepted.destroy();
      server.close();
    });

    it('delivers all that the server sent before it closed, and then closes', async () => {
      const closed = closeOf(plain);
      accepted.end(Buffer.alloc(LARGE_BYTES));
      assert.equal((await buffer(client)).length, LARGE_BYTES);
      await closed;
    });

    it('closes while it is idle, when the server has closed', async () => {
      client.resume();
      accepted.end();
      await Promise.all([closeOf(client), closeOf(plain)]);
    });

    it('delivers all that the client sent before it closed', async () => {
      client.end(Buffer.alloc(LARGE_BYTES)).resume();
      assert.equal((await buffer(accepted)).length, LARGE_BYTES);
    });

    it('closes with the connection below it', async () => {
      plain.destroy();
      await closeOf(client);
    });
  });
}

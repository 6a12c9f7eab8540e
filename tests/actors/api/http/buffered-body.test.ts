// A request's body that has arrived completely before the API asks for it.

import assert from 'node:assert/strict';
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { createRequestReader } from '../../../../actors/api/http/request-reader.ts';
import { realClock } from './https-fixture.ts';

describe('a body that has arrived before it is needed', () => {
  it('is read whole, however many chunks it came in', async () => {
    const socket = new TLSSocket(new Socket());
    const message = new IncomingMessage(socket);
    const chunks = ['a: 1\n', 'b: 2\n', 'c: 3\n'];
    message.headers = { 'content-length': String(chunks.join('').length) };
    for (const chunk of [...chunks, null]) message.push(chunk);
    message.complete = true;
    const body = await createRequestReader(realClock, () => undefined)(message).readBody!();
    socket.destroy();
    assert.equal(Buffer.from(body).toString(), chunks.join(''));
  });
});

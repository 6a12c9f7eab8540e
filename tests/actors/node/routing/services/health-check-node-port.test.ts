// Load balancers that ask whether this machine has pods of a Service.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { answerHealth } from '../../../../../actors/node/routing/services/health-check-node-port.ts';

function connect(): { readonly connection: Duplex; readonly answer: () => string } {
  let answer = '';
  const connection = new Duplex({
    allowHalfOpen: true,
    read: () => undefined,
    write: (chunk: Buffer, _, done) => {
      answer += chunk.toString();
      done();
    },
  });
  answerHealth(undefined, connection);
  return { connection, answer: () => answer };
}

describe('a health check of a load balancer', () => {
  it('is answered, and its connection ends', async () => {
    const { connection, answer } = connect();
    connection.push('GET / HTTP/1.1\r\n\r\n');
    connection.push(null);
    await once(connection, 'close');
    assert.match(answer(), /^HTTP\/1.1 503 /);
  });

  it('may be a bare TCP connection, which is closed as well', async () => {
    const { connection, answer } = connect();
    connection.push(null);
    await once(connection, 'close');
    assert.equal(answer(), '');
  });
});

// How the SPDY session of a command ends.

import assert from 'node:assert/strict';
import { duplexPair } from 'node:stream';
import { bridgeCommandSpdy } from '../../../../actors/api/streams/command-spdy.ts';
import { ok } from '../../../../runtime/index.ts';
import { createSpdyClient } from '../../objects/spdy/spdy-test-client.ts';
import { createFakeStreams } from '../fake-streams.ts';
import { createTestClock } from '../api-fixture.ts';

describe('a command over SPDY', () => {
  it('leaves it to the client to close the connection after the end', async () => {
    const [far, near] = duplexPair();
    const [clock, pods] = [createTestClock(), createFakeStreams()];
    const next = pods.nextCommand();
    const opened = await pods.attach({ node: 'n', uid: 'u' }, { container: '', stdin: false });
    assert.ok(opened.ok);
    const bridged = bridgeCommandSpdy(near, {
      session: opened.value,
      streams: { stdin: false, stdout: true, stderr: false, tty: false },
      protocol: 'v4.channel.k8s.io',
      clock,
    });
    const client = createSpdyClient(far);
    const error = client.open({ streamtype: 'error' });
    client.open({ streamtype: 'stdout' });
    const command = await next;
    command.stdout.end('out');
    command.exit(ok(0));
    await client.all(error);
    await clock.advance(59 * 60_000);
    assert.deepEqual([near.writableEnded, near.destroyed], [true, false]);
    far.end();
    assert.equal(await bridged, undefined);
  });
});

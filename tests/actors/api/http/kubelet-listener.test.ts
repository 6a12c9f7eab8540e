// The kubelet port, when it is free, taken, or at an address that the machine lacks.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { openKubeletListener } from '../../../../actors/api/http/kubelet-listener.ts';
import { createTestLog } from '../api-fixture.ts';

const HOST = '127.0.0.1';

describe('the kubelet port', () => {
  it('is another one if the wanted port is taken, and closes connections until it is served', async () => {
    const first = (await openKubeletListener(HOST, 0, createTestLog()))!;
    const second = (await openKubeletListener(HOST, first.port, createTestLog()))!;
    try {
      assert.notEqual(second.port, first.port);
      await once(connect(second.port, HOST).resume(), 'close');
      second.serve((socket) => socket.end('served'));
      assert.equal(String(await once(connect(second.port, HOST), 'data')), 'served');
    } finally {
      first.close();
      second.close();
    }
  });
});

// Which clients have their output held back, and until when.

import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { WebSocket } from 'ws';
import {
  mayBeHasty,
  PONG_TIMEOUT_MS,
  SETTLING_MS,
  untilSettled,
} from '../../../../actors/api/streams/early-reader.ts';
import { createTestClock } from '../api-fixture.ts';

const V5 = 'v5.channel.k8s.io';

describe('a client that may read before it is ready', () => {
  for (const [userAgent, isHasty] of [
    ['kubectl/v1.30.0 (linux/amd64) kubernetes/7c48c2b', true],
    ['kubectl.exe/v1.33.5 (windows/amd64) kubernetes/03e764d', true],
    ['operator/v0.0.0 (linux/amd64) kubernetes/$Format', true],
    ['Go-http-client/1.1', true],
    ['kubectl/v1.34.0 (linux/amd64) kubernetes/f28b4c9', false],
    ['kubectl.exe/v1.100.2 (windows/amd64) kubernetes/f28b4c9', false],
    [undefined, false],
  ] as const) {
    it(`${isHasty ? 'may be' : 'is not'} ${userAgent ?? 'one without a name'}`, () => {
      assert.equal(mayBeHasty(V5, userAgent), isHasty);
    });
  }

  it('speaks no older protocol', () => {
    assert.equal(mayBeHasty('v4.channel.k8s.io', 'Go-http-client/1.1'), false);
  });

  const wait = () => {
    const clock = createTestClock();
    const seen: string[] = [];
    const socket = Object.assign(new EventEmitter(), { ping: () => seen.push('ping') });
    void untilSettled(socket as unknown as WebSocket, clock).then(() => seen.push('settled'));
    return { clock, socket, seen };
  };

  it('is given its time from its answer to a ping, however late that comes', async () => {
    const { clock, socket, seen } = wait();
    await clock.advance(PONG_TIMEOUT_MS - 1);
    socket.emit('pong');
    await clock.advance(SETTLING_MS - 1);
    assert.deepEqual(seen, ['ping']);
    await clock.advance(1);
    assert.deepEqual(seen, ['ping', 'settled']);
    assert.deepEqual(socket.eventNames(), []);
  });

  it('is not waited for without end', async () => {
    const { clock, seen } = wait();
    await clock.advance(PONG_TIMEOUT_MS);
    assert.deepEqual(seen, ['ping', 'settled']);
  });

  for (const event of ['message', 'close']) {
    it(`is not waited for after a ${event}`, async () => {
      const { clock, socket, seen } = wait();
      socket.emit(event);
      await clock.advance(0);
      assert.deepEqual(seen, ['ping', 'settled']);
    });
  }
});

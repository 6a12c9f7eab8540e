// What the guard of a muxer keeps in memory.

import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Stream, StreamMuxer, StreamMuxerInit } from '@libp2p/interface';
import { withGuard } from '../../../mesh/libp2p/muxer-guard.ts';
import { clock } from './libp2p-peers.ts';
import { collectGarbage } from './siege.ts';

const ignore = (): void => undefined;

describe('the guard of a muxer', () => {
  it('releases a stream that has ended', async () => {
    const callbacks: StreamMuxerInit[] = [];
    const createStreamMuxer = (init?: StreamMuxerInit): StreamMuxer => {
      callbacks.push(init!);
      return {
        newStream: ignore,
        handlePing: ignore,
        incomingStream: ignore,
      } as unknown as StreamMuxer;
    };
    withGuard({ protocol: 'test', createStreamMuxer }, clock).createStreamMuxer();
    const stream = new WeakRef({ direction: 'inbound', protocol: 'test' } as Stream);
    callbacks[0]!.onIncomingStream!(stream.deref()!);
    callbacks[0]!.onStreamEnd!(stream.deref()!);
    await nextTurn();
    collectGarbage();
    assert.deepEqual([stream.deref(), callbacks.length], [undefined, 1]);
  });
});

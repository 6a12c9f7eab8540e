// A byte stream over a real link tells its end from a reset and from a lost link.

import { equal, rejects } from 'node:assert/strict';
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import { joinStreams } from '../../../mesh/index.ts';
import { startLinkedPair, type LinkedPair } from './linked-pair.ts';

/** More than the muxer's window and the buffers of both ends. */
const LARGE = Buffer.alloc(2 << 20);

describe('a byte stream between peers', () => {
  let pair: LinkedPair;
  let near: Duplex;
  let far: Duplex;
  beforeEach(async () => {
    pair = await startLinkedPair();
    [near, far] = await pair.open();
  });
  afterEach(() => pair.stop());

  /** Frames arrive in order, so all that was sent before has arrived when this resolves. */
  const roundTrip = async (): Promise<void> => {
    const [asking, answering] = await pair.open();
    answering.end();
    await text(asking);
  };

  const breaks: Readonly<Record<string, () => unknown>> = {
    'the other side resets it': () => far.destroy(),
    'the other peer is killed': () => pair.cut(),
    'the other peer stops': () => pair.there.transport.stop(),
  };
  for (const [when, breakOff] of Object.entries(breaks)) {
    it(`fails a reader when ${when}`, async () => {
      far.write('half');
      await once(near, 'data');
      await Promise.all([rejects(text(near)), breakOff()]);
      equal(near.readableEnded, false);
    });

    it(`fails without a reader when ${when}`, async () => {
      await Promise.all([rejects(finished(near)), breakOff()]);
    });

    it(`fails a blocked writer of a half-closed stream when ${when}`, async () => {
      far.end();
      await once(near.resume(), 'end');
      for (let count = 0; count < 3; count++) near.write(LARGE);
      await roundTrip();
      await Promise.all([rejects(finished(near)), breakOff()]);
    });

    it(`keeps a complete response for a late reader when ${when}`, async () => {
      const [witness] = await pair.open();
      far.end('all');
      await roundTrip();
      const noticed = finished(witness.resume(), { writable: false }).catch(() => undefined);
      await breakOff();
      await (when.includes('resets') ? roundTrip() : noticed);
      equal(await text(near), 'all');
    });
  }

  it('delivers everything if the sender destroys it once it has finished', async () => {
    far.end(LARGE, () => far.destroy());
    equal((await buffer(near)).length, LARGE.length);
  });

  it('passes on a reset through a peer that joins it to another stream', async () => {
    const [back, server] = await pair.open();
    joinStreams(far, back);
    server.write('half');
    await once(near, 'data');
    server.destroy();
    await rejects(text(near));
  });
});

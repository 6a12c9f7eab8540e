// A snapshot transfer fills a fast link, and leaves little in the queue of a slow one.

import { equal, ok, rejects } from 'node:assert/strict';
import { Duplex } from 'node:stream';
import {
  receiveOffer,
  sendSnapshot,
} from '../../../../../actors/node/storage/geo/snapshot-transfer.ts';
import { snapshotName } from '../../../../../actors/objects/storage/geo-protocol.ts';
import { ok as succeeded } from '../../../../../runtime/index.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const MB = 1_000_000;
const offer = { snapshot: snapshotName(0, 1), isDelta: false, isLeaseHeld: false };

/** Sends over a link with a round trip of 40 ms, whose queue takes any amount, as a multiplexer's does. */
async function transfer(megabytes: number, bytesPerSecond: number, breaks = false) {
  const simulation = createSimulation(1);
  const { clock } = simulation.peer('both');
  let queuedMs = 0;
  const createEnd = (other: () => Duplex): Duplex => {
    let freeMs = 0;
    const send = (chunk: Buffer | null): void => {
      freeMs =
        Math.max(freeMs, simulation.nowMs()) + (1_000 * (chunk?.length ?? 1)) / bytesPerSecond;
      queuedMs = Math.max(queuedMs, freeMs - simulation.nowMs());
      simulation.schedule(freeMs + 20 - simulation.nowMs(), () => other().push(chunk));
    };
    return new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _encoding, done) => {
        send(chunk);
        done();
      },
      final: (done) => {
        send(null);
        done();
      },
    });
  };
  const primary: Duplex = createEnd(() => standby);
  const standby: Duplex = createEnd(() => primary);
  async function* bytes(): AsyncGenerator<Uint8Array> {
    for (let sent = 0; sent < megabytes; sent++) yield await Promise.resolve(new Uint8Array(MB));
    if (breaks) throw new Error('the disk has failed');
  }
  void sendSnapshot(primary, succeeded({ offer, bytes: bytes() }), clock);
  let [received, isDone] = [0, false];
  const receiving = (async (): Promise<void> => {
    for await (const chunk of (await receiveOffer(standby, clock, () => undefined)).bytes)
      received += chunk.length;
  })().finally(() => (isDone = true));
  await Promise.all([receiving, simulation.run({ until: () => isDone, limitMs: 600_000 })]);
  equal(received, megabytes * MB);
  return { queuedMs, bytesPerSecond: (1_000 * received) / simulation.nowMs() };
}

describe('a snapshot transfer', () => {
  it('delays other messages on a slow link by about half a second, and uses all of the link', async () => {
    const { queuedMs, bytesPerSecond } = await transfer(10, MB);
    ok(queuedMs < 700, `${queuedMs} ms`);
    ok(bytesPerSecond > 0.95 * MB, `${bytesPerSecond}`);
  });

  it('soon fills a fast link', async () => {
    const { bytesPerSecond } = await transfer(40, 50 * MB);
    ok(bytesPerSecond > 30 * MB, `${bytesPerSecond}`);
  });

  it("fails with the primary's error instead of ending early", () =>
    rejects(transfer(1, MB, true), /the disk has failed/));
});

// The lanes of one link: a large or stuck transfer blocks no other lane.

import { equal, ok } from 'node:assert/strict';
import { createFrameReader, FRAME_HEADER_BYTES } from '../../../mesh/messages/framing.ts';
import { LANE_LIMIT_BYTES } from '../../../mesh/libp2p/lane.ts';
import { enter, hangUp, turn, turnUntil } from './rogue.ts';
import { answerQuestions, beginSiege, interview, MIB, type Siege } from './siege.ts';
import type { TestPeer } from './libp2p-peers.ts';

/**
 * The CPU time allowed between a request on the control lane and its response, while the bulk lane is full in both
 * directions.
 */
const CONTROL_LIMIT_MS = 1_500;

/** In bulk, each way, while it is measured. */
const TRANSFER_BYTES = 128 * MIB;

/** No frame of ours: the mesh at the other end passes it by. */
const piece = new Uint8Array(256 * 1024).fill(0xee);

/** Keeps the lane full until so much has been taken. */
async function fill(from: TestPeer, to: TestPeer): Promise<number> {
  let [bytes, refusals] = [0, 0];
  while (bytes < TRANSFER_BYTES) {
    while (bytes < TRANSFER_BYTES && from.transport.send(to.identity.peer, 'bulk', piece)) {
      bytes += piece.length;
    }
    refusals += 1;
    await turn();
  }
  return refusals;
}

describe('lanes of one link', () => {
  let siege: Siege;

  beforeEach(async () => {
    siege = await beginSiege();
  });
  afterEach(async () => {
    await siege.end();
  });

  it('let control pass while bulk is full both ways, and say no when it is', async () => {
    const { victim, friend } = siege;
    answerQuestions(friend);
    const finish = [interview(friend, victim), interview(victim, friend)];
    const refusals = await Promise.all([fill(friend, victim), fill(victim, friend)]);
    for (const count of refusals) ok(count > 1, 'the lane was never full');
    for (const over of finish) {
      const { answers, slowestMs } = await over();
      ok(answers >= 3, `${answers} answers`);
      ok(
        slowestMs < CONTROL_LIMIT_MS,
        `the slowest answer took ${Math.round(slowestMs)} ms of computing`,
      );
    }
    ok(victim.transport.isLinked(friend.identity.peer));
  });

  it('let control pass to a peer that does not read bulk, and hold back no more than the limit', async () => {
    const { authority, victim, rogue } = siege;
    await siege.withstand(async () => {
      const { connection, lanes } = await enter(authority, rogue, victim);
      const received: number[] = [];
      const reader = createFrameReader(MIB, (frame) => received.push(frame[0]!) > 0);
      void (async () => {
        for await (const list of lanes.control.source) for (const chunk of list) reader.push(chunk);
      })().catch(() => undefined);
      // Sends until the lane refuses and keeps refusing. By then the stream's window is full.
      let [bytes, refusedTurns] = [0, 0];
      while (refusedTurns < 200) {
        const isTaken = victim.transport.send(rogue.identity.peer, 'bulk', piece);
        if (isTaken) bytes += piece.length + FRAME_HEADER_BYTES;
        refusedTurns = isTaken ? 0 : refusedTurns + 1;
        if (!isTaken) await turn();
      }
      ok(bytes >= LANE_LIMIT_BYTES.bulk, `${bytes} bytes were taken`);
      ok(bytes <= LANE_LIMIT_BYTES.bulk + 17 * MIB, `${bytes} bytes were taken`);
      const mark = 0xef;
      for (const lane of ['control', 'log'] as const) {
        equal(victim.transport.send(rogue.identity.peer, lane, Uint8Array.of(mark)), true, lane);
      }
      await turnUntil(() => received.includes(mark));
      ok(victim.transport.isLinked(rogue.identity.peer));
      await hangUp(connection);
      // Queued frames are dropped with the link, and senders are notified.
      await turnUntil(() => !victim.transport.isLinked(rogue.identity.peer));
      equal(victim.transport.send(rogue.identity.peer, 'bulk', piece), false);
    });
  });
});

// Handshake floods: connections that send nothing or never finish, and hundreds of joins with invalid tokens.

import { equal, ok } from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { generateIdentity } from '../../../mesh/index.ts';
import { JOIN_NONCE_BYTES, JOIN_PROTOCOL } from '../../../mesh/identity/join-transcript.ts';
import { createFramedStream } from '../../../mesh/libp2p/framed-stream.ts';
import { parseHostPort } from '../../../mesh/libp2p/multiaddrs.ts';
import { joinChallenge, joinVerdict } from '../../../mesh/libp2p/join-messages.ts';
import { join, type TestPeer } from './libp2p-peers.ts';
import { startRogue, turnUntil, type Rogue } from './rogue.ts';
import { beginSiege, type Siege } from './siege.ts';

/** What a connection says before anything is encrypted, and then no more. */
const multistream = (words: string): Buffer =>
  Buffer.concat([Buffer.of(words.length + 1), Buffer.from(`${words}\n`)]);
const beginnings: Readonly<Record<string, Buffer>> = {
  nothing: Buffer.alloc(0),
  'the start of a negotiation': multistream('/multistream/1.0.0').subarray(0, 7),
  'the start of a noise handshake': Buffer.concat([
    multistream('/multistream/1.0.0'),
    multistream('/noise'),
    Buffer.of(0, 32, 1, 2, 3),
  ]),
  'a TLS hello': Buffer.concat([Buffer.of(0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3), randomBytes(64)]),
};

/** So many connections from each of so many addresses. */
function besiege(victim: TestPeer, first: Buffer, hosts: number, perHost: number): Socket[] {
  const { host, port } = parseHostPort(victim.transport.addresses()[0]!);
  const sockets = [];
  for (let at = 0; at < hosts * perHost; at++) {
    const socket = connect({ host, port, localAddress: `127.0.7.${1 + (at % hosts)}` });
    socket.on('error', () => undefined);
    // What it is told is thrown away; unread, it would keep the socket from closing.
    socket.resume();
    socket.write(first);
    sockets.push(socket);
  }
  return sockets;
}

/** The gate gives it to a join. */
const JOIN_MS = 20_000;

const waiting = (peer: TestPeer): number => peer.transport.inside()!.gate.waiting();

/** Tries to join with a token that was never issued, and resolves with the refusal. */
async function askInVain(rogue: Rogue, victim: TestPeer): Promise<string> {
  const connection = await rogue.dial(victim);
  const stream = createFramedStream(await connection.newStream(JOIN_PROTOCOL));
  stream.write({ v: 1, nonce: randomBytes(JOIN_NONCE_BYTES) });
  await stream.read(joinChallenge);
  stream.write({
    tokenId: 'abcdef',
    proof: randomBytes(64),
    name: 'intruder',
    zone: 'default',
    addresses: [],
    servingRequest: '',
    sealingKey: randomBytes(32),
  });
  const verdict = await stream.read(joinVerdict);
  // The connection stays open: it is the victim's to end.
  return 'refused' in verdict ? verdict.refused.code : 'granted';
}

describe('a flood of handshakes', () => {
  let siege: Siege;

  const letsOthersIn = async (): Promise<void> => {
    const { authority, victim } = siege;
    let joined = await join(authority, victim, { name: 'late' });
    // A joining peer may time out, for example on a stalled machine, and then retries.
    while (!joined.ok && joined.error.code === 'unavailable') {
      joined = await join(authority, victim, { name: 'late' });
    }
    if (!joined.ok) throw joined.error;
    const { identity, stop } = joined.value;
    await turnUntil(() => victim.transport.isLinked(identity.peer));
    await stop();
  };

  beforeEach(async () => {
    siege = await beginSiege();
  });
  afterEach(async () => {
    await siege.end();
  });

  for (const [what, first] of Object.entries(beginnings)) {
    it(`that sends ${what}, from eight addresses, lets others in, and is closed at its timeout`, async () => {
      const { victim } = siege;
      await siege.withstand(async () => {
        let closed: Promise<unknown>[] = [];
        await siege.slowly(async () => {
          const sockets = besiege(victim, first, 8, 60);
          closed = sockets.map((socket) => once(socket, 'close'));
          await turnUntil(() => waiting(victim) >= 200);
          await letsOthersIn();
          ok(waiting(victim) >= 200, 'the crowd was gone before others were let in');
          ok(waiting(victim) <= 256, `${waiting(victim)} wait`);
        });
        await Promise.all(closed);
        await turnUntil(() => waiting(victim) === 0);
      });
    });
  }

  it('that takes all slots, each from another address, still lets others in', async () => {
    const { victim } = siege;
    await siege.withstand(async () => {
      let sockets: Socket[] = [];
      await siege.slowly(async () => {
        sockets = besiege(victim, beginnings['nothing']!, 250, 2);
        await turnUntil(() => waiting(victim) === 256);
        await letsOthersIn();
      });
      for (const socket of sockets) socket.destroy();
      await turnUntil(() => waiting(victim) === 0);
    });
  });

  for (const [hosts, perHost] of [
    [1, 60],
    [4, 20],
  ] as const) {
    it(`that joins with bad tokens, from ${hosts} addresses, is refused, fills no log and holds no slot`, async () => {
      const { victim } = siege;
      const rogues = await Promise.all(
        Array.from({ length: hosts }, (_, at) =>
          startRogue(generateIdentity(), `127.0.8.${1 + at}`),
        ),
      );
      try {
        await siege.withstand(async () => {
          let outcomes: PromiseSettledResult<string>[] = [];
          await siege.slowly(async () => {
            const asked = rogues.flatMap((rogue) =>
              Array.from({ length: perHost }, async () => await askInVain(rogue, victim)),
            );
            const honest = letsOthersIn();
            outcomes = await Promise.allSettled(asked);
            await honest;
          });
          const toldMs = siege.nowMs();
          for (const outcome of outcomes) {
            // Where it heard anything at all.
            if (outcome.status === 'fulfilled') ok(outcome.value !== 'granted');
          }
          const received = outcomes.filter(({ status }) => status === 'fulfilled').length;
          // The others timed out before their turn came.
          ok(received > 0, 'nobody was told that they are refused');
          const lines = victim.log.lines().filter(({ message }) => message === 'join refused');
          ok(lines.length > 0 && lines.length <= 12, `${lines.length} lines`);
          await turnUntil(() => waiting(victim) === 0);
          // Shorter than the join timeout, because a refused peer has nothing to wait for.
          const heldMs = siege.nowMs() - toldMs;
          ok(heldMs < JOIN_MS / 2, `places were held for ${Math.round(heldMs)} ms`);
        });
        equal(victim.mesh.members().filter(({ facts }) => facts.name === 'intruder').length, 0);
      } finally {
        await Promise.all(rogues.map((rogue) => rogue.stop()));
      }
    });
  }
});

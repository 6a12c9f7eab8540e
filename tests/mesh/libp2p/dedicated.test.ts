// The Raft lane on a dedicated connection through the mesh port: broken, refused and forged connections.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Libp2pTransport } from '../../../mesh/libp2p/libp2p-transport.ts';
import { parseHostPort } from '../../../mesh/libp2p/multiaddrs.ts';
import { generateIdentity, type TransportHandlers } from '../../../mesh/index.ts';
import { frameOf } from '../dedicated/simulated-dedicated.ts';
import { clock, createTestAuthority, createTestTransport } from './libp2p-peers.ts';
import { turn, turnUntil } from './rogue.ts';
import { watchPort, type WatchedPort } from './watched-port.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';

describe('the log lane', () => {
  let dialler: Libp2pTransport;
  let acceptor: Libp2pTransport;
  let port: WatchedPort;
  let sent: number;
  let received: number[];
  let changes: string[];

  const handlers = (frame: TransportHandlers['frame']): TransportHandlers => ({
    frame,
    datagram: () => undefined,
    published: () => 'drop',
    link: (_peer, change) => void changes.push(change),
    stream: () => undefined,
  });

  /** Sends, and lets the other side hear it: a link without traffic needs no connection. */
  const exchangeUntil = async (holds: () => boolean): Promise<void> => {
    while (!holds()) {
      if (dialler.send(acceptor.self, 'log', frameOf(sent))) sent += 1;
      await turn();
    }
  };
  const openLanes = (): number => port.lanes.filter((lane) => lane.isOpen()).length;
  const bytesSaid = (): number =>
    port.lanes.at(-1)!.said.reduce((sum, { length }) => sum + length, 0);

  /** All that was sent is there, once and in order, over one link that was never lost. */
  const allReceived = async (): Promise<void> => {
    await turnUntil(() => received.length >= sent);
    deepEqual(
      received,
      Array.from({ length: sent }, (_, number) => number),
    );
    deepEqual(changes, ['up', 'up']);
  };

  beforeEach(async () => {
    const authority = createTestAuthority();
    const log = createRingLogger(clock, 100);
    [dialler, acceptor] = [1, 2].map(() =>
      createTestTransport(authority, generateIdentity(), {}, log),
    ) as [Libp2pTransport, Libp2pTransport];
    [sent, received, changes] = [0, [], []];
    await acceptor.start(
      handlers((_from, _lane, frame) => received.push(Buffer.from(frame).readUInt32BE(1))),
    );
    await dialler.start(handlers(() => undefined));
    port = await watchPort(acceptor.addresses()[0]!);
    dialler.connect(acceptor.self, [port.address]);
    await turnUntil(() => dialler.isLinked(acceptor.self) && acceptor.isLinked(dialler.self));
  });
  afterEach(async () => {
    await Promise.all([dialler.stop(), acceptor.stop()]);
    await port.stop();
  });

  it('gets an encrypted dedicated connection once it is busy', async () => {
    await exchangeUntil(() => openLanes() === 1 && bytesSaid() > 20_000);
    await allReceived();
    const frame = Buffer.from(frameOf(sent - 1));
    equal(Buffer.concat(port.lanes[0]!.said).includes(frame), false);
  });

  it('goes on over the link when the connection breaks in the middle of a frame', async () => {
    await exchangeUntil(() => openLanes() === 1 && bytesSaid() > 5_000);
    port.lanes[0]!.cutAfter(1_003);
    await exchangeUntil(() => openLanes() === 0);
    const before = sent;
    await exchangeUntil(() => sent > before + 200);
    await allReceived();
  });

  it('goes on over the link when a firewall lets no second connection pass', async () => {
    port.refuse();
    await exchangeUntil(() => port.refused() > 0);
    const before = sent;
    await exchangeUntil(() => sent > before + 200);
    await allReceived();
  });

  it('accepts nothing that was modified in transit', async () => {
    await exchangeUntil(() => openLanes() === 1 && bytesSaid() > 5_000);
    port.lanes[0]!.corrupt();
    await exchangeUntil(() => openLanes() === 0);
    await allReceived();
  });

  it('accepts nothing from a replayed connection', async () => {
    await exchangeUntil(() => openLanes() === 1 && bytesSaid() > 5_000);
    const at = parseHostPort(acceptor.addresses()[0]!);
    const again = connect(at);
    again.resume();
    again.write(Buffer.concat(port.lanes[0]!.said));
    again.on('error', () => undefined);
    await once(again, 'close');
    ok(port.lanes[0]!.isOpen(), 'the true connection was ended');
    await allReceived();
  });

  it('ends with its link', async () => {
    await exchangeUntil(() => openLanes() === 1);
    acceptor.disconnect(dialler.self);
    await turnUntil(() => !port.lanes[0]!.isOpen());
  });
});

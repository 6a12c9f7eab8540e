// Two processes with one identity, as after a machine was cloned, over libp2p on loopback.

import { equal, match, ok, rejects } from 'node:assert/strict';
import { watchForClone } from '../../../../actors/peer/host/clone-watch.ts';
import { generateIdentity } from '../../../../mesh/index.ts';
import type { SkeinError } from '../../../../runtime/index.ts';
import {
  clock,
  createTestAuthority,
  eventually,
  startPeer,
  type TestPeer,
} from '../../../mesh/libp2p/libp2p-peers.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

describe('two machines with one identity', () => {
  const identity = generateIdentity();
  const authority = createTestAuthority();
  const peers: TestPeer[] = [];
  afterEach(async () => {
    await Promise.all(peers.splice(0).map((peer) => peer.stop()));
  });

  const watchOf = (startedMs: number) => {
    const log = createRingLogger(clock, 100);
    const ends: SkeinError[] = [];
    const credentials = {
      current: () => ({
        name: 'ada',
        membershipKey: Buffer.from(authority.keys.membershipKey).toString('base64'),
      }),
    };
    const parts = {
      identity,
      credentials,
      options: { log, dataDirectory: '/data' },
      startedMs,
      meshAddress: '127.0.0.1:1',
      clock,
    };
    const watch = watchForClone(parts, (why) => ends.push(why));
    return { log, ends, watch };
  };

  it('learn of each other through a peer that both are linked to', async () => {
    const received: string[] = [];
    const third = await startPeer(authority);
    const contact = [{ peer: third.identity.peer, addresses: third.transport.addresses() }];
    const selfElsewhere = (addresses: readonly string[]): void => void received.push(...addresses);
    const first = await startPeer(authority, { identity, peers: contact, selfElsewhere });
    peers.push(third, first);
    await eventually(() => third.transport.isLinked(identity.peer), 'a link to the first');
    const second = await startPeer(authority, { identity, peers: contact, selfElsewhere });
    peers.push(second);
    const known = [first, second].flatMap(({ transport }) => transport.addresses());
    await eventually(() => received.some((address) => known.includes(address)), 'one of them told');
  });

  it('are reported with the remedy, and the one that started later exits', async () => {
    const twin = await startPeer(authority, { identity, startedMs: 2_000 });
    peers.push(twin);
    const [address = ''] = twin.transport.addresses();

    const earlier = watchOf(1_000);
    earlier.watch.checkAddresses([address]);
    const told = (): boolean => earlier.log.lines().some(({ level }) => level === 'error');
    await eventually(told, 'a word at the earlier one');
    equal(earlier.ends.length, 0);

    const later = watchOf(3_000);
    later.watch.checkAddresses([address]);
    await eventually(() => later.ends.length > 0, 'the end of the later one');
    const [why] = later.ends;
    match(why!.message, /identity of peer ada, at 127\.0\.0\.1:1 and at 127\.0\.0\.1:\d+/);
    match(why!.message, /remove its data directory \/data/);
    await rejects(later.watch.settled(), /started later/);
  });

  it('are told apart behind one announced address too, by what both have signed', async () => {
    const third = await startPeer(authority);
    peers.push(third);
    const contact = [{ peer: third.identity.peer, addresses: third.transport.addresses() }];
    const lives = [1_000.25, 2_000.5].map((startedMs) => ({ startedMs, ...watchOf(startedMs) }));
    for (const { startedMs, watch } of lives) {
      const announce = ['127.0.0.1:9'];
      const said = { identity, peers: contact, announce, startedMs, twin: watch.met };
      peers.push(await startPeer(authority, said));
    }
    const [earlier, later] = lives;
    await eventually(() => later!.ends.length > 0, 'the end of the later one');
    match(
      later!.ends[0]!.message,
      /one of them at 127\.0\.0\.1:1.*this one started later and exits/,
    );
    equal(earlier!.ends.length, 0);
  });

  it('are not confused with an earlier run of the same peer, nor with another peer at its old address', async () => {
    const other = await startPeer(authority);
    peers.push(other);
    const { watch, ends, log } = watchOf(3_000);
    watch.checkAddresses(['127.0.0.1:9', ...other.transport.addresses()]);
    await watch.settled();
    equal(ends.length, 0);
    ok(log.lines().every(({ level }) => level !== 'error'));
  });
});

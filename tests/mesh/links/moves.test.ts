// Peers that come back at another address, and clusters that do so as a whole, over libp2p on loopback.

import { ok } from 'node:assert/strict';
import { createMemoryAddressBook } from '../memory-address-book.ts';
import { generateIdentity } from '../../../mesh/index.ts';
import type { AddressBook } from '../../../mesh/index.ts';
import { somePorts } from '../../some-ports.ts';
import {
  createTestAuthority,
  eventually,
  seesAll,
  startPeer,
  until,
} from '../libp2p/libp2p-peers.ts';
import type { TestAuthority, TestPeer } from '../libp2p/libp2p-peers.ts';

describe('a peer that moved', () => {
  let authority: TestAuthority;
  let peers: TestPeer[];
  const size = 3;
  const identities = Array.from({ length: size }, () => generateIdentity());
  let books: AddressBook[];
  /** Where the last peer listens, each time. */
  let stays: string;

  const start = async (
    i: number,
    first: readonly TestPeer[] = [],
    listen = '127.0.0.1:0',
    joinAt?: string,
  ): Promise<TestPeer> =>
    await startPeer(authority, {
      identity: identities[i]!,
      book: books[i]!,
      listen,
      ...(joinAt !== undefined && { joinAt }),
      peers: first.map((p) => ({ peer: p.identity.peer, addresses: p.transport.addresses() })),
    });
  /** Books are written a moment after a change. */
  const booksKnow = async (address: string, asked = books.slice(1)): Promise<void> => {
    for (const book of asked) {
      const holds = async (): Promise<boolean> =>
        (await book.load()).some(({ addresses }) => addresses.includes(address));
      await eventually(holds, `a book that knows ${address}`);
    }
  };

  beforeEach(async () => {
    authority = createTestAuthority();
    books = identities.map(() => createMemoryAddressBook());
    stays = `127.0.0.1:${(await somePorts(1))[0]}`;
    peers = [await start(0)];
    peers.push(await start(1, [peers[0]!]));
    peers.push(await start(2, [peers[0]!], stays));
    await until(peers, () => seesAll(peers), 'all see all');
    await booksKnow(peers[0]!.transport.addresses()[0]!);
    await booksKnow(stays, books.slice(0, 2));
  });
  afterEach(async () => {
    await Promise.all(peers.map((peer) => peer.stop()));
  });

  it('is found while the others stay', async () => {
    const before = peers[0]!.transport.addresses()[0]!;
    await peers[0]!.stop();
    peers[0] = await start(0);
    const now = peers[0].transport.addresses()[0]!;
    ok(now !== before);
    await until(peers, () => seesAll(peers), 'all see all again');
    await booksKnow(now);
    const entry = (await books[1]!.load()).find(({ peer }) => peer === identities[0]!.peer)!;
    ok(Object.keys(entry.workedMs).includes(before), 'the former address is remembered');
  });

  it('is found when all were off, and all but one came back elsewhere', async () => {
    await Promise.all(peers.map((peer) => peer.stop()));
    peers = [await start(0), await start(1)];
    peers.push(await start(2, [], stays));
    await until(peers, () => seesAll(peers), 'all see all again');
  });

  it('is found when all moved and each was told where one of them is', async () => {
    await Promise.all(peers.map((peer) => peer.stop()));
    const there = `127.0.0.1:${(await somePorts(1))[0]}`;
    // Nobody is there yet: it asks until somebody is.
    peers = [await start(1, [], '127.0.0.1:0', there), await start(2, [], '127.0.0.1:0', there)];
    await eventually(
      () =>
        peers.every(({ log }) =>
          log.lines().some(({ message }) => message.includes('no member found')),
        ),
      'both asked in vain',
    );
    peers.push(await start(0, [], there));
    await until(peers, () => seesAll(peers), 'all see all again');
  });

  it('is found when all moved to another network and kept their last numbers', async () => {
    const ports = await somePorts(size);
    const at = (network: string): Promise<TestPeer[]> =>
      Promise.all(ports.map((port, i) => start(i, [], `127.0.${network}.${i + 1}:${port}`)));
    await Promise.all(peers.map((peer) => peer.stop()));
    // They meet by where they were, and then know each other by their addresses in that network.
    peers = [await start(0, [], `127.0.11.1:${ports[0]}`)];
    for (const i of [1, 2])
      peers.push(await start(i, [peers[0]!], `127.0.11.${i + 1}:${ports[i]}`));
    await until(peers, () => seesAll(peers), 'all see all in the first network');
    await Promise.all(peers.map((peer) => peer.stop()));
    peers = await at('12');
    await until(peers, () => seesAll(peers), 'all see all again');
  });

  it('is found when the machine that all of them are on moved', async () => {
    const ports = peers.map((peer) => peer.transport.addresses()[0]!.split(':')[1]!);
    await Promise.all(peers.map((peer) => peer.stop()));
    peers = await Promise.all(ports.map((port, i) => start(i, [], `127.0.0.2:${port}`)));
    await until(peers, () => seesAll(peers), 'all see all again');
  });
});

// How a login's addresses follow the directory that a zone sends.

import assert from 'node:assert/strict';
import type { ZoneDirectory } from '../../../../actors/index.ts';
import {
  directServers,
  routesTo,
  withDirectory,
  withOtherZones,
  type AddressBook,
} from '../../../../cli/client/login/address-book.ts';
import { expiringAddressesWarning } from '../../../../cli/client/login/credential-addresses.ts';
import type { NamedVisit } from '../../../../cli/client/login/zone-search.ts';

const serverOf = (name: string): string => `https://${name}:6443`;

const bookOf = (...names: readonly string[]): AddressBook => ({
  ownZone: 'paris',
  zones: [
    {
      name: 'paris',
      authority: 'PARIS',
      server: serverOf(names[0]!),
      peers: names.map((name) => ({ name, server: serverOf(name), advertised: serverOf(name) })),
    },
  ],
});

const directoryOf = (names: readonly string[], hasLeader = true): ZoneDirectory => ({
  zone: 'paris',
  peer: names[0]!,
  authority: 'PARIS',
  hasLeader,
  isRemoved: false,
  peers: names.map((name) => ({ name, isAlive: true, server: serverOf(name) })),
  isComplete: true,
  otherZones: [],
});

const learn = (book: AddressBook, directory: ZoneDirectory, asked?: string): AddressBook =>
  withDirectory(book, book.zones[0]!, directory, asked);

describe("a login's address book", () => {
  it('gains new peers, loses those that left, and tries first the one that responded', () => {
    const book = learn(bookOf('a', 'b'), directoryOf(['b', 'c']), serverOf('b'));
    assert.deepEqual(routesTo(book, book.zones[0]!), ['b', 'c'].map(serverOf));
  });

  it('forgets no peer on the word of one that has no leader', () => {
    const book = learn(bookOf('a', 'b'), directoryOf(['b'], false), serverOf('b'));
    assert.deepEqual(directServers(book.zones[0]!), ['a', 'b'].map(serverOf));
  });

  it('keeps an address that works although the peer publishes another one', () => {
    const tunnel = 'https://localhost:7000';
    const first = learn(bookOf('a'), directoryOf(['a', 'b']), tunnel);
    const second = learn(first, directoryOf(['b', 'a']), serverOf('b'));
    assert.deepEqual(directServers(second.zones[0]!), [tunnel, serverOf('b')]);
  });

  it('has at most eight peers of a zone, among them the one that responded', () => {
    const names = Array.from({ length: 20 }, (_, index) => `m${index}`);
    const [zone] = learn(bookOf('m19'), directoryOf(names), serverOf('m19')).zones;
    assert.equal(zone!.peers.length, 8);
    assert.ok(directServers(zone!).includes(serverOf('m19')));
  });

  it('learns a zone from one that it trusts, and moves there when its own zone is gone', () => {
    const first = bookOf('a');
    const rome = { name: 'rome', authority: 'ROME', addresses: ['r1:7946'], isWorking: true };
    const both = withOtherZones(first, first.zones[0]!, [rome]);
    assert.deepEqual(both.zones[1], {
      name: 'rome',
      authority: 'ROME',
      server: serverOf('r1'),
      peers: [],
    });
    assert.deepEqual(withOtherZones(both, both.zones[1], []), {
      ownZone: 'rome',
      zones: [both.zones[1]],
    });
  });
});

describe('a credential for CI', () => {
  const warning = (known: readonly string[], members: readonly string[]): string | undefined =>
    expiringAddressesWarning(bookOf(...known), {
      zone: 'paris',
      directory: directoryOf(members),
      access: { server: serverOf(members[0]!) },
    } as NamedVisit);

  it('warns when it knows only one of several running machines', () => {
    assert.match(warning(['a', 'b'], ['b', 'c', 'd']) ?? '', /only one running machine, b /);
    assert.equal(warning(['a', 'b'], ['a', 'b', 'c']), undefined);
    assert.equal(warning(['a'], ['a']), undefined);
  });
});

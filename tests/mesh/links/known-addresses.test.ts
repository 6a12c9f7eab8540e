// Which peer addresses are remembered, and for how long.

import { deepEqual, equal } from 'node:assert/strict';
import {
  createRelayHints,
  formatRelayHint,
  parseRelayHint,
} from '../../../mesh/links/relay-hint.ts';
import {
  KNOWN_LIMIT,
  withAnnouncedAddresses,
  withOpenedLink,
  addressesInNetwork,
  addressesOnMachine,
  addressesToDial,
} from '../../../mesh/links/known-addresses.ts';

describe('the known addresses of a peer', () => {
  it('are dialled as announced, then what worked last, then the rest', () => {
    let entry = withAnnouncedAddresses(undefined, 'p', ['old:1', 'older:1'], 10);
    entry = withOpenedLink(entry, 'older:1', 20);
    entry = withOpenedLink(withAnnouncedAddresses(entry, 'p', ['mid:1'], 30), 'mid:1', 40);
    entry = withAnnouncedAddresses(entry, 'p', ['new:1', 'private:1'], 50);
    deepEqual(addressesToDial(entry), ['new:1', 'private:1', 'mid:1', 'older:1', 'old:1']);
    equal(entry.seenMs, 40);
  });

  it('are kept when it announces none any more', () => {
    const entry = withOpenedLink(withAnnouncedAddresses(undefined, 'p', ['h:1'], 1), undefined, 5);
    deepEqual(withAnnouncedAddresses(entry, 'p', [], 9), { ...entry, addresses: [], seenMs: 5 });
    deepEqual(addressesToDial(withAnnouncedAddresses(entry, 'p', [], 9)), ['h:1']);
  });

  it('name relays only while they are announced', () => {
    const entry = withAnnouncedAddresses(undefined, 'p', ['relay:x', 'relay:y'], 1);
    deepEqual(addressesToDial(entry), ['relay:x', 'relay:y']);
    deepEqual(addressesToDial(withAnnouncedAddresses(entry, 'p', ['relay:y', 'h:1'], 2)), [
      'relay:y',
      'h:1',
    ]);
  });

  it('are those of this machine too, at every port but its own, for a peer that may have moved with it', () => {
    const entry = withAnnouncedAddresses(
      withAnnouncedAddresses(undefined, 'p', ['old:2'], 1),
      'p',
      ['old:1'],
      3,
    );
    deepEqual(addressesOnMachine(entry, ['here:1', 'relay:x']), ['here:2']);
    deepEqual(addressesOnMachine(entry, ['old:1']), []);
  });

  it('are those of a new network with the old last number, for a site that moved as a whole', () => {
    const entry = withAnnouncedAddresses(
      undefined,
      'p',
      ['192.168.1.7:7460', 'name:7460', '[fe80::1]:7460'],
      1,
    );
    deepEqual(addressesInNetwork(entry, ['10.0.5.3:7460', 'relay:x']), ['10.0.5.7:7460']);
    deepEqual(addressesInNetwork(entry, ['192.168.1.3:7460']), []);
    deepEqual(addressesInNetwork(entry, ['10.0.5.7:7460']), []);
  });

  it('are bounded, and those that worked longest ago go first', () => {
    let entry = withAnnouncedAddresses(undefined, 'p', ['h0:1'], 0);
    for (let i = 1; i < 40; i++) {
      entry = withAnnouncedAddresses(entry, 'p', [`h${i}:1`], i);
      if (i % 2 === 0) entry = withOpenedLink(entry, `h${i}:1`, i);
    }
    const ways = addressesToDial(entry);
    equal(ways.length, KNOWN_LIMIT);
    deepEqual(ways.slice(0, 3), ['h39:1', 'h38:1', 'h36:1']);
  });
});

describe('the relays of a peer that nobody can dial', () => {
  it('are few, and change only when one is long lost', () => {
    const hints = createRelayHints();
    deepEqual(hints.choose([], 0), []);
    deepEqual(hints.choose(['d', 'b', 'c', 'a'], 1_000), ['b', 'c', 'd']);
    deepEqual(hints.choose(['a', 'b', 'd'], 20_000), ['b', 'c', 'd']);
    deepEqual(hints.choose(['a', 'b', 'd'], 32_000), ['a', 'b', 'd']);
    equal(parseRelayHint(formatRelayHint('p')), 'p');
    equal(parseRelayHint('h:1'), undefined);
  });
});

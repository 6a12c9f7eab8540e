// Which peer addresses are remembered, and for how long.

import { deepEqual, equal } from 'node:assert/strict';
import {
  createRelayHints,
  formatRelayHint,
  parseRelayHint,
} from '../../../mesh/links/relay-hint.ts';
import {
  KNOWN_LIMIT,
  learned,
  met,
  waysInNetwork,
  waysOnMachine,
  waysTo,
} from '../../../mesh/links/known-addresses.ts';

describe('the known addresses of a peer', () => {
  it('are dialled as announced, then what worked last, then the rest', () => {
    let entry = learned(undefined, 'p', ['old:1', 'older:1'], 10);
    entry = met(entry, 'older:1', 20);
    entry = met(learned(entry, 'p', ['mid:1'], 30), 'mid:1', 40);
    entry = learned(entry, 'p', ['new:1', 'private:1'], 50);
    deepEqual(waysTo(entry), ['new:1', 'private:1', 'mid:1', 'older:1', 'old:1']);
    equal(entry.seenMs, 40);
  });

  it('are kept when it announces none any more', () => {
    const entry = met(learned(undefined, 'p', ['h:1'], 1), undefined, 5);
    deepEqual(learned(entry, 'p', [], 9), { ...entry, addresses: [], seenMs: 5 });
    deepEqual(waysTo(learned(entry, 'p', [], 9)), ['h:1']);
  });

  it('name relays only while they are announced', () => {
    const entry = learned(undefined, 'p', ['relay:x', 'relay:y'], 1);
    deepEqual(waysTo(entry), ['relay:x', 'relay:y']);
    deepEqual(waysTo(learned(entry, 'p', ['relay:y', 'h:1'], 2)), ['relay:y', 'h:1']);
  });

  it('are those of this machine too, at every port but its own, for a peer that may have moved with it', () => {
    const entry = learned(learned(undefined, 'p', ['old:2'], 1), 'p', ['old:1'], 3);
    deepEqual(waysOnMachine(entry, ['here:1', 'relay:x']), ['here:2']);
    deepEqual(waysOnMachine(entry, ['old:1']), []);
  });

  it('are those of a new network with the old last number, for a site that moved as a whole', () => {
    const entry = learned(undefined, 'p', ['192.168.1.7:7460', 'name:7460', '[fe80::1]:7460'], 1);
    deepEqual(waysInNetwork(entry, ['10.0.5.3:7460', 'relay:x']), ['10.0.5.7:7460']);
    deepEqual(waysInNetwork(entry, ['192.168.1.3:7460']), []);
    deepEqual(waysInNetwork(entry, ['10.0.5.7:7460']), []);
  });

  it('are bounded, and those that worked longest ago go first', () => {
    let entry = learned(undefined, 'p', ['h0:1'], 0);
    for (let i = 1; i < 40; i++) {
      entry = learned(entry, 'p', [`h${i}:1`], i);
      if (i % 2 === 0) entry = met(entry, `h${i}:1`, i);
    }
    const ways = waysTo(entry);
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

import { deepEqual, equal } from 'node:assert/strict';
import {
  correctedEntry,
  currentAddresses,
} from '../../../../../actors/zone/federation/charter/own-entry.ts';
import type { ZoneEntry } from '../../../../../actors/objects/federation/charter.ts';

const keys = { membershipKey: 'old', apiAuthority: 'old PEM' };
const written: ZoneEntry = { cluster: 'c', ...keys, addresses: ['a:1', 'b:1'], isDrained: true };
const present: ZoneEntry = { cluster: 'c', ...keys, addresses: ['b:1'] };

describe("this zone's entry in the charter", () => {
  it('stays while its keys are the same and it has all current addresses', () => {
    equal(correctedEntry(written, present), undefined);
    equal(correctedEntry(written, { ...present, addresses: [] }), undefined);
  });

  it('gets the next keys, and loses the old ones when these are gone', () => {
    const next = { membershipKey: 'new', apiAuthority: 'new PEM' };
    const both = { ...written, next };
    deepEqual(correctedEntry(written, { ...present, next }), both);
    deepEqual(correctedEntry(both, { ...present, ...next }), { ...written, ...next });
  });

  it('gets a new address, and keeps the earlier ones after it', () => {
    const moved = { ...present, addresses: ['d:1'] };
    deepEqual(correctedEntry(written, moved)?.addresses, ['d:1', 'a:1', 'b:1']);
  });

  it('converges when there are more addresses than fit', () => {
    const many = { ...present, addresses: Array.from({ length: 30 }, (_, i) => `h${i}:1`) };
    const corrected = correctedEntry(written, many)!;
    equal(corrected.addresses.length, 12);
    equal(correctedEntry(corrected, many), undefined);
  });

  it('loses the wildcard that release 0.2.0 wrote, and never gets one', () => {
    for (const wildcard of ['0.0.0.0:7460', ':::7460', '[::]:7460']) {
      const old = { ...written, addresses: [wildcard] };
      deepEqual(correctedEntry(old, present)?.addresses, ['b:1']);
      deepEqual(correctedEntry(old, { ...present, addresses: [wildcard] })?.addresses, []);
    }
  });

  it('leaves out relay hints and the addresses of further interfaces', () => {
    deepEqual(currentAddresses(['new:1', 'pods:1', 'second:1', 'relay:x'], ['old:1', 'second:1']), [
      'new:1',
      'second:1',
    ]);
    deepEqual(currentAddresses(['relay:x'], []), []);
  });
});

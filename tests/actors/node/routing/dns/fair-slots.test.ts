// Slots that clients share: no client takes all, and released slots can be taken again.

import assert from 'node:assert/strict';
import { createFairSlots } from '../../../../../actors/node/routing/dns/fair-slots.ts';

describe('slots that clients share', () => {
  it('are never all taken by one, nor by two', () => {
    const places = createFairSlots(12);
    const most = (client: string): readonly (() => void)[] => {
      const taken: (() => void)[] = [];
      for (let leave = places.take(client); leave; leave = places.take(client)) taken.push(leave);
      return taken;
    };
    const first = most('a');
    assert.equal(first.length, 6);
    assert.equal(most('b').length, 3);
    assert.equal(most('c').length, 2);
    for (const leave of first) leave();
    assert.equal(most('b').length, 2);
    assert.equal(most('d').length, 3);
  });
});

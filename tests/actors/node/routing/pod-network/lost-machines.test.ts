// When the pods of a machine count as gone with it.

import assert from 'node:assert/strict';
import { createLostMachines } from '../../../../../actors/node/routing/pod-network/lost-machines.ts';
import type { KnownMachine } from '../../../../../actors/node/routing/pod-network/remote-machines.ts';

const dead: KnownMachine = {
  node: 'b',
  peer: 'b',
  ranges: ['10.244.2.0/24'],
  isAlive: false,
  isDead: true,
  returnsWithinMs: 0,
  key: undefined,
  address: undefined,
  hosts: [],
};

describe('losses of machines', () => {
  it('count at once if the path needs the peer process', () => {
    const losses = createLostMachines();
    losses.take(dead, false, 0);
    assert.ok(losses.isGone('b', 0));
    losses.take({ ...dead, isDead: false, isAlive: true }, false, 1);
    assert.ok(!losses.isGone('b', 1));
  });

  it('wait for a peer that announced when it will be back', () => {
    const losses = createLostMachines();
    losses.take({ ...dead, returnsWithinMs: 30_000 }, false, 1_000);
    assert.ok(!losses.isGone('b', 1_000));
    assert.equal(losses.dueInMs(1_000), 30_000);
    assert.ok(losses.isGone('b', 31_000));
    assert.equal(losses.overdue(31_000).length, 1);
  });

  it('are checked repeatedly with the kernel of the machine, if that answers without its peer', () => {
    const losses = createLostMachines();
    losses.take(dead, true, 0);
    assert.equal(losses.questions(0).length, 1);
    assert.equal(losses.questions(0).length, 0);
    losses.answered('b', true, 0);
    assert.ok(!losses.isGone('b', 0));
    const againMs = losses.dueInMs(0)!;
    assert.equal(losses.questions(againMs).length, 1);
    losses.answered('b', false, againMs);
    assert.ok(losses.isGone('b', againMs));
  });
});

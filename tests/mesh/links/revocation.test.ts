// A mesh drops a peer as soon as the Raft log has revoked its membership.

import { equal } from 'node:assert/strict';
import { LAN } from '../../../mesh/timing.ts';
import { createWorld, type MeshParts } from '../../simulation/mesh/world.ts';

describe('a peer that still runs after its removal', () => {
  it('counts as having left at once', async () => {
    const revoked = new Set<string>();
    const listeners: ((peer: string) => void)[] = [];
    const parts = (given: MeshParts): MeshParts => ({
      ...given,
      isRevoked: (peer) => revoked.has(peer),
      onRevoked: (listener) => {
        listeners.push(listener);
        return () => undefined;
      },
    });
    const { simulation, peers, start, node } = createWorld({
      seed: 1,
      size: 2,
      timing: LAN,
      driftMax: 0,
      flaw: { parts },
    });
    await Promise.all([start(0, []), start(1, [0]), simulation.run({ untilMs: 5_000 })]);
    const removed = peers[1]!;
    equal(node(0).mesh.member(removed)?.status, 'alive');
    revoked.add(removed);
    listeners[0]!(removed);
    await simulation.run({ untilMs: 5_100 });
    equal(node(0).mesh.member(removed)?.status, 'left');
  });
});

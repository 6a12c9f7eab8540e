// Which peer holds a peer's log replicas: one that fails independently, and not always the same one.

import assert from 'node:assert/strict';
import { chooseReplicaHolder } from '../../../../../actors/node/logs/replicas/replica-holder.ts';
import type { Member, NodeFacts } from '../../../../../mesh/index.ts';

const member = (
  peer: string,
  facts: NodeFacts = {},
  status: Member['status'] = 'alive',
): Member => ({
  peer,
  status,
  incarnation: 1,
  addresses: [],
  facts: { logCopies: {}, ...facts },
});
const inDomain = (domain: string): NodeFacts => ({
  labels: { 'topology.kubernetes.io/zone': domain },
});

describe('the choice of the peer that holds log replicas', () => {
  it('spreads them over all peers, and moves few when one more comes', () => {
    const peers = Array.from({ length: 30 }, (_, i) => member(`12D3KooW${i * 7_919}peer`));
    const holders = peers.map(({ peer }) => chooseReplicaHolder(peer, peers)!);
    assert.ok(holders.every((holder, i) => holder !== peers[i]!.peer));
    const loads = [...new Set(holders)].map((one) => holders.filter((h) => h === one).length);
    assert.ok(loads.length >= 12 && Math.max(...loads) <= 6, String(loads));
    const more = [...peers, member('12D3KooWnewcomer')];
    const moved = peers.filter(({ peer }, i) => chooseReplicaHolder(peer, more) !== holders[i]);
    assert.ok(moved.length <= 5);
  });

  it('prefers another failure domain, then a peer that already has replicas', () => {
    const facts = { a: inDomain('left'), b: inDomain('left'), c: inDomain('right') };
    const [a, b, c] = Object.entries(facts).map(([peer, one]) => member(peer, one));
    assert.equal(chooseReplicaHolder('a', [a!, b!, c!], 'b'), 'c');
    assert.equal(chooseReplicaHolder('a', [a!, b!]), 'b');
    const others = ['p', 'q', 'r', 's'].map((peer) => member(peer));
    for (const { peer } of others) {
      const known = others.map((one) =>
        one.peer === peer ? member(peer, { logCopies: { a: 'node-a' } }) : one,
      );
      assert.equal(chooseReplicaHolder('a', [member('a'), ...known]), peer);
      assert.equal(chooseReplicaHolder('a', [member('a'), ...others], peer), peer);
    }
  });

  it('leaves out dead peers, and those that do not advertise that they accept replicas', () => {
    const old = { ...member('old'), facts: {} };
    const members = [member('a'), old, member('dead', {}, 'dead'), member('left', {}, 'left')];
    assert.equal(chooseReplicaHolder('a', members), undefined);
    assert.equal(chooseReplicaHolder('a', [...members, member('b', {}, 'suspect')]), 'b');
  });
});

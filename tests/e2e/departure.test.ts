// Draining and leaving with real processes: leadership, votes and data move first.

import assert from 'node:assert/strict';
import { EXAMPLE, nodeOf, threeReady, untilPods } from './cluster.ts';
import { createSmallZone, insist, untilWritten, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

const names = ['ada', 'bob', 'cyd'];

describe('peers that are drained or leave', function () {
  let zone: SmallZone;

  before(() => {
    zone = createSmallZone();
  });
  after(() => zone.end());

  /** Waits until these are the members, and `votes` of them are voters. */
  const members = (asked: string, all: readonly string[], votes: number) =>
    eventually(
      () => zone.status(asked),
      ({ voters, learners }) =>
        voters.length === votes && [...voters, ...learners].sort().join() === all.join(),
    );

  const left: string[] = [];
  const living = (): string[] => names.filter((name) => !left.includes(name));
  const leave = async (name: string): Promise<void> => {
    // A repeated `leave` continues from the progress of the earlier one.
    const answer = await insist(() => zone.skein(name, ['leave']));
    assert.equal(answer.out, `${name} left\n`);
    assert.equal((await zone.exited(name)).code, 0);
    left.push(name);
  };

  it('of three, a drained leader hands leadership and its pods to the others', async () => {
    await zone.start('ada');
    await zone.start('bob');
    await zone.start('cyd');
    await members('ada', names, 3);
    await insist(() => zone.skein('ada', ['apply', '-f', EXAMPLE]));
    await untilPods(zone.at('ada'), threeReady());
    const leader = await zone.leader('ada');
    const drained = await insist(() => zone.skein(leader, ['drain', leader]));
    assert.match(drained.out, new RegExp(`^node/${leader} drained$`, 'm'));
    await eventually(
      () => zone.leader(leader),
      (now) => now !== leader,
    );
    const pods = await untilPods(zone.at(leader), threeReady([leader]));
    assert.ok(pods.every((pod) => nodeOf(pod) !== leader));
    await insist(() => zone.skein(leader, ['uncordon', leader]));
  });

  it('of three, the leader leaves: one voter and a learner go on', async () => {
    const leader = await zone.leader('ada');
    const namespace = '{apiVersion: v1, kind: Namespace, metadata: {name: before-leaving}}';
    await insist(() => zone.skein(leader, ['apply', '-f', '-'], namespace));
    await leave(leader);
    const rest = living();
    const [asked] = rest;
    await untilWritten(() => zone.at(asked!));
    await members(asked!, rest, 1);
    await untilPods(zone.at(asked!), threeReady([leader]));
    const nodes = await zone.skein(asked!, ['get', 'nodes', '-o', 'name']);
    assert.equal(nodes.out, rest.map((name) => `node/${name}\n`).join(''));
  });

  it('of two, a drained voter gives its vote to the other', async () => {
    const [asked] = living();
    const [voter] = (await zone.status(asked!)).voters;
    const [other] = living().filter((name) => name !== voter);
    await insist(() => zone.skein(voter!, ['drain', voter!]));
    await eventually(
      () => zone.status(other!),
      ({ role, voters: now }) => role === 'leader' && now.join() === other,
    );
    await untilPods(zone.at(other!), threeReady([voter!]));
    await insist(() => zone.skein(other!, ['uncordon', voter!]));
  });

  it('of two, the voter leaves: the learner is the only voter, with all data', async () => {
    const [asked] = living();
    const [voter] = (await zone.status(asked!)).voters;
    await leave(voter!);
    const [heir] = living();
    await untilWritten(() => zone.at(heir!));
    await members(heir!, [heir!], 1);
    const kept = await zone.skein(heir!, ['get', 'namespace', 'before-leaving', '-o', 'name']);
    assert.equal(kept.out, 'namespace/before-leaving\n');
    await untilPods(zone.at(heir!), threeReady([voter!]));
  });

  it('is refused to the last, and those that left cannot come back to where they were', async () => {
    const [last] = living();
    const refused = await zone.skein(last!, ['leave']);
    assert.equal(refused.code, 1);
    assert.match(refused.err, /last peer of its zone: stop it instead/);
    const [gone] = left;
    await assert.rejects(zone.start(gone!), /has left its cluster; choose another with --data DIR/);
  });
});

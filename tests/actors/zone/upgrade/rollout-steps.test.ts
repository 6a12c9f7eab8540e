// The order of a rolling upgrade, when it stops, and who may start one.

import assert from 'node:assert/strict';
import type {
  ProposedRecord,
  ProposedWrites,
} from '../../../../actors/objects/store/proposed-writes.ts';
import {
  planRecord,
  rebootRecord,
  type RolloutProgress,
  type UpgradeReport,
} from '../../../../actors/objects/upgrade/maintenance.ts';
import { maintenanceRules } from '../../../../actors/zone/upgrade/rollout-duty.ts';
import {
  nextProgress as nextInSituation,
  quorumObstacle,
  TURN_TIMEOUT_MS,
  type MaintainedPeer,
} from '../../../../actors/zone/upgrade/rollout-steps.ts';

const START: RolloutProgress = { id: '1', batch: [], sinceMs: 0, width: 0 };

const nextProgress = (
  progress: RolloutProgress,
  peers: readonly MaintainedPeer[],
  nowMs: number,
  { holder = 'p00', isOtherWorkWaiting = false } = {},
): RolloutProgress => nextInSituation(progress, peers, { nowMs, holder, isOtherWorkWaiting });

/** p00 leads, and p01 and p02 vote. */
const zoneOf = (size: number): readonly MaintainedPeer[] =>
  Array.from({ length: size }, (_, at) => {
    const name = `p${String(at).padStart(2, '0')}`;
    return {
      id: name,
      name,
      isAlive: true,
      role: at === 0 ? 'leader' : at < 3 ? 'voter' : 'other',
      report: { id: '1', state: 'waiting' },
    };
  });

const changed = (
  peers: readonly MaintainedPeer[],
  names: readonly string[],
  change: Partial<MaintainedPeer>,
): readonly MaintainedPeer[] =>
  peers.map((peer) => (names.includes(peer.name) ? { ...peer, ...change } : peer));
const reporting = (state: UpgradeReport['state'], why?: string): Partial<MaintainedPeer> => ({
  report: { id: '1', state, why },
});

function batchesOf(zone: readonly MaintainedPeer[]): readonly (readonly string[])[] {
  const batches: (readonly string[])[] = [];
  let peers = zone;
  for (
    let progress = nextProgress(START, peers, 0);
    progress.batch.length > 0;
    progress = nextProgress(progress, peers, 0)
  ) {
    batches.push(progress.batch);
    peers = changed(peers, progress.batch, reporting('done'));
  }
  return batches;
}

describe('a rolling upgrade', () => {
  it('takes voters one at a time with the leader last, and the others in growing batches', () => {
    const batches = batchesOf(zoneOf(40));
    assert.deepEqual(batches.slice(0, 3), [['p01'], ['p02'], ['p00']]);
    assert.deepEqual(
      batches.slice(3).map(({ length }) => length),
      [1, 2, 4, 8, 10, 10, 2],
    );
  });

  it('waits until each peer of a batch is upgraded and alive', () => {
    const first = nextProgress(START, zoneOf(3), 0);
    for (const change of [reporting('installing'), { ...reporting('done'), isAlive: false }])
      assert.equal(nextProgress(first, changed(zoneOf(3), ['p01'], change), 1_000), first);
  });

  it('is complete when every live peer has had its turn, and still takes one that returns', () => {
    const upgraded = changed(zoneOf(4), ['p00', 'p01', 'p02'], reporting('done'));
    assert.equal(nextProgress(START, upgraded, 0).isComplete, undefined);
    const complete = nextProgress(START, changed(upgraded, ['p03'], { isAlive: false }), 0);
    assert.equal(complete.isComplete, true);
    assert.deepEqual(nextProgress(complete, upgraded, 0).batch, ['p03']);
  });

  it('stops permanently at a rollback, and when a peer does not come back', () => {
    const first = nextProgress(START, zoneOf(3), 0);
    const stopped = nextProgress(
      first,
      changed(zoneOf(3), ['p01'], reporting('failed', 'it crashed')),
      0,
    );
    assert.equal(stopped.stopped, 'p01: it crashed');
    assert.equal(nextProgress(stopped, zoneOf(3), 0), stopped);
    assert.match(
      nextProgress(first, changed(zoneOf(3), ['p01'], { isAlive: false }), TURN_TIMEOUT_MS)
        .stopped ?? '',
      /p01: it has not come back/,
    );
  });

  it('stops at once if a peer cannot fetch the release, and its holder has left', () => {
    const first = nextProgress(START, zoneOf(3), 0);
    const stuck = changed(zoneOf(3), ['p01'], reporting('waiting', 'it cannot fetch the release'));
    assert.equal(nextProgress(first, stuck, 0), first);
    assert.equal(nextProgress(first, zoneOf(3), 0, { holder: 'gone' }), first);
    assert.match(
      nextProgress(first, stuck, 0, { holder: 'gone' }).stopped ?? '',
      /^p01: .* has left the zone/,
    );
  });

  it('waits for a holder that is off only while no other work waits', () => {
    const first = nextProgress(START, zoneOf(3), 0);
    const stuck = changed(zoneOf(3), ['p01'], reporting('waiting', 'it cannot fetch the release'));
    const off = changed(stuck, ['p00'], { isAlive: false });
    const waiting = { isOtherWorkWaiting: true };
    assert.equal(nextProgress(first, off, 0), first);
    assert.equal(nextProgress(first, stuck, 0, waiting), first);
    assert.match(nextProgress(first, off, 0, waiting).stopped ?? '', /cannot wait for p00/);
  });

  it('takes no voter that the quorum needs, and passes over other peers that are off', () => {
    const degraded = changed(zoneOf(5), ['p02'], { isAlive: false });
    assert.deepEqual(batchesOf(degraded), []);
    assert.match(quorumObstacle(degraded[1]!, degraded) ?? '', /p02 is unreachable/);
    assert.deepEqual(batchesOf(changed(zoneOf(5), ['p03'], { isAlive: false })).flat(), [
      'p01',
      'p02',
      'p00',
      'p04',
    ]);
    assert.deepEqual(batchesOf(zoneOf(1)), [['p00']]);
  });

  it('and a reboot are written only for a cluster administrator', () => {
    const rules = maintenanceRules(({ name }) => name === 'admin');
    for (const [{ key }, resource] of [
      [planRecord, 'upgraderollouts'],
      [rebootRecord, 'reboots'],
    ] as const) {
      const isAllowed = (behalf: unknown): boolean =>
        rules
          .find(({ prefix }) => prefix === key)!
          .refuse({ key } as ProposedRecord, { behalf } as ProposedWrites) === undefined;
      const asUser = (name: string, asked: string): object => ({
        type: 'user',
        user: { name },
        action: { resource: asked },
      });
      assert.deepEqual(
        [
          asUser('admin', resource),
          asUser('anna', resource),
          asUser('admin', 'pods'),
          undefined,
        ].map(isAllowed),
        [true, false, false, false],
      );
    }
  });
});

import assert from 'node:assert/strict';
import type { PrimaryRecord } from '../../../../actors/objects/federation/charter.ts';
import {
  phaseOf,
  transition,
  type MoveEvent,
  type MovePhase,
} from '../../../../actors/objects/federation/move-phases.ts';

const replicating: PrimaryRecord = { zone: 'a', standby: 'b', claims: {}, statefulSets: [] };
const RECORDS: Readonly<Record<MovePhase, PrimaryRecord>> = {
  replicating,
  'catching-up': { ...replicating, move: { to: 'b' } },
  'writers-stopped': { ...replicating, move: { to: 'b', stoppedAt: 5 } },
  forced: { ...replicating, move: { to: 'b', stoppedAt: 5, isForced: true } },
};
const promote: MoveEvent = {
  type: 'promote',
  zone: 'b',
  claims: {},
  takeover: { type: 'move', fencedMs: 1 },
};

const phasesAfter = (event: MoveEvent): readonly MovePhase[] =>
  Object.values(RECORDS).map((record) => phaseOf(transition(record, event, 9)));

describe('the phases of a move', () => {
  it('are read from the stored fields', () => {
    assert.deepEqual(Object.values(RECORDS).map(phaseOf), Object.keys(RECORDS));
  });

  it('continue when the same move is requested again, and begin again for another target', () => {
    assert.deepEqual(phasesAfter({ type: 'move', to: 'b' }), [
      'catching-up',
      'catching-up',
      'writers-stopped',
      'forced',
    ]);
    assert.deepEqual(new Set(phasesAfter({ type: 'move', to: 'c' })), new Set(['catching-up']));
  });

  it('can each be forced, cancelled, or ended by a takeover', () => {
    assert.deepEqual(new Set(phasesAfter({ type: 'force', to: 'b' })), new Set(['forced']));
    assert.deepEqual(new Set(phasesAfter({ type: 'cancel' })), new Set(['replicating']));
    assert.deepEqual(new Set(phasesAfter(promote)), new Set(['replicating']));
  });

  it('stop the writers only after the catch-up, under the version of that charter', () => {
    const stop: MoveEvent = { type: 'stop-writers' };
    assert.deepEqual(transition(RECORDS['catching-up'], stop, 9).move, { to: 'b', stoppedAt: 9 });
    for (const phase of ['replicating', 'writers-stopped', 'forced'] as const) {
      assert.throws(() => transition(RECORDS[phase], stop, 9));
    }
  });

  it('end with the old primary zone as the standby', () => {
    const { zone, standby, takeover } = transition(RECORDS['writers-stopped'], promote, 9);
    assert.deepEqual(
      [zone, standby, takeover],
      ['b', 'a', { type: 'move', fencedMs: 1, version: 9, from: 'a' }],
    );
  });
});

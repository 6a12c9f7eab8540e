// What a peer does in a zone below the oldest format level.

import assert from 'node:assert/strict';
import { protocolAt } from '../../../../actors/objects/supported-level.ts';
import { nextOldLevelStep, type OldLevelFacts } from '../../../../actors/zone/upgrade/old-level.ts';
import { NEWEST_LEVEL, OLDEST_LEVEL } from '../../../../consensus/index.ts';

type Member = OldLevelFacts['members'][number];

const member = (level: number, status: Member['status'] = 'alive'): Member => ({
  status,
  facts: { name: 'ada', protocol: protocolAt(level) },
});

const stepOf = (facts: Partial<OldLevelFacts>): string =>
  nextOldLevelStep({ mayMigrate: true, isLeader: true, members: [member(NEWEST_LEVEL)], ...facts })
    .type;

describe('a peer in a zone below the oldest format level', () => {
  it('raises the level if it leads, also while peers of an earlier release are off', () => {
    assert.equal(stepOf({ members: [member(NEWEST_LEVEL), member(1, 'dead')] }), 'raise');
    assert.equal(stepOf({ isLeader: false }), 'wait');
  });

  it('waits until it knows the release of each peer that runs', () => {
    assert.equal(stepOf({ members: [{ status: 'alive', facts: {} }] }), 'wait');
  });

  it('stops while a peer of an earlier release runs, and if it has just joined', () => {
    assert.equal(stepOf({ members: [member(OLDEST_LEVEL)] }), 'refuse');
    assert.equal(stepOf({ members: [member(4, 'suspect')] }), 'refuse');
    assert.equal(stepOf({ mayMigrate: false }), 'refuse');
  });
});

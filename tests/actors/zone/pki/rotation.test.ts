// When a rotation retires the old signing keys.

import { deepEqual, equal } from 'node:assert/strict';
import type { ClusterRecord, RotationStep } from '../../../../actors/zone/pki/records.ts';
import { nextMove } from '../../../../actors/zone/pki/rotation/rotation.ts';

const at = (step: RotationStep) => ({ next: { step } }) as ClusterRecord;

describe('a rotation of the signing keys', () => {
  it('begins to retire the old keys only at a request to finish', () => {
    equal(nextMove(at('signing'), undefined, true), undefined);
    deepEqual(nextMove(at('signing'), 'finish', true), { type: 'step', step: 'serving' });
  });

  it('ends only once all peers have taken the last step', () => {
    equal(nextMove(at('serving'), 'finish', false), undefined);
    deepEqual(nextMove(at('serving'), 'finish', true), { type: 'end' });
  });
});

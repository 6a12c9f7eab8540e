// Placement values that were stored without effect stay inactive until the user confirms them.

import { deepEqual, equal, match } from 'node:assert/strict';
import {
  confirmWritten,
  inactiveValues,
  isActive,
} from '../../../actors/kinds/skein/placement-confirmation.ts';
import type { Placement, PlacementSpec } from '../../../actors/kinds/skein/placement-fields.ts';

const placement = (spec: PlacementSpec, annotations: Record<string, string> = {}): Placement => ({
  metadata: { namespace: 'shop', annotations },
  spec,
});

function written(next: Placement, old?: Placement): Placement {
  confirmWritten(next, old);
  return next;
}

describe('a value of a Placement that needs a confirmation', () => {
  const slowly = { rebalance: 'slowly' } as const;

  it('is active when it is set now, and stays so when the object is replaced', () => {
    const created = written(placement(slowly));
    equal(isActive(created, 'rebalance'), true);
    equal(isActive(written(placement(slowly), created), 'rebalance'), true);
    equal(
      isActive(written(placement(slowly), placement({ rebalance: 'never' })), 'rebalance'),
      true,
    );
  });

  it('stays inactive through other changes if an earlier release stored it, until it is annotated', () => {
    const stored = placement(slowly);
    const changed = written(placement({ ...slowly, atLeast: 3 }), stored);
    equal(isActive(changed, 'rebalance'), false);
    const [, key = '', value = ''] = /--overwrite (\S+)=(\w+)/.exec(
      inactiveValues(changed)[0]!.message,
    )!;
    deepEqual(inactiveValues(written(placement(slowly, { [key]: value }), stored)), []);
  });

  it('fences no database that an earlier release stored with singleWriters: move', () => {
    const move = { singleWriters: 'move' } as const;
    const changed = written(placement({ ...move, atLeast: 3 }), placement(move));
    equal(isActive(changed, 'singleWriters'), false);
    match(inactiveValues(changed)[0]!.message, /^singleWriters: move was stored when/);
    equal(isActive(written(placement(move)), 'singleWriters'), true);
  });
});

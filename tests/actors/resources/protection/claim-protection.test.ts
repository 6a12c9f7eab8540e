// Which claims of other zones count for a survival goal.

import { deepEqual } from 'node:assert/strict';
import { unreplicatedClaimName } from '../../../../actors/objects/federation/primary-record.ts';
import { auxiliaryClaimName } from '../../../../actors/objects/storage/volume-moves.ts';
import { isApplicationClaimNamed } from '../../../../actors/resources/protection/claim-protection.ts';
import { viewOf } from '../../objects/view-of.ts';

describe('a claim that only another zone has', () => {
  it('counts for a goal, unless it keeps unreplicated data or belongs to a move', () => {
    const names = [
      'data-db-0',
      'data-old-db-0',
      unreplicatedClaimName('data-db-0', 3),
      auxiliaryClaimName({ id: 'e791b8' }, 'data-db-0', 'old'),
      auxiliaryClaimName({ id: 'e791b8' }, 'data-db-0', 'new'),
    ];
    deepEqual(
      names.filter((name) => isApplicationClaimNamed(viewOf([]), 'shop', name)),
      ['data-db-0', 'data-old-db-0'],
    );
  });
});

// A refusal's code decides, and the wording of released peers is the fallback.

import assert from 'node:assert/strict';
import { FROZEN_WORDING, hasReason, SkeinError } from '../../runtime/index.ts';

describe('the reason of a refusal', () => {
  it('is its code, whatever its message says', () => {
    const reworded = new SkeinError('unavailable', 'nobody listens', { reason: 'port-closed' });
    assert.equal(hasReason(reworded, 'port-closed'), true);
    assert.equal(
      hasReason({ message: 'ECONNREFUSED', reason: 'no-connection' }, 'port-closed'),
      false,
    );
  });

  it('is read from the words of a released peer, which sends no code', () => {
    const of020 = { message: 'peer p belongs to c, which is no zone of this charter' };
    assert.equal(hasReason(of020, 'not-a-member'), true);
    assert.equal(hasReason(of020, 'not-fenced'), false);
    for (const reason of ['not-a-member', 'not-fenced'] as const) {
      assert.equal(hasReason({ message: `it ${FROZEN_WORDING[reason]}` }, reason), true);
    }
  });
});

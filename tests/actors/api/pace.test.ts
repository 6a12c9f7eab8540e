// Long-running work yields to other requests.

import assert from 'node:assert/strict';
import { createPace } from '../../../runtime/index.ts';
import { createTestClock } from './api-fixture.ts';

describe('a pace', () => {
  it('yields after each slice, and not before', async () => {
    const clock = createTestClock();
    const pace = createPace(clock);
    assert.equal(pace.rest(), undefined);
    await clock.advance(3);
    assert.equal(pace.rest(), undefined);
    await clock.advance(1);
    const rest = pace.rest();
    assert.ok(rest);
    await clock.advance(0);
    await rest;
    assert.equal(pace.rest(), undefined);
  });
});

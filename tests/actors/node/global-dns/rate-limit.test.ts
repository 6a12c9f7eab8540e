// Response rate limiting.

import assert from 'node:assert/strict';
import { createRateLimit } from '../../../../actors/node/global-dns/rate-limit.ts';

describe('the response rate limit', () => {
  it('truncates every second response above the limit, drops the others, and starts again each second', () => {
    const limit = createRateLimit(2);
    assert.deepEqual(
      [0, 1, 2, 3, 4, 5, 1_000].map((nowMs) => limit('192.0.2.1', nowMs)),
      ['answer', 'answer', 'drop', 'truncate', 'drop', 'truncate', 'answer'],
    );
  });

  it('counts by /24 and by /56', () => {
    const limit = createRateLimit(1);
    const clients = [
      '192.0.2.1',
      '192.0.2.200',
      '192.0.3.1',
      '2001:db8::1',
      '2001:db8:0:ff::2',
      '2001:db8:0:100::1',
    ];
    assert.deepEqual(
      clients.map((client) => limit(client, 0) === 'answer'),
      [true, false, true, true, false, true],
    );
  });
});

// The counts of a pause across reloads of the proxy, and the sentence that a command makes of them.

import assert from 'node:assert/strict';
import type { HoldReport } from '../../../../actors/index.ts';
import { TIME_MODULUS } from '../../../../actors/node/ingress/holds/hold-lines.ts';
import {
  NO_COUNTS,
  totalsOf,
  withReading,
} from '../../../../actors/node/ingress/holds/pause-counts.ts';
import type { WorkerActivity } from '../../../../actors/node/ingress/proxy-activity.ts';
import { heldRequestsText } from '../../../../cli/network/held-requests.ts';

/** The stored time of the first request has just wrapped. */
const NOW_MS = 900 * TIME_MODULUS + 100;

const worker = (pid: number, failures: number, count = 0, open = count): WorkerActivity => ({
  pid,
  servers: [],
  failures: new Map([['shop', failures]]),
  pauses: new Map(
    count === 0 ? [] : [['pause', { count, open, firstMs: (NOW_MS - 1_000 / pid) % TIME_MODULUS }]],
  ),
});

describe('the counts of a pause', () => {
  it('leave out earlier failures, and keep the requests of a worker that has exited', () => {
    const readings = [[worker(1, 70)], [worker(2, 1, 4), worker(1, 72, 10)], [worker(2, 3, 5, 1)]];
    const counts = readings.reduce(
      (known, one) => withReading(known, 'pause', one, NOW_MS),
      NO_COUNTS,
    );
    assert.deepEqual(totalsOf(counts), { waited: 15, failed: 5, unanswered: 1 });
    assert.equal(counts.firstMs, NOW_MS - 1_000);
  });

  const textOf = (status: Partial<HoldReport['status']>): string =>
    heldRequestsText({
      kind: 'HoldReport',
      apiVersion: '',
      metadata: { name: 'shop', namespace: 'shop' },
      status: {
        isOpen: false,
        waited: 214,
        longestWaitMs: 8_120,
        failed: 0,
        unanswered: 0,
        hasExpired: false,
        backends: ['db'],
        missing: [],
        cut: [],
        ...status,
      },
    });

  it('are told with the setting that prevents the failures, and with what is unknown', () => {
    assert.equal(textOf({}), '214 requests waited up to 8.1 s, and none failed.');
    assert.equal(textOf({ waited: 0 }), '');
    assert.match(textOf({ failed: 4 }), /and 4 failed\. .*depends_on: { db: { restart: true } }/);
    assert.match(textOf({ unanswered: 2 }), /and 2 got no response yet\. .*restart: true/);
    assert.match(textOf({ failed: 9, hasExpired: true }), /x-skein.hold/);
    assert.match(
      textOf({ missing: ['zone office'] }),
      /none failed\. That leaves out zone office\.$/,
    );
  });
});

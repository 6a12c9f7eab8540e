import { deepEqual, equal } from 'node:assert/strict';
import { nextFailoverState } from '../../../../../actors/zone/federation/distribution/zone-failover.ts';
import type { FailoverState } from '../../../../../actors/objects/federation/zone-records.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** Another zone as this one sees it, in virtual time. */
function createWatch() {
  let nowMs = 1_000_000_000_000;
  let isReachable = true;
  let sinceMs = 0;
  let brokenMs: number | undefined;
  let standing: FailoverState | undefined;
  let writes = 0;
  const inspect = (): number => {
    if (!isReachable) brokenMs = nowMs;
    const next = nextFailoverState(
      standing,
      { isReachable, forMs: nowMs - sinceMs, brokenMs },
      nowMs,
    );
    if (next.state !== standing) writes += 1;
    standing = next.state;
    return next.recheckInMs ?? Infinity;
  };
  return {
    covered: () => standing?.covered ?? 0,
    standing: () => standing,
    writes: () => writes,
    hear: (next: boolean) => {
      isReachable = next;
      sinceMs = nowMs;
      inspect();
    },
    /** Advances time, and checks whenever the watch asked for a check. */
    pass: (ms: number) => {
      const endMs = nowMs + ms;
      for (;;) {
        const dueMs = nowMs + inspect();
        if (dueMs > endMs) break;
        nowMs = dueMs;
      }
      nowMs = endMs;
    },
  };
}

describe('the failover state of another zone', () => {
  it('changes after 30 s of unreachability, and fails back in quarters after five stable minutes', () => {
    const zone = createWatch();
    zone.hear(false);
    zone.pass(29_999);
    equal(zone.standing(), undefined);
    zone.pass(1);
    equal(zone.standing()?.state, 'silent');
    zone.pass(3 * HOUR_MS);
    zone.hear(true);
    const seen = [4.9, 0.2, 1, 1, 1].map((minutes) => {
      zone.pass(minutes * MINUTE_MS);
      return zone.covered();
    });
    deepEqual(seen, [1, 0.75, 0.5, 0.25, 0]);
    equal(zone.writes(), 6);
    zone.pass(25 * HOUR_MS);
    equal(zone.standing(), undefined);
  });

  it('takes longer to fail back after each further outage in a day', () => {
    const zone = createWatch();
    const minutes = [1, 2, 3, 4, 5, 6].map(() => {
      zone.hear(false);
      zone.pass(MINUTE_MS);
      zone.hear(true);
      let passed = 0;
      for (; zone.covered() === 1; passed++) zone.pass(MINUTE_MS);
      zone.pass(3 * MINUTE_MS);
      return passed;
    });
    deepEqual(minutes, [5, 10, 20, 40, 60, 60]);
    zone.pass(25 * HOUR_MS);
    zone.hear(false);
    zone.pass(MINUTE_MS);
    equal(zone.standing()?.fellMs.length, 1);
  });

  it('waits for five minutes without any break, however short', () => {
    const zone = createWatch();
    zone.hear(false);
    zone.pass(MINUTE_MS);
    for (let times = 0; times < 40; times++) {
      zone.hear(true);
      zone.pass(45_000);
      zone.hear(false);
      zone.pass(20_000);
      equal(zone.covered(), 1);
    }
    zone.hear(true);
    zone.pass(8 * MINUTE_MS);
    equal(zone.covered(), 0);
  });

  it('does not count an outage that caused no failover', () => {
    const zone = createWatch();
    for (let times = 0; times < 40; times++) {
      zone.hear(false);
      zone.pass(45_000);
      zone.hear(true);
      zone.pass(45_000);
      equal(zone.covered(), 1);
    }
    zone.pass(8 * MINUTE_MS);
    equal(zone.covered(), 0);
  });
});

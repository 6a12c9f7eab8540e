// What the doctor finds becomes an alert when it lasts, and ends when it was missed twice.

import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../actors/objects/health/finding.ts';
import { firingPrefix, type Alert } from '../../../../actors/zone/health/alert.ts';
import {
  findingWrites,
  nextExaminationMs,
  seenAfter,
  seenBefore,
} from '../../../../actors/zone/health/finding-alerts.ts';

const MINUTE = 60_000;

const engine = (name: string): CheckResult => ({
  check: 'engine',
  severity: 'fault',
  peers: [name],
  sentence: `the container engine of ${name} does not answer`,
});

/** One holder after another looks at findings, and the log keeps what they write. */
function log() {
  const firing = new Map<string, Alert>();
  let seen = seenBefore(firing);
  return {
    newHolder: () => void (seen = seenBefore(firing)),
    inspect: (nowMs: number, findings: readonly CheckResult[], absent: readonly string[] = []) => {
      seen = seenAfter(seen, { findings, absent }, firing, nowMs);
      for (const one of findingWrites(seen, firing, nowMs)) {
        const id = one.type === 'range' ? '' : one.key.slice(firingPrefix.length);
        if (one.type === 'put') firing.set(id, JSON.parse(one.value) as Alert);
        else firing.delete(id);
      }
      return [...firing.values()].map(({ title, severity }) => `${severity}: ${title}`);
    },
    nextMs: (nowMs: number) => nextExaminationMs(seen, nowMs, 60 * MINUTE),
  };
}

describe('findings of the doctor', () => {
  it('become alerts once they have lasted, whichever peer checks', () => {
    const { inspect, nextMs, newHolder } = log();
    const told = 'warning: The container engine of a does not answer';
    assert.deepEqual(inspect(0, [engine('a')]), []);
    assert.equal(nextMs(0), 5 * MINUTE);
    assert.deepEqual(inspect(5 * MINUTE, [engine('a')]), [told]);
    newHolder();
    assert.deepEqual(inspect(6 * MINUTE, []), [told]);
    assert.deepEqual(inspect(11 * MINUTE, []), []);
  });

  it('persist while their machine does not respond', () => {
    const { inspect } = log();
    inspect(0, [engine('a')]);
    inspect(5 * MINUTE, [engine('a')]);
    for (let at = 10; at < 60; at += 5) assert.equal(inspect(at * MINUTE, [], ['a']).length, 1);
  });

  it('raise no alert for mere notes, and one alert per check and machine', () => {
    const { inspect } = log();
    const both = [engine('a'), { ...engine('a'), sentence: 'its socket is gone' }];
    const all = [...both, { ...engine('b'), severity: 'note' } as const];
    inspect(0, all);
    assert.equal(inspect(5 * MINUTE, all).length, 1);
  });
});

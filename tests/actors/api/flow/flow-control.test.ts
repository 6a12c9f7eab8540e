// One client that asks for too much, and the others.

import assert from 'node:assert/strict';
import { createFlowControl } from '../../../../actors/api/flow/flow-control.ts';
import { levelLimits, type LevelLimits } from '../../../../actors/api/flow/level-limits.ts';
import { BUILT_IN_LEVELS } from '../../../../actors/kinds/flowcontrol/built-in-levels.ts';
import { StatusError } from '../../../../actors/api/status.ts';
import { createTestClock } from '../api-fixture.ts';

describe('the seats of the levels', () => {
  it('follow from their shares, and none has less than a request needs', () => {
    const limits = levelLimits(BUILT_IN_LEVELS);
    const seats = Object.fromEntries([...limits].map(([name, one]) => [name, one.seats]));
    assert.deepEqual(seats, {
      exempt: 300,
      'catch-all': 13,
      system: 74,
      'node-high': 98,
      'leader-election': 25,
      'workload-high': 98,
      'workload-low': 245,
      'global-default': 49,
    });
    assert.equal(limits.get('catch-all')!.waitingLimit, 0);
    assert.equal(limits.get('workload-high')!.lineLimit, 300);
  });
});

describe('flow control', () => {
  const place = (flow: string, level = 'small') => ({ level, flow, width: 1 });
  const level = (name: string, more: Partial<LevelLimits> = {}): [string, LevelLimits] => [
    name,
    { name, seats: 2, lends: 0, borrows: 0, lineLimit: 100, waitingLimit: 1_000, ...more },
  ];
  const setUp = (...levels: readonly [string, LevelLimits][]) => {
    const clock = createTestClock();
    const limits = new Map([level('small'), ...levels]);
    return { clock, limits, control: createFlowControl(clock, () => limits) };
  };

  it('lets a quiet client in before the rest of a loud one', async () => {
    const { control } = setUp();
    const held = await Promise.all([control.enter(place('loud')), control.enter(place('loud'))]);
    const order: string[] = [];
    const note = (flow: string) =>
      control.enter(place(flow)).then((leave) => {
        order.push(flow);
        return leave;
      });
    const waiting = [note('loud'), note('loud'), note('quiet')];
    held[0]();
    held[0]();
    (await waiting[2]!)();
    await Promise.all(waiting.slice(0, 1));
    assert.deepEqual(order, ['quiet', 'loud']);
    assert.deepEqual(control.counters(), { seated: 2, waiting: 1 });
  });

  it('lends free seats to other levels, and not those that are needed', async () => {
    const { control } = setUp(level('lender', { lends: 1 }), level('borrower', { borrows: 9 }));
    const held = await Promise.all(
      ['a', 'b', 'c'].map((one) => control.enter(place(one, 'borrower'))),
    );
    const fourth = control.enter(place('d', 'borrower'));
    assert.deepEqual(control.counters(), { seated: 3, waiting: 1 });
    // The lender has its own seats at any time.
    const own = await Promise.all([
      control.enter(place('e', 'lender')),
      control.enter(place('f', 'lender')),
    ]);
    held[0]!();
    assert.equal(control.counters().waiting, 1);
    own[0]();
    await fourth;
    assert.deepEqual(control.counters(), { seated: 4, waiting: 0 });
  });

  it('obeys new limits at once', async () => {
    const { control, limits } = setUp();
    const held = await Promise.all([control.enter(place('a')), control.enter(place('b'))]);
    const waiting = [control.enter(place('c')), control.enter(place('d'))];
    limits.set(...level('small', { seats: 3 }));
    held[0]();
    await Promise.all(waiting);
    limits.delete('small');
    await assert.rejects(control.enter(place('e')), /priority level small/);
  });

  it('times out with a message and a Retry-After', async () => {
    const { control, clock } = setUp();
    await Promise.all([control.enter(place('a')), control.enter(place('a'))]);
    const refused = control.enter(place('b')).catch((error: unknown) => error);
    await clock.advance(10_000);
    const error = await refused;
    assert.ok(error instanceof StatusError);
    assert.equal(error.status.code, 429);
    assert.equal(error.status.details?.retryAfterSeconds, 1);
    assert.equal(
      error.status.message,
      'Too many requests, please try again later: timed out after 10 s in the queue for "b" (priority level small)',
    );
    assert.deepEqual(control.counters(), { seated: 2, waiting: 0 });
  });

  it('refuses at once when too many of one client wait', async () => {
    const { control } = setUp();
    await Promise.all([control.enter(place('a')), control.enter(place('a'))]);
    const waiting = Array.from({ length: 100 }, () => control.enter(place('a')));
    await assert.rejects(control.enter(place('a')), /the queue is full for "a"/);
    control.enter(place('b')).catch(assert.fail);
    assert.equal(control.counters().waiting, 101);
    for (const entering of waiting) entering.catch(assert.fail);
  });
});

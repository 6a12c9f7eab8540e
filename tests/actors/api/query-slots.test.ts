// Slots for expensive queries are divided between users.

import assert from 'node:assert/strict';
import { tenantOf } from '../../../actors/api/flow/tenant.ts';
import { createQuerySlots } from '../../../actors/api/query-slots.ts';
import type { Result } from '../../../runtime/index.ts';

function world() {
  const timers = new Set<() => void>();
  const setTimer = (_: number, fire: () => void) => {
    timers.add(fire);
    return { cancel: () => void timers.delete(fire) };
  };
  const take = createQuerySlots({
    what: 'queries',
    slots: 3,
    slotsPerUser: 2,
    clock: { setTimer },
  });
  return { take, timers };
}

function release(slot: Result<() => void>): void {
  assert.ok(slot.ok);
  slot.value();
}

describe('slots for queries', () => {
  it('go to the waiting user who holds the fewest', async () => {
    const { take, timers } = world();
    const [first] = [await take('a'), await take('a')];
    const third = take('a');
    await take('b');
    const newcomer = take('c');
    assert.equal(timers.size, 2);
    release(first);
    release(first);
    assert.equal(timers.size, 1);
    release(await newcomer);
    assert.ok((await third).ok);
  });

  it('are refused after a wait, or when too many wait', async () => {
    const { take, timers } = world();
    const taken = Array.from({ length: 103 }, () => take('a'));
    const last = await taken.at(-1)!;
    assert.match(last.ok ? '' : last.error.message, /limit is 3 for each peer and 2 for each user/);
    for (const fire of timers) fire();
    assert.equal((await Promise.all(taken)).filter(({ ok }) => ok).length, 2);
  });

  it('count the ServiceAccounts of a namespace as one user', () => {
    assert.equal(tenantOf('system:serviceaccount:shop:web'), 'namespace shop');
    assert.equal(tenantOf('carol'), 'user carol');
  });
});

// The leader's write guard decides from everything that was committed before the write arrived, regardless of leader
// changes.

import assert from 'node:assert/strict';
import type { Store } from '../../../consensus/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { createZone, type SimulatedZone, type ZoneJudge } from './zone.ts';
import { put, settled, startAll, storeOf, until } from './zone-steps.ts';

const right = '/right';

/** A write on behalf of a user is allowed only while the permission exists. */
const judge: ZoneJudge = (leader, { onBehalfOf, peer }) =>
  onBehalfOf === undefined || leader.get(right) !== undefined
    ? undefined
    : new SkeinError('forbidden', `${onBehalfOf} at ${peer} has no right`, { reason: 'judged' });

const write = (store: Store, key: string) =>
  store.transact(
    { compare: [], success: [{ type: 'put', key, value: 'x' }] },
    { deadlineMs: 5_000, onBehalfOf: 'bob' },
  );

async function threePeers(seed: number): Promise<SimulatedZone> {
  const zone = createZone(seed, judge);
  await settled(zone, zone.start('a', true));
  await startAll(zone, ['b', 'c']);
  await until(zone, () => zone.leader()?.zone.store.status().voters.length === 3);
  return zone;
}

describe('the write guard at the leader', () => {
  it('gets the user and the peer of a write, and rejects it through every peer alike', async () => {
    const zone = await threePeers(1);
    for (const name of ['a', 'b', 'c']) {
      const refused = await settled(zone, write(storeOf(zone, name), `/k/${name}`));
      assert.ok(!refused.ok && refused.error.code === 'forbidden');
      assert.equal(refused.error.message, `bob at ${name} has no right`);
    }
    assert.ok((await settled(zone, put(storeOf(zone, 'b'), right, 'yes'))).ok);
    for (const name of ['a', 'b', 'c']) {
      assert.ok((await settled(zone, write(storeOf(zone, name), `/k/${name}`))).ok);
    }
  });

  it('sees a revoked permission as soon as the revocation was acknowledged, although leaders die', async function () {
    let refusals = 0;
    for (let seed = 10; seed < 14; seed++) {
      const zone = await threePeers(seed);
      const random = zone.simulation.random.fork('test');
      for (let round = 0; round < 6; round++) {
        const names = [...zone.members.keys()];
        const anyStore = (): Store => storeOf(zone, names[random.integer(names.length)]!);
        assert.ok((await settled(zone, put(anyStore(), right, 'yes'))).ok);
        assert.ok((await settled(zone, write(anyStore(), '/k'))).ok);
        const leader = zone.leader()!;
        const dies = random.integer(2) === 0;
        const deletion = { compare: [], success: [{ type: 'delete', key: right }] } as const;
        const asked = dies ? leader.zone.store : anyStore();
        assert.ok((await settled(zone, asked.transact(deletion))).ok);
        if (dies) {
          // No other replica knows yet that it is committed.
          zone.partition(new Set([leader.name]));
          zone.exit(leader.name);
        }
        const [other] = [...zone.members.values()].filter(({ name }) => name !== leader.name);
        const late = await settled(zone, write(other!.zone.store, '/k'));
        assert.ok(!late.ok, `seed ${seed}, round ${round}: written without a right`);
        if (late.error.code === 'forbidden') refusals += 1;
        zone.partition(undefined);
        if (dies) await settled(zone, zone.start(leader.name));
      }
    }
    assert.ok(refusals > 5, `${refusals} refusals`);
  });

  it('rejects a write that it fails to check, and the leader keeps running', async () => {
    const zone = createZone(2, (_leader, { onBehalfOf }) => {
      if (onBehalfOf !== undefined) throw new Error('a case that nobody foresaw');
      return undefined;
    });
    await settled(zone, zone.start('a', true));
    const store = storeOf(zone, 'a');
    const refused = await settled(zone, write(store, '/k'));
    assert.ok(!refused.ok && refused.error.code === 'invalid');
    // The log must not mistake the next write for a duplicate of one that it never saw.
    assert.ok((await settled(zone, put(store, '/k', 'x'))).ok);
  });
});

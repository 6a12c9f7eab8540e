// Peers that are starved of CPU keep their leader and their duties, and fail over quickly again once they are healthy.

import assert from 'node:assert/strict';
import { DUTY_PREFIX } from '../../actors/zone/duties/duty.ts';
import { prefixEnd } from '../../consensus/index.ts';
import type { Cluster, Member } from './cluster.ts';
import { settledCluster } from './settled-cluster.ts';

const MINUTE_MS = 60_000;

/** Lets a peer run for up to a second at a time, between stalls of up to `longestMs`, most of them short. */
function starve(cluster: Cluster, member: Member, longestMs: number, forMs: number): void {
  const { simulation } = cluster;
  const random = simulation.random.fork(`starve ${member.name}`);
  const untilMs = simulation.nowMs() + forMs;
  const stall = (): void => {
    if (simulation.nowMs() >= untilMs) return;
    cluster.freeze(member);
    simulation.schedule(longestMs * random.float() ** 3, () => {
      cluster.resume(member);
      simulation.schedule(20 + random.integer(1_000), stall);
    });
  };
  stall();
}

const storeOf = (member: Member) => member.life!.peer!.store;
const termOf = (cluster: Cluster): number =>
  Math.max(...cluster.members().map((member) => storeOf(member).status().term));
const leaderOf = (cluster: Cluster): Member =>
  cluster.members().find((member) => storeOf(member).status().role === 'leader')!;
const pass = ({ simulation }: Cluster, ms: number): Promise<unknown> =>
  simulation.run({ untilMs: simulation.nowMs() + ms });

/** Starves `members`, and counts the elections and the duties that were lost meanwhile, other than by a handover. */
async function measureStarvation(
  cluster: Cluster,
  members: readonly Member[],
  longestMs: number,
  forMs: number,
): Promise<{ readonly terms: number; readonly lostDuties: number }> {
  let lostDuties = 0;
  cluster.onLine((_member, _level, message, fields) => {
    const isHandover = fields?.['why'] === 'another peer is better placed';
    if (message === 'duty released' && !isHandover) lostDuties += 1;
  });
  const firstTerm = termOf(cluster);
  for (const member of members) starve(cluster, member, longestMs, forMs);
  await pass(cluster, forMs + longestMs);
  assert.deepEqual(cluster.failures, []);
  return { terms: termOf(cluster) - firstTerm, lostDuties };
}

/** Kills the leader, and returns the time until another peer has written. */
async function failoverMs(cluster: Cluster): Promise<number> {
  const { simulation } = cluster;
  const startMs = simulation.nowMs();
  cluster.crash(leaderOf(cluster));
  let isWritten = false;
  const survivor = cluster.members().find(({ life }) => life !== undefined)!;
  void storeOf(survivor)
    .transact({ compare: [], success: [] }, { deadlineMs: MINUTE_MS })
    .then(({ ok }) => (isWritten = ok));
  assert.ok(await simulation.run({ until: () => isWritten, limitMs: MINUTE_MS }));
  return simulation.nowMs() - startMs;
}

describe('starved peers', () => {
  it('keep their leader and their duties, and return to short timeouts afterwards', async () => {
    const { cluster } = await settledCluster(1);
    const members = cluster.members();
    const { terms, lostDuties } = await measureStarvation(cluster, members, 1_200, 4 * MINUTE_MS);
    // With fixed timeouts, this took 10 terms, and 136 duties were given up.
    assert.ok(terms <= 3, `${terms} terms`);
    assert.ok(lostDuties <= 10, `${lostDuties} duties were given up`);

    const store = storeOf(members[0]!);
    const locks = () => store.view.range(DUTY_PREFIX, prefixEnd(DUTY_PREFIX)).kvs;
    const termsOfLeases = async (): Promise<readonly unknown[]> => {
      const renewals = Promise.all(locks().map(({ lease }) => store.keepLease(lease, 1_000)));
      await pass(cluster, 1_500);
      return [...new Set((await renewals).map((kept) => kept.ok && kept.value.ttlMs))];
    };
    const fences = locks().map(({ createRevision }) => createRevision);
    assert.deepEqual(await termsOfLeases(), [30_000]);
    await pass(cluster, 13 * MINUTE_MS);
    assert.deepEqual(await termsOfLeases(), [5_000]);
    assert.deepEqual(
      locks().map(({ createRevision }) => createRevision),
      fences,
    );
    const tookMs = await failoverMs(cluster);
    assert.ok(tookMs <= 1_000, `${tookMs} ms`);
  });

  it('still replace a leader that dies', async () => {
    const { cluster } = await settledCluster(2);
    for (const member of cluster.members()) starve(cluster, member, 2_000, 2 * MINUTE_MS);
    await pass(cluster, MINUTE_MS);
    const tookMs = await failoverMs(cluster);
    assert.ok(tookMs <= 30_000, `${tookMs} ms`);
  });

  it('do not depose a healthy leader', async () => {
    const { cluster } = await settledCluster(3);
    const followers = cluster.members().filter((member) => member !== leaderOf(cluster));
    const { terms } = await measureStarvation(cluster, followers, 2_000, 2 * MINUTE_MS);
    assert.ok(terms <= 2, `${terms} terms`);
  });

  it('lose the leadership to healthy peers', async () => {
    const { cluster } = await settledCluster(4);
    const starved = leaderOf(cluster);
    await measureStarvation(cluster, [starved], 2_000, MINUTE_MS);
    assert.notEqual(leaderOf(cluster).name, starved.name);
  });
});

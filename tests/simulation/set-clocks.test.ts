// Sets the wall clocks of running peers forwards and backwards, by hours and days. That must have no effect.

import { deepEqual, equal, ok } from 'node:assert/strict';
import type { UpMember } from './cluster.ts';
import { settledCluster, type SettledCluster } from './settled-cluster.ts';
import { createWriters, judgeWriters, writerSet } from './single-writers.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

const isLeader = ({ life }: UpMember): boolean => life.peer.store.status().role === 'leader';

/** Whose clocks are set. */
const victims: Readonly<Record<string, (peers: readonly UpMember[]) => readonly UpMember[]>> = {
  'the leader': (peers) => peers.filter(isLeader),
  'one that follows': (peers) => peers.filter((one) => !isLeader(one)).slice(0, 1),
  'all peers': (peers) => peers,
};

/** Three peers with their pods, and single writers that are being checked. */
async function withPrimary(seed: number): Promise<SettledCluster & { wrongs: string[] }> {
  const settled = await settledCluster(seed);
  const wrongs: string[] = [];
  judgeWriters(settled.cluster, (what) => wrongs.push(what));
  await settled.ask(createWriters);
  await settled.until('all pods ready', settled.areAllReady);
  return { ...settled, wrongs };
}

describe('a wall clock that is set under a running peer', () => {
  for (const [who, choose] of Object.entries(victims)) {
    it(`of ${who} moves no pod, costs no leader, and keeps nobody from working on`, async () => {
      const { cluster, until, ask, view, uids, areAllReady, wrongs } = await withPrimary(21);
      const { simulation } = cluster;
      for (const offsetMs of [2 * HOUR_MS, 3 * DAY_MS, -2 * HOUR_MS, -40 * DAY_MS, 0]) {
        const what = `${offsetMs / HOUR_MS} h`;
        const before = { pods: uids(), terms: cluster.up().map(termOf) };
        for (const { life } of choose(cluster.up())) life.host.clock.setWallOffset(offsetMs);
        await simulation.run({ untilMs: simulation.nowMs() + 30_000 });
        deepEqual({ pods: uids(), terms: cluster.up().map(termOf) }, before, what);
        ok(areAllReady(), what);

        // Deleted pods still terminate on time and are replaced, including a single writer.
        const doomed = ['web', writerSet].map(
          (app) =>
            view()
              .list('Pod', 'default')
              .find(({ metadata }) => metadata?.labels?.['app'] === app)!.metadata,
        );
        for (const { name } of doomed) {
          await ask({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/${name}` });
        }
        const isReplaced = (): boolean =>
          doomed.every(({ uid }) => !uids().includes(uid)) && areAllReady();
        await until(`replaced after ${what}`, isReplaced);
      }
      deepEqual(wrongs, []);
      equal(cluster.failures.length, 0);
    });
  }
});

const termOf = ({ life }: UpMember): number => life.peer.store.status().term;

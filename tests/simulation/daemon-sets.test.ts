// A DaemonSet in a simulated cluster keeps one pod per machine, whichever peer dies during an update.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { DUTY_PREFIX, parseHolder } from '../../actors/zone/duties/duty.ts';
import { isPodReady } from '../../actors/kinds/pod/pod-status.ts';
import type { Stored } from '../../actors/kinds/kinds.ts';
import { call } from './api-client.ts';
import type { Cluster, Member } from './cluster.ts';
import { raiseStage, type Stage } from './stage.ts';

const SETS = '/apis/apps/v1/namespaces/default/daemonsets';

const DEATHS = 8;

const templateOf = (version: string) => ({
  metadata: { labels: { app: 'agent' }, annotations: { version } },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: 'main', image: 'hello', command: ['serve'] }],
  },
});

const viewOf = ({ cluster }: Stage) => cluster.up()[0]?.life.peer.objects.view;
const pods = (stage: Stage): readonly Stored<'Pod'>[] =>
  viewOf(stage)?.list('Pod', 'default') ?? [];

const isUpdated = (stage: Stage, version: string): boolean =>
  pods(stage).length === 3 &&
  pods(stage).every((pod) => isPodReady(pod) && pod.metadata?.annotations?.['version'] === version);

/** The peer that currently runs the DaemonSet controller. */
function holderOf({ cluster }: Stage): Member | undefined {
  const lock = cluster.up()[0]?.life.peer.store.view.get(`${DUTY_PREFIX}daemon-set`);
  const holder = parseHolder(lock?.value ?? '')?.peer;
  return cluster.up().find(({ name }) => name === holder);
}

/** Machines that ran two of its pods at once. */
function watchMachines(cluster: Cluster): readonly string[] {
  const doubled: string[] = [];
  const live = new Map<string, Set<string>>();
  cluster.onContainer((machine, { id, state }, { name }) => {
    if (!name.startsWith('agent-')) return;
    const here = live.get(machine) ?? new Set();
    live.set(machine, here);
    if (state === 'running') here.add(id);
    else here.delete(id);
    if (here.size > 1) doubled.push(`${machine}: ${[...here].join(' and ')}`);
  });
  return doubled;
}

describe('a DaemonSet of a simulated cluster', function () {
  for (const seed of [1, 2]) {
    it(`has one pod on each machine when whoever updates it dies again and again (${seed})`, async () => {
      let doubled: readonly string[] = [];
      const stage = await raiseStage({ seed }, (cluster) => (doubled = watchMachines(cluster)));
      const { cluster, until, create, isWhole } = stage;
      await create(SETS, {
        apiVersion: 'apps/v1',
        kind: 'DaemonSet',
        metadata: { name: 'agent' },
        spec: { selector: { matchLabels: { app: 'agent' } }, template: templateOf('v0') },
      });
      await until('it runs', () => isUpdated(stage, 'v0'), 20_000);
      const voters = (): number => cluster.up()[0]!.life.peer.store.status().voters.length;
      await until('the zone survives a death', () => voters() === 3, 20_000);
      let deaths = 0;
      for (const version of ['v1', 'v2']) {
        let status = 0;
        const path = `${SETS}/agent`;
        const body = { spec: { template: templateOf(version) } };
        const patch = { method: 'PATCH', path, body } as const;
        void call(cluster, cluster.up()[0]!, patch).then((answer) => (status = answer.status));
        await until('the change is taken', () => status !== 0, 20_000);
        equal(status, 200);
        while (!isUpdated(stage, version)) {
          const seen = (): string =>
            pods(stage)
              .map(({ metadata }) => `${metadata?.uid} ${metadata?.deletionTimestamp}`)
              .join();
          const before = seen();
          const isUpdate = (): boolean => seen() !== before || isUpdated(stage, version);
          await until('it gets on', isUpdate, 60_000);
          const victim = holderOf(stage);
          // A death may cost a pod, whose replacement triggers another death. Without a limit this would never end.
          if (victim === undefined || deaths >= DEATHS) continue;
          deaths++;
          cluster.crash(victim);
          await until('another peer decides', () => holderOf(stage) !== undefined, 20_000);
          cluster.start(victim);
          await until('all are up again', isWhole, 30_000);
        }
      }
      deepEqual(doubled, []);
      deepEqual(cluster.failures, []);
      ok(deaths > 3, `only ${deaths} deaths`);
    });
  }
});

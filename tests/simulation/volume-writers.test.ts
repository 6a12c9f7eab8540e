// A single-node volume is never mounted on two machines, whatever happens to peers, links, power and Nodes.

import { deepEqual, fail } from 'node:assert/strict';
import { isMarkedSingleWriter } from '../../actors/kinds/pod/single-writer.ts';
import { createSeededRandom, pick } from '../../runtime/index.ts';
import { INJECTED } from './adapter-faults.ts';
import { call, type ApiCall } from './api-client.ts';
import type { Member } from './cluster.ts';
import { createSimulatedStorage, SIMULATED_DRIVER } from './simulated-storage.ts';
import type { SimulatedStorage } from './simulated-storage.ts';
import { raiseStage, type Stage } from './stage.ts';

const VOLUME = 'disk';
const accessModes = ['ReadWriteOnce'];
const storage = '1Gi';
const core = '/api/v1/namespaces/default';

const objects: readonly (readonly [path: string, body: object])[] = [
  [
    '/apis/storage.k8s.io/v1/csidrivers',
    { metadata: { name: SIMULATED_DRIVER }, spec: { attachRequired: false } },
  ],
  [
    '/api/v1/persistentvolumes',
    {
      metadata: { name: VOLUME },
      spec: {
        capacity: { storage },
        accessModes,
        csi: { driver: SIMULATED_DRIVER, volumeHandle: VOLUME },
      },
    },
  ],
  [
    `${core}/persistentvolumeclaims`,
    {
      metadata: { name: 'data' },
      spec: {
        accessModes,
        storageClassName: '',
        volumeName: VOLUME,
        resources: { requests: { storage } },
      },
    },
  ],
  [
    '/apis/apps/v1/namespaces/default/deployments',
    {
      metadata: { name: 'db' },
      spec: {
        selector: { matchLabels: { app: 'db' } },
        template: {
          metadata: { labels: { app: 'db' } },
          spec: {
            terminationGracePeriodSeconds: 2,
            containers: [{ name: 'main', image: 'hello', command: ['serve'] }],
            volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
          },
        },
      },
    },
  ],
];

interface VolumeStage extends Stage {
  readonly disks: SimulatedStorage;
  readonly wrongs: readonly string[];
  readonly holder: () => Member;
  /** Through any peer that is up; nobody waits for the answer. */
  readonly ask: (asked: ApiCall) => void;
}

/** Three machines, and a pod that has the volume on one of them. */
async function raise(seed: number): Promise<VolumeStage> {
  const wrongs: string[] = [];
  const disks = createSimulatedStorage((what) => wrongs.push(what));
  const stage = await raiseStage({ seed, storage: disks });
  const { cluster, create, until } = stage;
  for (const [path, body] of objects) await create(path, body);
  await until('it is mounted', () => disks.mountedOn(VOLUME).length === 1, 60_000);
  return {
    ...stage,
    disks,
    wrongs,
    holder: () => cluster.members().find(({ name }) => name === disks.mountedOn(VOLUME)[0])!,
    ask: (asked) => {
      const [peer] = cluster.up();
      if (peer !== undefined) void call(cluster, peer, asked);
    },
  };
}

const forgetNode = ({ name }: Member): ApiCall => ({
  method: 'DELETE',
  path: `/api/v1/nodes/${name}`,
});

describe('a volume for a single machine of a simulated cluster', () => {
  it('stays with a machine that does not answer, though its Node is deleted, and moves once it is unmounted', async () => {
    const { cluster, disks, wrongs, holder, ask, until, pass } = await raise(1);
    const first = holder();
    cluster.freeze(first);
    ask(forgetNode(first));
    await pass(120_000);
    deepEqual(disks.mountedOn(VOLUME), [first.name]);
    cluster.resume(first);
    const hasMoved = (): boolean => ![undefined, first.name].includes(disks.mountedOn(VOLUME)[0]);
    await until('it is mounted elsewhere', hasMoved, 60_000);
    deepEqual(wrongs, []);
  });

  it('has a single writer, even if the pod is older than the claim', async () => {
    const disks = createSimulatedStorage(fail);
    const { cluster, create, until } = await raiseStage({ seed: 1, storage: disks });
    const pods = () => cluster.up()[0]!.life.peer.objects.view.list('Pod');
    await create(...objects.at(-1)!);
    await until('the pod exists', () => pods().length === 1, 60_000);
    for (const [path, body] of objects.slice(0, -1)) await create(path, body);
    await until('it runs', () => pods()[0]?.status?.phase === 'Running', 60_000);
    deepEqual(pods().map(isMarkedSingleWriter), [true]);
  });

  it('goes on once a person says that such a machine is off', async () => {
    const { cluster, disks, wrongs, holder, ask, until, pass } = await raise(2);
    const first = holder();
    cluster.crash(first, 'power');
    ask(forgetNode(first));
    await pass(60_000);
    deepEqual(disks.mountedOn(VOLUME), []);
    const annotations = { 'skein.dev/machine-off': first.name };
    const path = `/api/v1/persistentvolumes/${VOLUME}`;
    ask({ method: 'PATCH', path, body: { metadata: { annotations } } });
    await until('it is mounted', () => disks.mountedOn(VOLUME).length === 1, 60_000);
    deepEqual(wrongs, []);
  });

  for (const [seed, chance] of [
    [3, 0],
    [4, 0.1],
  ] as const) {
    it(`is never on two in the storm of seed ${seed}, with ${chance * 100} % of adapter calls failing`, async () => {
      const { cluster, disks, wrongs, ask, until, pass } = await raise(seed);
      cluster.adapters.setChance(chance);
      const random = createSeededRandom(seed);
      const names = cluster.members().map(({ name }) => name);
      const faults: readonly ((member: Member) => void)[] = [
        (member) => ask(forgetNode(member)),
        (member) => cluster.crash(member),
        (member) => cluster.crash(member, 'power'),
        (member) => cluster.freeze(member),
        ({ name }) => cluster.network.partition([[name], names.filter((one) => one !== name)]),
        () => ask({ method: 'DELETE', path: `${core}/pods?labelSelector=app%3Ddb` }),
      ];
      const heal = (): void => {
        cluster.network.heal();
        for (const member of cluster.members()) {
          cluster.resume(member);
          cluster.start(member);
        }
      };
      for (let round = 0; round < 20; round++) {
        pick(random, faults)!(pick(random, cluster.members())!);
        await pass(random.integer(12_000));
        if (random.integer(2) === 0) heal();
      }
      cluster.adapters.setChance(0);
      heal();
      await until('it is mounted again', () => disks.mountedOn(VOLUME).length === 1, 400_000);
      deepEqual(wrongs, []);
      // A peer whose transport cannot start ends, and is started again.
      const isFailedStart = ({ path, error }: (typeof cluster.failures)[number]): boolean =>
        path === 'startPeer' && error.message.includes(INJECTED);
      deepEqual(
        cluster.failures.filter((one) => !isFailedStart(one)),
        [],
      );
    });
  }
});

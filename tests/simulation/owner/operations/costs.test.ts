// What everyday commands cost, in counts that do not depend on the computer: round trips, and entries of the Raft log.

import assert from 'node:assert/strict';
import { MOUNT_PATH, NAMESPACE } from '../applications.ts';
import { openLaptop } from '../laptop.ts';
import { simulatedBuilder } from './simulated-registry.ts';
import { runOnSite } from './site.ts';

const ROUND_TRIP_MS = 100;
const IMAGE = 'registry.test/db:1';

const PROJECT = {
  name: NAMESPACE,
  'x-skein': { isolate: true },
  services: {
    web: {
      build: '.',
      restart: 'always',
      environment: { DATABASE: 'db' },
      depends_on: ['db', 'cache'],
      deploy: { replicas: 2 },
      healthcheck: { test: ['CMD', 'warm-up', '100'] },
      'x-skein': { host: 'shop.test', port: 80 },
    },
    db: { image: IMAGE, restart: 'always', volumes: [`data:${MOUNT_PATH}`] },
    cache: { image: IMAGE, restart: 'always' },
  },
  volumes: { data: { 'x-skein': { size: '1Gi' } } },
};

const deployment = (version: number): string =>
  JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'many' },
    spec: {
      replicas: 30,
      selector: { matchLabels: { app: 'many' } },
      template: {
        metadata: { labels: { app: 'many', version: `v${version}` } },
        spec: { containers: [{ name: 'main', image: IMAGE }] },
      },
    },
  });

describe('the cost', () => {
  it('of a deployment without a change is at most 15 sequential round trips, and the writes of its lock', () =>
    runOnSite({ aws: 3 }, async ({ skein, write, world, home }) => {
      write('compose.yaml', JSON.stringify(PROJECT));
      await skein('deploy');
      await world.sleep(60);
      const versions = (): Promise<string> =>
        skein(
          'get configmaps,secrets,deployments,services -o jsonpath={.items[*].metadata.resourceVersion}',
        );
      const before = await versions();
      const distant = openLaptop(world, home, {
        builder: simulatedBuilder,
        latencyMs: ROUND_TRIP_MS / 2,
      });
      const startMs = world.clock.monotonicMs();
      assert.match((await distant.run('aws', 'deploy')).output, /no changes[^]*web +2\/2 ready/);
      // A login asks for the addresses of its zone first, which this laptop does not.
      const roundTrips = 1 + Math.floor((world.clock.monotonicMs() - startMs) / ROUND_TRIP_MS);
      assert.ok(roundTrips <= 15, `${roundTrips} round trips`);
      assert.equal(await versions(), before);
    }));

  it('of a rolling update of 30 pods is at most 170 entries', () =>
    runOnSite({ aws: 3 }, async ({ skein, write, world }) => {
      const revision = (): number =>
        Math.max(
          ...world.machines.map(({ member }) => member.life!.peer!.store.status().appliedIndex),
        );
      const rollOut = async (version: number): Promise<number> => {
        write('many.json', deployment(version));
        const before = revision();
        await skein('apply -f many.json');
        await skein('rollout status deployment/many');
        await world.sleep(10);
        return revision() - before;
      };
      await skein(`create namespace ${NAMESPACE}`);
      await rollOut(1);
      // A new zone hands its duties to its peers.
      await world.sleep(120);
      const entries = await rollOut(2);
      assert.ok(entries <= 170, `${entries} entries`);
    }));
});

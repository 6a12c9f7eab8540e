// A Compose service that writes to a volume runs one pod, whoever scales it.

import assert from 'node:assert/strict';
import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import { ONE_OFF } from '../../../cli/compose/translate/one-off.ts';
import { selectorOf } from '../../../cli/compose/translate/names.ts';
import { ENDLESS } from './compose-api.ts';
import { useComposeProject } from './compose-project.ts';
import { isLoneWriter, WRITERS } from '../../../actors/kinds/apps/lone-writer.ts';
import type { Stored } from '../../../actors/kinds/kinds.ts';
import { isKnownDatabase } from '../../../actors/kinds/pod/known-databases.ts';
import {
  defaulted,
  prepareCreate,
  prepareUpdate,
} from '../../../actors/kinds/write-preparation.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { pinOf } from '../../../actors/zone/federation/distribution/pinning.ts';
import { workloadIntentProblems } from '../../../actors/zone/health/symptoms/intent-symptoms.ts';
import type { Observations } from '../../../actors/zone/health/symptoms/symptom.ts';
import { createMemoryStore } from '../../actors/objects/memory-store.ts';
import { translate } from './translation.ts';

const VOLUMES = {
  data: {},
  remote: { driver_opts: { type: 'nfs', o: 'addr=nas', device: ':/a' } },
};
const START_FIRST = { update_config: { order: 'start-first' } };

const appWith = (keys: object): ReturnType<typeof translate> =>
  translate(
    JSON.stringify({
      services: { app: { image: 'app', volumes: ['data:/data'], ...keys } },
      volumes: VOLUMES,
    }),
  );

const deploymentOf = (keys: object = {}): Stored<'Deployment'> =>
  defaulted(
    'Deployment',
    appWith(keys).services[0]!.workload as unknown as Deployment,
  ) as Stored<'Deployment'>;

/** As release 0.5.0 stored it. */
function unmarked(deployment: Stored<'Deployment'>): Stored<'Deployment'> {
  const { [WRITERS]: _mark, ...annotations } = deployment.metadata.annotations ?? {};
  return { ...deployment, metadata: { ...deployment.metadata, annotations } };
}

const scaled = (deployment: Stored<'Deployment'>, replicas: number): Stored<'Deployment'> => ({
  ...deployment,
  spec: { ...deployment.spec!, replicas },
});

const mayUpdate = (old: Stored<'Deployment'>, next: Stored<'Deployment'>): boolean =>
  prepareUpdate('Deployment', old, next).ok;

describe('a lone writer', () => {
  it('is not scaled beyond one pod, whichever release has deployed it', () => {
    for (const writer of [deploymentOf(), unmarked(deploymentOf())]) {
      assert.deepEqual(
        [0, 1, 2].map((replicas) => mayUpdate(writer, scaled(writer, replicas))),
        [true, true, false],
      );
      assert.equal(mayUpdate(scaled(writer, 0), scaled(writer, 2)), false);
      assert.equal(mayUpdate(writer, unmarked(scaled(writer, 2))), false);
    }
  });

  it('shares its volume once the file says so', () => {
    const stopFirst = { replicas: 2, update_config: { order: 'stop-first', parallelism: 0 } };
    for (const deploy of [{ replicas: 2 }, START_FIRST, stopFirst]) {
      const shared = deploymentOf({ deploy });
      assert.equal(mayUpdate(deploymentOf(), shared), true);
      assert.equal(mayUpdate(shared, scaled(shared, 5)), true);
    }
  });

  it('is no service that only reads, and no plain Kubernetes workload', () => {
    assert.equal(isLoneWriter(deploymentOf({ volumes: ['data:/data:ro'] })), false);
    const plain = deploymentOf({ image: 'postgres' });
    plain.spec!.template.metadata!.labels = {};
    assert.equal(isLoneWriter(plain), false);
  });

  it('is no service that has several replicas already, also after a stop', () => {
    const running = scaled(unmarked(deploymentOf()), 2);
    assert.equal(mayUpdate(running, scaled(running, 3)), true);
    const stop = prepareUpdate('Deployment', running, scaled(running, 0));
    assert.ok(stop.ok);
    const stopped = stop.object as Stored<'Deployment'>;
    assert.equal(mayUpdate(stopped, scaled(stopped, 2)), true);
  });

  it('stays in one zone while it writes to an NFS server', () => {
    const store = createMemoryStore();
    const pinned = (deployment: Stored<'Deployment'>): boolean =>
      pinOf(createObjects(store).view, store.view, deployment) !== undefined;
    const volumes = ['remote:/data'];
    const writer = deploymentOf({ volumes });
    assert.deepEqual(
      [writer, scaled(writer, 0), deploymentOf({ volumes, deploy: START_FIRST })].map(pinned),
      [true, false, false],
    );
  });
});

describe('a well-known database', () => {
  it('is known by its image, its command or its data path', () => {
    const known = [
      { image: 'postgres:17' },
      { image: 'registry.test:5000/bitnami/redis@sha256:1' },
      { image: 'mysql', args: ['--skip-name-resolve'] },
      { image: 'own', args: ['sh', '-c', 'prepare && exec mongod --auth'] },
      { image: 'own', volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }] },
    ];
    const others = [
      { image: 'wordpress' },
      { image: 'postgres-exporter' },
      { image: 'postgres', args: ['sh', '-c', 'pg_dump > /dumps/last'] },
    ];
    assert.deepEqual(
      [...known, ...others].filter((one) => isKnownDatabase({ name: 'db', ...one })),
      known,
    );
  });

  it('may not share its volume, whatever the file says', () => {
    for (const keys of [
      { scale: 2 },
      { deploy: { replicas: 2 } },
      { deploy: START_FIRST },
      { deploy: { mode: 'global' } },
    ]) {
      assert.match(
        appWith({ image: 'postgres', ...keys }).errors.join(),
        /two database servers .* data/,
      );
      assert.deepEqual(appWith({ image: 'redis', volumes: [], ...keys }).errors, []);
    }
    const shared = unmarked(deploymentOf({ image: 'postgres', deploy: { replicas: 2 } }));
    assert.equal(prepareCreate('Deployment', shared, { nowMs: 0, uid: 'a' }).ok, false);
    assert.equal(mayUpdate(shared, scaled(shared, 1)), true);
  });

  it('is a fault if it has several replicas already', () => {
    const seen = { view: createObjects(createMemoryStore()).view } as Observations;
    const remedies = (image: string): unknown =>
      workloadIntentProblems('Deployment', scaled(unmarked(deploymentOf({ image })), 2), seen).map(
        ({ rule, remedies: [first] }) => [rule, first!.command],
      );
    assert.deepEqual(remedies('wordpress'), []);
    assert.deepEqual(remedies('postgres'), [
      ['shared-database', 'skein scale deployment/app --replicas 1 -n shop'],
    ]);
  });
});

describe('`compose run` of a database', () => {
  const { api, define, compose, attempt } = useComposeProject();

  async function deployWithPod(labels: object, args: readonly string[]): Promise<void> {
    define({ db: { image: 'db:1', volumes: ['data:/var/lib/postgresql/data'] } });
    await compose('up');
    const metadata = {
      name: 'first',
      namespace: 'shop',
      labels: { ...selectorOf('shop', 'db'), ...labels },
      annotations: { [ENDLESS]: 'true' },
    };
    const object = {
      metadata,
      spec: { containers: [{ name: 'db', image: 'db:1', args: [...args] }] },
    };
    assert.ok(
      (await createObjects(api().store).write([{ type: 'create', kind: 'Pod', object }])).ok,
    );
  }

  it('starts no second server, whatever command names it', async () => {
    await deployWithPod({}, []);
    for (const words of ['db', 'db postgres', 'db -c fsync=off', '--entrypoint postgres db'])
      assert.match((await attempt(`run -d ${words}`)).err, /write to the same volume/, words);
    await compose('run -d db psql');
  });

  it('starts none beside the server of another `run`', async () => {
    await deployWithPod({ [ONE_OFF]: 'true' }, ['postgres']);
    assert.match((await attempt('run -d db postgres')).err, /write to the same volume/);
  });
});

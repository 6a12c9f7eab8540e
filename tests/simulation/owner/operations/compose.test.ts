// The Compose commands in virtual time: builds, rollouts and rollbacks, with Ctrl-C and lost machines.

import assert from 'node:assert/strict';
import { createFaults, simulatedFaults } from '../faults.ts';
import { createOutages } from '../outages.ts';
import { runOnSite } from './site.ts';

const POD_NAMES = 'get pods -o name';

describe('a Compose project on simulated machines', () => {
  it('keeps an update although the machine of an unchanged database is off', () =>
    runOnSite(
      { aws: 3 },
      async ({ skein, skeinFails, write, machines, member, database, world }) => {
        const project = (version: number): string =>
          JSON.stringify({
            name: 'shop',
            services: {
              db: { image: 'registry.test/db:1', restart: 'always', volumes: ['data:/data'] },
              web: {
                image: 'registry.test/db:1',
                restart: 'always',
                labels: { version: `v${version}` },
              },
            },
            volumes: { data: {} },
          });
        write('compose.yaml', project(1));
        await skein('deploy');
        await database.expectWriting();
        machines.cutPower(member(database.machine()));
        await world.sleep(60);
        write('compose.yaml', project(2));
        assert.match(
          await skeinFails('deploy --timeout 90s'),
          /db failed: .* The other services are deployed/,
        );
        assert.match(await skein('get deployment web -o json'), /"v2"/);
      },
    ));

  it('takes back a bad release of a service whose replicas share uploads with a worker', () =>
    runOnSite({ aws: 2 }, async ({ skein, skeinFails, write }) => {
      const app = { build: '.', restart: 'always', volumes: ['uploads:/uploads'] };
      const services = { web: { ...app, deploy: { replicas: 2 } }, worker: app };
      write('compose.yaml', JSON.stringify({ name: 'shop', services, volumes: { uploads: {} } }));
      await skein('deploy');
      const webPods = `${POD_NAMES} -l app=web --field-selector status.phase=Running`;
      const before = (await skein(webPods)).trim().split('\n');
      write('Dockerfile', 'CMD simulate exit=1 after=10\n');
      assert.match(
        await skeinFails('deploy'),
        /Rolled back to the previous version: (web, worker|worker, web)/,
      );
      const after = await skein(webPods);
      assert.ok(before.length === 2 && before.every((pod) => after.includes(pod)), after);
    }));

  it('keeps its host name, and leaves a finished task alone, through a drain', () =>
    runOnSite({ aws: 2 }, async ({ skein, write, database, world }) => {
      const image = 'registry.test/db:1';
      const db = { image, restart: 'always', volumes: ['data:/data'] };
      const seed = { image, command: 'simulate exit=0 after=10', expose: [80] };
      const project = {
        name: 'shop',
        services: { db, seed },
        volumes: { data: { 'x-skein': { size: '1Gi' } } },
      };
      write('compose.yaml', JSON.stringify(project));
      let starts = 0;
      for (const { cluster } of world.machines.slice(0, 1))
        cluster.onContainer((_machine, { state }, { name }) => {
          if (state === 'running' && /^seed-(?!pull)/.test(name)) starts++;
        });
      await skein('deploy');
      await world.sleep(10);
      for (const { member } of world.machines) {
        await skein(`drain ${member.name} --move-volumes`);
        await skein(`uncordon ${member.name}`);
        await database.expectWriting();
        assert.equal(await skein('get pods -l app=db -o jsonpath={.items[*].spec.hostname}'), 'db');
      }
      assert.equal(starts, 1);
    }));

  it('moves as a whole, although a scheduled job that uses a volume runs or is due', () =>
    runOnSite({ aws: 2 }, async ({ skein, write, database, world }) => {
      const image = 'registry.test/db:1';
      const volumes = ['uploads:/uploads'];
      const small = { 'x-skein': { size: '1Gi' } };
      const triggers = { schedule: ['* * * * *'] };
      const project = {
        name: 'shop',
        services: {
          db: { image, restart: 'always', volumes: ['data:/data'] },
          web: { image, restart: 'always', volumes },
        },
        jobs: { report: { image, volumes, triggers, command: 'simulate exit=0 after=40000' } },
        volumes: { data: small, uploads: small },
      };
      write('compose.yaml', JSON.stringify(project));
      await skein('deploy');
      for (const isDue of [false, true]) {
        const machine = database.machine();
        if (isDue) await skein(`cordon ${machine}`);
        await world.sleep(isDue ? 120 : 70 - ((world.clock.wallMs() / 1_000) % 60));
        assert.match(await skein('get pods -l app=report'), isDue ? /Pending/ : /Running/);
        assert.match(await skein(`drain ${machine} --move-volumes`), /^data, uploads: stopping/m);
        await skein(`uncordon ${machine}`);
        await database.expectWriting();
      }
      assert.doesNotMatch(await skein('get jobs'), /Failed/);
    }));

  it('runs its database once, whoever scales it', () =>
    runOnSite({ aws: 1 }, async ({ skein, skeinFails, write, database, world }) => {
      await skein('deploy');
      await database.expectWriting();
      const ofDatabase = '-l skein.dev/compose-service=db -o name';
      const pod = await skein(`get pods ${ofDatabase}`);
      const set = (await skein(`get replicasets ${ofDatabase}`)).trim();
      for (const line of [
        'scale deployment/db --replicas 2',
        'patch deployment db -p {"spec":{"replicas":2}}',
        `scale ${set} --replicas 2`,
      ])
        assert.match(await skeinFails(line), /only writer of data/);

      const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'db' };
      const spec = { scaleTargetRef, minReplicas: 2, maxReplicas: 3 };
      const kind = 'HorizontalPodAutoscaler';
      write(
        'hpa.json',
        JSON.stringify({ apiVersion: 'autoscaling/v2', kind, metadata: { name: 'db' }, spec }),
      );
      assert.match(await skein('apply -f hpa.json'), /db will not be scaled/);
      await world.sleep(60);
      assert.match(await skein('get deployment db'), /^db +1\/1/m);
      assert.match(await skein('describe hpa db'), /FailedLoneWriter/);
      assert.equal(await skein(`get pods ${ofDatabase}`), pod);

      // The ReplicaSet now creates a pod for the one that has left it, unless it counts that one.
      await skein(`label ${pod.trim()} pod-template-hash-`);
      await world.sleep(30);
      assert.equal(await skein(`get pods ${ofDatabase}`), pod);
      await skein(`delete ${pod.trim()}`);
      await database.expectWriting();
    }));

  it('is deployed, changed, rolled back, stopped and removed, and its database keeps every write', () =>
    runOnSite({ aws: 2 }, async ({ skein, skeinFails, write, database }) => {
      assert.match(await skein('compose config'), /registry.test\/db:1/);
      assert.match(await skein('compose up -d'), /built web \(1 layer, 1 sent\)/);
      await database.expectWriting();
      assert.match(await skein('deploy'), /0 sent\)\nno changes/);
      const webImage = (): Promise<string> =>
        skein('get deployment web -o jsonpath={.spec.template.spec.containers[0].image}');
      const first = await webImage();

      write('Dockerfile', 'CMD simulate polite memory=20\n');
      assert.match(await skein('deploy'), /update +web: image/);
      const second = await webImage();
      write('Dockerfile', 'CMD simulate exit=1 after=10\n');
      assert.match(await skeinFails('deploy'), /Rolled back to the previous version: web/);
      assert.equal(await webImage(), second);
      assert.match(await skein('compose history'), /^2 .*update web/m);
      await skein('compose rollback');
      assert.equal(await webImage(), first);

      assert.match(await skein('compose pull db'), /db .*(unchanged|up to date)/);
      const before = await skein(POD_NAMES);
      await skein('compose restart db');
      assert.notEqual(await skein(POD_NAMES), before);
      await skein('compose stop db');
      assert.equal(database.machine(), undefined);
      await skein('compose start db');
      await database.expectWriting();
      assert.match(await skein('compose ps'), /^db +running/m);
      await skein('compose exec -T db simulate exit=0');
      await skeinFails('compose exec -T db simulate exit=3');

      assert.match(await skein('compose down'), /kept +volume data/);
      write('Dockerfile', 'CMD simulate polite\n');
      await skein('deploy');
      await database.expectWriting();
      await skein('compose down -v');
      assert.match(await skein('volumes trash'), /shop +data /);
      await skein('volumes undelete data');
      await skein('deploy');
      await database.expectWriting();
    }));

  it('gets the variables of its file back, however they were changed in the cluster', () =>
    runOnSite({ aws: 1 }, async ({ skein, write, world }) => {
      const service = { image: 'registry.test/db:1', restart: 'always' };
      const services = { web: { ...service, environment: { GREETING: 'hello' } }, bare: service };
      write('compose.yaml', JSON.stringify({ name: 'shop', services }));
      await skein('deploy');
      const sourcesOf = (name: string): Promise<string> =>
        skein(
          `get pods -l app=${name} -o jsonpath={.items[*].spec.containers[0].envFrom[*].secretRef.name}`,
        );
      const original = await sourcesOf('web');
      const redeploy = async (plan: RegExp): Promise<void> => {
        await world.sleep(60);
        const before = await skein(POD_NAMES);
        assert.match(await skein('deploy'), plan);
        await world.sleep(60);
        assert.notEqual(await skein(POD_NAMES), before);
        assert.deepEqual([await sourcesOf('web'), await sourcesOf('bare')], [original, '']);
        assert.equal(
          await skein(`get secret ${original} -o jsonpath={.data.GREETING}`),
          btoa('hello'),
        );
        assert.match(await skein('deploy'), /no changes/);
      };

      await world.sleep(10);
      await skein(`patch secret ${original} -p {"stringData":{"GREETING":"broken"}}`);
      await skein('rollout restart deploy/web');
      await redeploy(/update +web/);

      // As the dashboard changes them.
      for (const name of ['web', 'bare']) {
        await skein(`create secret generic ${name}-env-0123456789 --from-literal GREETING=broken`);
        const containers = [{ name, envFrom: [{ secretRef: { name: `${name}-env-0123456789` } }] }];
        await skein(
          `patch deployment ${name} -p ${JSON.stringify({ spec: { template: { spec: { containers } } } })}`,
        );
      }
      await redeploy(/update +web[^]*restart +bare|restart +bare[^]*update +web/);
      assert.match(await skein('get changes'), /deployment\/web +variable GREETING/);

      // Only a variable of the file is taken back.
      const env = ['GREETING', 'TRACE'].map((name) => ({ name, value: 'on' }));
      const overriding = { spec: { template: { spec: { containers: [{ name: 'web', env }] } } } };
      await skein(`patch deploy web -p ${JSON.stringify(overriding)}`);
      await redeploy(/restart +web/);
      const names = 'get deploy web -o jsonpath={.spec.template.spec.containers[0].env[*].name}';
      assert.equal(await skein(names), 'TRACE');

      const containers = [{ name: 'web', workingDir: '/tmp' }];
      await skein(
        `patch deploy web -p ${JSON.stringify({ spec: { template: { spec: { containers } } } })}`,
      );
      assert.deepEqual((await skein('deploy')).match(/\w+ keeps settings .*/g), [
        'web keeps settings that were added in the cluster, and that the file does not have: workingDir, variable TRACE. To remove them: skein edit -n shop deployment/web',
      ]);
    }));

  it('is completed by a second deployment after Ctrl-C, while a machine is down', () =>
    runOnSite({ aws: 3 }, async ({ skein, skeinFails, machines, member, database, world }) => {
      assert.match(await skeinFails('deploy', { interruptAfterMs: 150 }), /Interrupted/);
      machines.cutPower(member('aws-p01'));
      await world.sleep(30);
      await skein('deploy');
      await database.expectWriting();
      assert.doesNotMatch(await skein(POD_NAMES), /-(pull|copy)-/);
    }));

  it('stays deployed when a former home zone returns with an earlier deletion', () =>
    runOnSite({ aws: 1, office: 1, paris: 1 }, async ({ skein, database, world }) => {
      await skein('deploy');
      await skein('protect shop --survive zone');
      const faults = createFaults(
        world,
        world.machines,
        simulatedFaults(createOutages(world), world.machines),
      );
      faults.begin('isolate', ['aws', '600']);
      await world.sleep(15);
      assert.match(await skein('delete deployment web'), /only zone aws has this write/);
      await world.sleep(90);
      await skein('deploy', { zone: 'office' });
      faults.endAll();
      await world.sleep(60);
      assert.match(await skein('zones late'), /a user has written the object there since/);
      await skein('get deployment web', { zone: 'office' });
      await database.expectWriting();
    }));

  it('does not call a claim undeleted that has the data of another', () =>
    runOnSite({ aws: 1 }, async ({ skein, skeinFails, database }) => {
      await skein('deploy');
      await database.expectWriting();
      await skein('compose down -v');
      await skein('volumes undelete data --as old');
      for (const words of ['data --as old', 'old'])
        assert.match(await skeinFails(`volumes undelete ${words}`), /Claim shop\/old exists/);
      await skein('delete pvc old');
      await skein('volumes undelete old');
      assert.match(await skein('volumes undelete old'), /It was undeleted from copy/);
    }));

  it('is not called well by `why` while its pods wait for a machine', () =>
    runOnSite({ aws: 1 }, async ({ skein, write, database, world }) => {
      await skein('deploy');
      await skein('cordon aws-p01');
      await skein('delete pods --all');
      for (const scope of ['', ' -n shop']) {
        const output = await skein(`why${scope}`);
        assert.match(output, /Not everything is ready[^]*Deployment shop\/web/);
        assert.doesNotMatch(output, /No problem/);
      }
      await skein('uncordon aws-p01');
      await database.expectWriting();
      await world.sleep(5);
      assert.match(await skein('why -n shop'), /No problem found in namespace shop/);
      await skein('scale deployment/web --replicas 2 -n shop');
      await world.sleep(30);
      assert.match(
        await skein('why -n shop'),
        /latest changes:\n .* changed Deployment shop\/web: replicas 1 → 2/,
      );
      const metadata = { name: 'all', namespace: 'shop' };
      const spec = { maxUnavailable: 0, selector: {} };
      const budget = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata, spec };
      write('budget.json', JSON.stringify(budget));
      await skein('apply -f budget.json');
      await world.sleep(150);
      assert.match(await skein('why -n shop'), /^risk: [^]*latest changes:\n .* replicas 1 → 2/m);
    }));

  it('grows a volume that has come back from the trash in a spread namespace', () =>
    runOnSite({ aws: 1, office: 1 }, async ({ skein, write, database }) => {
      await skein('deploy');
      await skein('spread shop');
      await skein('compose down -v');
      await skein('volumes undelete data');
      write('compose.override.yaml', 'volumes: { data: { x-skein: { size: 2Gi } } }');
      assert.match(await skein('deploy'), /update +volume data, 2Gi/);
      await database.expectWriting();
    }));

  it('fails at its timeout in virtual time, if a service never becomes ready', () =>
    runOnSite({ aws: 1 }, async ({ skein, skeinFails, world }) => {
      await skein('cordon aws-p01');
      const startMs = world.clock.monotonicMs();
      assert.match(await skeinFails('deploy --timeout 5s'), /after 5 s \(--timeout\)/);
      assert.ok(world.clock.monotonicMs() - startMs < 10_000);
    }));
});

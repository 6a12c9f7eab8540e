// Only cluster administrators get at a machine, and an upgrade keeps what was in use.

import assert from 'node:assert/strict';
import { lowerLevel } from './lower-level.ts';
import { laptopOf, remediesIn } from './people.ts';
import { runOnSite } from './site.ts';

const containers = [{ name: 'main', image: 'registry.test/db:1' }];
const SPEC = { hostPID: true, containers };
const labels = { app: 'agent' };
const template = { metadata: { labels }, spec: SPEC };
const selected = { selector: { matchLabels: labels }, template };
const job = { template: { spec: { ...SPEC, restartPolicy: 'Never' } } };

const manifest = (apiVersion: string, kind: string, spec: object): string =>
  JSON.stringify({ apiVersion, kind, metadata: { name: 'agent' }, spec });

const WORKLOADS = [
  manifest('v1', 'Pod', SPEC),
  manifest('v1', 'ReplicationController', { selector: labels, template }),
  ...['Deployment', 'DaemonSet', 'ReplicaSet', 'StatefulSet'].map((kind) =>
    manifest('apps/v1', kind, selected),
  ),
  manifest('batch/v1', 'Job', job),
  manifest('batch/v1', 'CronJob', { schedule: '@daily', jobTemplate: { spec: job } }),
];
const AGENT = manifest('apps/v1', 'Deployment', selected);

describe('access to the machines', () => {
  it('is refused in every kind, until an administrator runs the command in the refusal', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { skein, skeinFails, write } = site;
      await skein('create namespace shop');
      const ben = laptopOf(site, 'user:ben', 'edit:shop');
      for (const workload of WORKLOADS) {
        write('agent.json', workload);
        assert.match(
          (await ben.run('aws', 'apply -f agent.json')).output,
          /violates PodSecurity/,
          workload,
        );
      }
      write('agent.json', AGENT);
      const [allow] = remediesIn(await skeinFails('apply -f agent.json'));
      await skein('create rolebinding all --clusterrole cluster-admin --user user:ben');
      assert.match((await ben.run('aws', allow!)).output, /only a cluster administrator/);
      assert.match(await skein(allow!), /user:ben cannot write in namespace shop/);
      await skein('apply -f agent.json');
      await skein('rollout status deployment/agent');

      await skein(allow!.replace('=privileged', '=baseline'));
      const creation = 'create configmap script --from-literal run=id';
      assert.match((await ben.run('aws', creation)).output, /still controls its machine/);
      await skein('delete deployment agent');
      await site.world.sleep(45);
      assert.ok(await ben.skein('aws', creation));
    }));

  it('goes to no workload that an editor has left in the namespace', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { skein, skeinFails, write } = site;
      const label = 'label namespace shop --overwrite pod-security.kubernetes.io/enforce';
      await skein('create namespace shop');
      await skein(`${label}=baseline`);
      await skein('user invite ben --role edit -n shop');
      const ben = laptopOf(site, 'user:ben', 'edit:shop');
      for (const workload of WORKLOADS) {
        write('agent.json', workload);
        assert.equal((await ben.run('aws', 'apply -f agent.json')).isDone, false, workload);
      }
      // An earlier release has accepted this from anybody.
      write('agent.json', AGENT);
      await skein('apply -f agent.json');
      await skein('create rolebinding robot --clusterrole edit --serviceaccount shop:robot');
      await skein('create serviceaccount robot');
      write('robot.json', manifest('v1', 'Pod', { serviceAccountName: 'robot', containers }));
      assert.ok(await ben.skein('aws', 'apply -f robot.json'));
      const removal = 'delete -n shop deployment/agent pod/agent';
      assert.ok((await skeinFails(`${label}=privileged`)).includes(`skein ${removal}\n`));
      await skein(removal);
      await site.world.sleep(5);
      await skein(remediesIn(await skein(`${label}=privileged`))[0]!);

      const trusted = (): Promise<string> => skein('get namespace shop -o json');
      assert.match(await trusted(), /user:ben/);
      await skein('user remove ben');
      assert.doesNotMatch(await trusted(), /user:ben/);
    }));

  it("is one command for a half-installed chart beside the administrator's operator", () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { skein, skeinFails, write } = site;
      const raise = (namespace: string): string =>
        `label namespace ${namespace} pod-security.kubernetes.io/enforce=privileged`;
      write('robot.json', manifest('v1', 'Pod', { serviceAccountName: 'robot', containers }));
      for (const namespace of ['operator', 'first', 'second']) {
        await skein(`create namespace ${namespace}`);
        await skein(`create serviceaccount robot -n ${namespace}`);
        await skein(
          `create rolebinding robot --clusterrole edit --serviceaccount ${namespace}:robot -n ${namespace}`,
        );
        await skein(`apply -f robot.json -n ${namespace}`);
      }
      await skein(
        'create clusterrolebinding operator --clusterrole edit --serviceaccount operator:robot',
      );
      await skein(
        'create clusterrolebinding reviewer --clusterrole system:auth-delegator --serviceaccount other:metrics',
      );
      // As Longhorn's account for support bundles, it may write anywhere, and has no pod.
      await skein('create clusterrolebinding idle --clusterrole edit --serviceaccount first:idle');
      assert.doesNotMatch(await skein(raise('first')), /other:metrics/);
      await skein('delete clusterrolebinding idle');

      await skein('user invite ben --role edit -n operator');
      assert.match(await skeinFails(raise('second')), /operator:robot may have written/);
    }));

  it('needs consent for each writer of a privileged namespace, however the role was granted', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { skein, skeinFails, write } = site;
      await skein('create namespace shop');
      await skein('label namespace shop pod-security.kubernetes.io/enforce=privileged');
      await skein('create rolebinding carl --clusterrole edit --user carl');
      await skein('create clusterrolebinding ci --clusterrole edit --serviceaccount shop:ci');
      assert.match(
        await skeinFails('user invite dana --role edit -n shop'),
        /trusted-writers=user:dana/,
      );
      const writers = [
        laptopOf(site, 'user:anna', 'edit'),
        laptopOf(site, 'user:ben', 'admin:shop'),
        laptopOf(site, 'carl'),
        laptopOf(site, 'system:serviceaccount:shop:ci'),
      ];
      for (const [index, writer] of writers.entries()) {
        const line = `create configmap script-${index} --from-literal run=id`;
        const { isDone, output } = await writer.run('aws', line);
        assert.equal(isDone, false, output);
        assert.ok(await writer.skein('aws', 'get configmaps'));
        await skein(remediesIn(output)[0]!);
        assert.ok(await writer.skein('aws', line));
      }

      await skein('create namespace tools');
      const editor = laptopOf(site, 'user:eve', 'edit:tools');
      assert.ok(await editor.skein('aws', 'create serviceaccount robot -n tools'));
      await skein(
        'create clusterrolebinding robot --clusterrole cluster-admin --serviceaccount tools:robot',
      );
      assert.match(
        (await editor.run('aws', 'create token robot -n tools')).output,
        /is a cluster administrator/,
      );

      await skein('create clusterrole volumes --verb create --resource persistentvolumes');
      await skein('create clusterrolebinding volumes --clusterrole volumes --user carl');
      const volume = {
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        hostPath: { path: '/' },
      };
      write('volume.json', manifest('v1', 'PersistentVolume', volume));
      assert.match(
        (await writers[2]!.run('aws', 'create -f volume.json')).output,
        /only a cluster administrator/,
      );
    }));

  it('is offered to an administrator who deploys at a terminal', () =>
    runOnSite({ aws: 1 }, async ({ skein, skeinFails, write }) => {
      const agent = { image: 'registry.test/db:1', restart: 'always', pid: 'host' };
      write('compose.yaml', JSON.stringify({ name: 'shop', services: { agent } }));
      assert.match(
        await skeinFails('deploy'),
        /agent needs host namespaces .* skein label namespace shop/,
      );
      await skeinFails('deploy', { typed: ['no\n'] });
      assert.match(await skein('deploy', { typed: ['yes\n'] }), /agent +1\/1 ready/);
    }));

  it('stays as it was through an upgrade, as faults until an administrator decides', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails, write, database } = site;
      await lowerLevel(site, 5);
      await skein('deploy');
      await skein('create namespace idle');
      write('agent.json', AGENT);
      await skein('create rolebinding carl --clusterrole edit --user carl');
      const carl = laptopOf(site, 'carl');
      assert.ok(await carl.skein('aws', 'apply -f agent.json'));
      await skein('upgrade finish');
      assert.ok(await carl.skein('aws', 'rollout restart deployment/agent'));
      await skein('rollout status deployment/agent');
      await skeinFails('apply -f agent.json -n idle');
      await database.expectWriting();

      const report = await skeinFails('doctor');
      assert.match(report, /carl may write in namespace shop/);
      assert.match(report, /pods of the namespaces shop may read/);
      for (const line of remediesIn(report).filter((one) => /=(deny)?$/.test(one)))
        await skein(line);
      assert.equal(await carl.skein('aws', 'rollout restart deployment/agent'), false);
      assert.doesNotMatch(await skein('doctor'), /confirmed/);
    }));
});

// The commands that create small objects or change a zone's settings, each read back from simulated peers.

import assert from 'node:assert/strict';
import { runOnSite } from './site.ts';

/** The words after `create`, the object, a field of it, and that field's value. */
const CREATIONS = [
  ['deployment web --image registry.test/db:1', 'deployment web', '.spec.replicas', '1'],
  [
    'job once --image registry.test/db:1 -- date',
    'job once',
    '.spec.template.spec.containers[0].command[0]',
    'date',
  ],
  [
    'cronjob daily --image registry.test/db:1 --schedule @daily',
    'cronjob daily',
    '.spec.schedule',
    '@daily',
  ],
  ['configmap notes --from-literal a=b', 'configmap notes', '.data.a', 'b'],
  ['secret generic keys --from-literal a=b', 'secret keys', '.data.a', 'Yg=='],
  ['service clusterip web --tcp 80:8080', 'service web', '.spec.ports[0].targetPort', '8080'],
  ['ingress web --rule example.org/*=web:80', 'ingress web', '.spec.rules[0].host', 'example.org'],
  ['quota small --hard pods=20', 'resourcequota small', '.spec.hard.pods', '20'],
  [
    'poddisruptionbudget web --selector app=web --min-available 1',
    'pdb web',
    '.spec.minAvailable',
    '1',
  ],
  ['priorityclass urgent --value 1000', 'priorityclass urgent', '.value', '1000'],
  ['serviceaccount robot', 'serviceaccount robot', '.metadata.name', 'robot'],
  ['role reader --verb get --resource pods', 'role reader', '.rules[0].resources[0]', 'pods'],
  [
    'clusterrole watcher --verb watch --resource nodes',
    'clusterrole watcher',
    '.rules[0].verbs[0]',
    'watch',
  ],
  ['rolebinding anna --role reader --user anna', 'rolebinding anna', '.subjects[0].name', 'anna'],
  [
    'clusterrolebinding ben --clusterrole watcher --user ben',
    'clusterrolebinding ben',
    '.roleRef.name',
    'watcher',
  ],
] as const;

describe('small commands against simulated peers', () => {
  it('create the objects that their flags describe', () =>
    runOnSite({ aws: 1 }, async ({ skein }) => {
      await skein('create namespace shop');
      for (const [words, object, field, value] of CREATIONS) {
        await skein(`create ${words}`);
        assert.equal((await skein(`get ${object} -o jsonpath={${field}}`)).trim(), value);
      }
    }));

  it('run a pod, expose it, and describe the API and this program', () =>
    runOnSite({ aws: 1 }, async ({ skein }) => {
      await skein('create namespace shop');
      await skein('run box --image registry.test/db:1');
      await skein('wait pod/box --for condition=Ready');
      await skein('expose pod box --port 80');
      assert.match(await skein('get service box -o jsonpath={.spec.selector.run}'), /box/);
      assert.match(await skein('create token default'), /signed/);
      assert.match(await skein('explain pod.spec.nodeName'), /nodeName.*string/);
      assert.match(await skein('version'), /\d+\.\d+\.\d+/);
      assert.match(await skein('completion bash'), /complete .*skein/);
    }));

  it('let the last zone go on alone when the other voting zones are lost', () =>
    runOnSite(
      { aws: 1, office: 1, paris: 1 },
      async ({ skein, skeinFails, machines, member, world }) => {
        for (const name of ['office-p01', 'paris-p01']) machines.cutPower(member(name));
        await world.sleep(30);
        await skeinFails('zones remove paris');
        await skein('zones recover --yes');
        await skein('zones remove paris');
        assert.doesNotMatch(await skein('zones'), /^paris /m);
      },
    ));

  it('change the settings of a zone, and show them again', () =>
    runOnSite({ aws: 1, paris: 1 }, async ({ skein, notifications }) => {
      await skein('ingress set use-forwarded-headers=true proxy-real-ip-cidr=192.0.2.0/24');
      assert.match(await skein('ingress'), /use-forwarded-headers.*true/);
      await skein('zones grow --machines 10 --price 0.02 --cpu 2 --memory 3Gi');
      assert.match(await skein('zones grow'), /0 of up to 10 ephemeral machines/);
      await skein('alerts allow chat.corp.example:443');
      assert.match(await skein('alerts allow'), /chat.corp.example:443/);
      await skein('alerts to https://ntfy.example.org/office');
      const before = notifications.length;
      await skein('alerts test ntfy');
      assert.match(notifications.slice(before).join(), /ntfy.example.org\/office/);
    }));

  it('list the writes that a cut-off home zone could not replay', () =>
    runOnSite({ aws: 1, office: 1, paris: 1 }, async ({ skein, world }) => {
      await skein('spread shop');
      await skein('create configmap notes --from-literal by=nobody');
      await world.sleep(5);
      for (const zone of ['office', 'paris']) world.zones.cut('aws', zone);
      await world.sleep(45);
      await skein('patch configmap notes -p {"data":{"by":"aws"}}');
      await skein('patch configmap notes -p {"data":{"by":"office"}}', { zone: 'office' });
      world.zones.heal();
      await world.sleep(30);
      assert.match(await skein('zones late'), /notes.*has changed it since/);
    }));
});

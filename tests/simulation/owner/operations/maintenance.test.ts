// The record that drains, reboots and removes machines, through the real commands in virtual time.

import assert from 'node:assert/strict';
import {
  isMaintenanceOver,
  type MaintenanceObject,
  type MaintenanceStatus,
} from '../../../../actors/index.ts';
import { call } from '../../api-client.ts';
import { runOnSite, type Site } from './site.ts';

const MARKS = /unschedulable|reboot-pending/;

const BUDGET = `apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: db, namespace: shop }
spec: { maxUnavailable: 0, selector: { matchLabels: { skein.dev/compose-service: db } } }
`;

async function deployed(site: Site): Promise<string> {
  await site.skein('deploy');
  await site.database.expectWriting();
  return site.member(site.database.machine()).name;
}

const bootsOf = ({ world, machines }: Site): readonly number[] =>
  world.machines.map(({ member }) => machines.of(member).boots);

/** May drain nodes, and evict only the pods of the namespace `shop`. */
const DRAINER = `apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: drainer }
rules:
  - { apiGroups: [''], resources: [nodes], verbs: [patch] }
  - { apiGroups: [''], resources: [pods], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: evictor, namespace: shop }
rules: [{ apiGroups: [''], resources: [pods/eviction], verbs: [create] }]
`;

/** Drains the node as the user `ops`, and resolves with the final status. */
async function drainAsOps({ world }: Site, node: string): Promise<MaintenanceStatus> {
  const { cluster } = world.machines[0]!;
  const user = { name: 'ops', groups: ['system:authenticated'] };
  const path = '/apis/skein.dev/v1/maintenances';
  const body = { spec: { type: 'drain', machines: [node], timeoutSeconds: 120 } };
  let answer = await call(cluster, cluster.up()[0]!, { method: 'POST', path, body, user });
  assert.ok(answer.status < 300, JSON.stringify(answer.body));
  const own = `${path}/${(answer.body as MaintenanceObject).metadata.name}`;
  while (!isMaintenanceOver((answer.body as MaintenanceObject).status)) {
    await world.sleep(1);
    answer = await call(cluster, cluster.up()[0]!, { method: 'GET', path: own, user });
  }
  return (answer.body as MaintenanceObject).status;
}

describe('a maintenance', () => {
  it('drains for a user with rights in one namespace, and touches no pod of another', () =>
    runOnSite({ aws: 2 }, async (site) => {
      const { skein, write, world } = site;
      const [first = '', second = ''] = world.machines.map(({ member }) => member.name);
      const start = async (namespace: string): Promise<void> => {
        await skein(`create deployment web --image registry.test/db:1 -n ${namespace}`);
        await skein(`rollout status deployment/web -n ${namespace}`);
      };
      await skein('create namespace shop');
      write('drainer.yaml', DRAINER);
      await skein('apply -f drainer.yaml');
      await skein('create clusterrolebinding ops --clusterrole drainer --user ops');
      await skein('create rolebinding ops --role evictor --user ops -n shop');
      await skein(`cordon ${second}`);
      await start('shop');
      await skein(`uncordon ${second}`);
      assert.equal((await drainAsOps(site, first)).phase, 'done');

      await skein('create namespace blog');
      await start('blog');
      await skein(`uncordon ${first}`);
      const before = await skein('get pods -n blog -o json');
      const refused = await drainAsOps(site, second);
      assert.equal(refused.phase, 'failed');
      assert.match(JSON.stringify(refused), /forbidden|cannot create/);
      assert.equal(await skein('get pods -n blog -o json'), before);
    }));

  it('names the claims that have their data on a machine only, which leaves only with consent', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails } = site;
      const node = await deployed(site);
      assert.match(
        await skeinFails(`leave --peer ${node}`),
        /data on \S+ only.*:\n {2}shop\/data, used by db.*\nAdd --move-volumes/,
      );
      assert.match(
        await skein(`drain ${node} --pod-selector=none=here`),
        /These claims .* uncordoned:\n {2}shop\/data, used by db.*\nTo take .* --move-volumes[^]*drained/,
      );
      assert.match(await skein(`leave --peer ${node} --leave-data`), new RegExp(`${node} left`));
    }));

  it('refuses a drain that would lose a pod before it cordons anything', () =>
    runOnSite({ aws: 2 }, async ({ skein, skeinFails, world }) => {
      const node = world.machines[1]!.member.name;
      await skein('create namespace shop');
      await skein(
        `run bare --image registry.test/db:1 --overrides {"spec":{"nodeName":"${node}"}}`,
      );
      assert.match(await skeinFails(`drain ${node}`), /shop\/bare has no controller/);
      assert.doesNotMatch(await skein('get nodes -o json'), MARKS);
      assert.match(await skein(`drain ${node} --force`), /pod\/bare evicted\n.*drained/);
      assert.match(await skein(`drain ${node}`), /already cordoned/);
      await skein(`uncordon ${node}`);
      assert.doesNotMatch(await skein('get nodes -o json'), MARKS);
    }));

  it('is shown with its user, times out at a budget, and leaves the database running', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails, world, database } = site;
      const node = await deployed(site);
      site.write('budget.yaml', BUDGET);
      await skein('apply -f budget.yaml');
      const before = bootsOf(site);
      const reboot = skeinFails(`machines reboot ${node} --yes --timeout 40s`);
      await world.sleep(15);
      assert.match(await skein('status'), new RegExp(`reboot of ${node} .*\\S`));
      assert.match(await reboot, /Timed out: pod shop\/db-.*disruption budget/);
      await world.sleep(120);
      assert.deepEqual(bootsOf(site), before);
      assert.doesNotMatch(await skein('get nodes -o json'), MARKS);
      assert.doesNotMatch(await skein('status'), /reboot of/);
      await database.expectWriting();
    }));

  it('reports a reboot that the machine refuses, which then never happens', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails, world, machines } = site;
      const node = await deployed(site);
      const machine = machines.of(site.member(node));
      machine.refusesReboots = true;
      assert.match(await skeinFails(`machines reboot ${node} --yes`), /did not reboot/);
      machine.refusesReboots = false;
      const before = bootsOf(site);
      await world.sleep(300);
      assert.deepEqual(bootsOf(site), before);
      assert.doesNotMatch(await skein('get nodes -o json'), MARKS);
      await site.database.expectWriting();
    }));

  it('waits with a reboot while apt inhibits the shutdown, and only as long as the command', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails, world, machines } = site;
      const node = await deployed(site);
      const machine = machines.of(site.member(node));
      const before = bootsOf(site);
      machine.inhibitor = 'APT';
      assert.match(
        await skeinFails(`machines reboot ${node} --yes --timeout 40s`),
        /inhibited by APT/,
      );
      machine.inhibitor = undefined;
      await world.sleep(30);
      assert.deepEqual(bootsOf(site), before);
      machine.inhibitor = 'APT';
      // Longer than one request lasts.
      world.spawn(world.sleep(330).then(() => void (machine.inhibitor = undefined)));
      assert.match(await skein(`machines reboot ${node} --yes`), /inhibited by APT/);
      assert.notDeepEqual(bootsOf(site), before);
      await site.database.expectWriting();
    }));

  it('keeps the cordon that a user had set before a reboot', () =>
    runOnSite({ aws: 2 }, async ({ skein, world }) => {
      const node = world.machines[1]!.member.name;
      await skein(`cordon ${node}`);
      await skein(`machines reboot ${node} --yes`);
      assert.match(await skein(`get node ${node}`), /SchedulingDisabled/);
    }));

  it('lets no peer leave in place of the one that a request names', () =>
    runOnSite({ aws: 2 }, async ({ skein, skeinFails, write }) => {
      write(
        'leave.json',
        JSON.stringify({
          apiVersion: 'skein.dev/v1',
          kind: 'Leave',
          metadata: { name: 'self' },
          spec: { peer: 'aws-p02' },
        }),
      );
      assert.match(await skeinFails('create -f leave.json'), /this is aws-p01, and not "aws-p02"/);
      assert.doesNotMatch(await skein('get nodes -o json'), MARKS);
    }));

  it('warns of each pod whose replacement has no machine', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const node = await deployed(site);
      assert.match(
        await site.skein(`drain ${node}`),
        /Warning: \S+ no other machine can run pod shop\/web-/,
      );
    }));

  it('names the old data of a volume that a cancelled removal has moved', () =>
    runOnSite({ aws: 2 }, async (site) => {
      const node = await deployed(site);
      const pod = { spec: { nodeName: node, terminationGracePeriodSeconds: 600 } };
      await site.skein(
        `run slow --image registry.test/db:1 --overrides ${JSON.stringify(pod)} --command -- simulate stubborn`,
      );
      const output = await site.skeinFails(`machines remove ${node} --yes --force`, {
        interruptAfterMs: 40_000,
      });
      assert.match(output, /The old data stays until you run: skein delete pvc data-old-/);
    }));

  it('lets two reboots take turns', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, world } = site;
      await deployed(site);
      const [, second, third] = world.machines.map(({ member }) => member.name);
      const first = skein(`machines reboot ${second} --yes`);
      await world.sleep(2);
      const waited = await skein(`machines reboot ${third} --yes`);
      assert.match(waited, new RegExp(`Waiting, because the reboot of ${second} by .* goes first`));
      assert.match(await first, /rebooted/);
      assert.deepEqual(bootsOf(site), [1, 2, 2]);
      await site.database.expectWriting();
    }));
});

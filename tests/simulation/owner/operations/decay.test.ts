// What decays after the first day: registry logins, tags, and kernels. Through the real commands in virtual time.

import assert from 'node:assert/strict';
import { runOnSite, type Site } from './site.ts';

const IMAGE = 'registry.test/private:1';
const PROGRAM = { Cmd: ['simulate', 'polite'] };

async function apply({ skein, write }: Site, object: object): Promise<void> {
  write('object.json', JSON.stringify(object));
  await skein('apply -f object.json');
}

const login = (namespace: string, password: string): object => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace, name: 'login' },
  type: 'kubernetes.io/dockerconfigjson',
  stringData: {
    '.dockerconfigjson': JSON.stringify({
      auths: { 'registry.test': { username: 'me', password } },
    }),
  },
});

/** Its old pod stops before the new one starts. */
const app = (namespace: string, imagePullPolicy: string, nodeName?: string): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace, name: 'app' },
  spec: {
    strategy: { type: 'Recreate' },
    selector: { matchLabels: { app: 'app' } },
    template: {
      metadata: { labels: { app: 'app' } },
      spec: {
        nodeName,
        imagePullSecrets: [{ name: 'login' }],
        containers: [{ name: 'app', image: IMAGE, imagePullPolicy }],
      },
    },
  },
});

/** Resolves with the machine of the ready pod. */
async function runningOn({ skein, world }: Site): Promise<string> {
  await skein('rollout status deployment/app -n shop');
  await world.sleep(20);
  return (await skein('get pods -n shop -o jsonpath={.items[0].spec.nodeName}')).trim();
}

async function start(site: Site, policy: string): Promise<string> {
  site.registry.publish(IMAGE, PROGRAM);
  site.registry.protect(IMAGE, 'first');
  await site.skein('create namespace shop');
  await apply(site, login('shop', 'first'));
  await apply(site, app('shop', policy));
  return runningOn(site);
}

describe('decay', () => {
  it('of a login is reported, and only its own namespace gets the image from a peer', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails, registry, world } = site;
      const first = await start(site, 'IfNotPresent');
      // No pod pulls with the renewed login.
      registry.protect(IMAGE, 'second');
      await apply(site, login('shop', 'second'));
      await world.sleep(20);
      const asked = registry.resolutions();
      await world.sleep(120);
      assert.equal(registry.resolutions(), asked, 'an idle cluster has asked the registry');
      assert.doesNotMatch(await skein('doctor'), /image/);

      registry.setBusy(true);
      await world.sleep(15);
      assert.match(await skein('doctor'), /unknown whether registry.test\/private:1 can still/);
      registry.slowDown(() => world.sleep(7));
      await world.sleep(15);
      const startMs = world.clock.monotonicMs();
      assert.match(await skein('doctor'), /unknown whether/);
      assert.ok(world.clock.monotonicMs() - startMs < 4_000, 'a failing registry delays a command');

      registry.setBusy(false);
      await world.sleep(15);
      registry.slowDown(() => world.sleep(0));
      assert.doesNotMatch(await skein('doctor'), /image|unknown/);
      // A slow registry's verdict is waited for.
      registry.slowDown(() => world.sleep(7));
      registry.protect(IMAGE, 'third');
      await world.sleep(15);
      const report = await skeinFails('doctor');
      assert.match(report, new RegExp(`shop/app is at risk from the loss of ${first}.*accepts`));
      assert.match(report, /renew the login in Secret shop\/login/i);
      assert.match(await skein(`why node/${first}`), /shop\/app +stops: .*no longer accepts/);
      registry.slowDown(() => world.sleep(0));

      await skein(`drain ${first}`);
      const second = await runningOn(site);
      assert.notEqual(second, first);
      assert.match(await skein('doctor'), /depends on the machines that have its image/);

      const names = world.machines.map(({ member }) => member.name);
      const third = names.find((name) => name !== first && name !== second);
      await skein('create namespace bank');
      await apply(site, login('bank', 'second'));
      await apply(site, app('bank', 'IfNotPresent', third));
      await world.sleep(20);
      assert.match(await skein('get pods -n bank'), /ErrImagePull|ImagePullBackOff/);
      await skein('delete deployment app -n bank');

      await apply(site, login('shop', 'third'));
      await world.sleep(40);
      assert.doesNotMatch(await skein('doctor'), /image/);
    }));

  it('of an image stops a drain and a reboot before they stop its pod', () =>
    runOnSite({ aws: 2 }, async (site) => {
      const { skein, skeinFails, registry, world } = site;
      const node = await start(site, 'Always');
      registry.withdraw(IMAGE);
      await world.sleep(15);
      const pods = await skein('get pods -n shop -o name');
      assert.match(await skeinFails('doctor'), /at risk from a restart: .* does not have the/);
      assert.match(await skeinFails(`drain ${node}`), /may not start again:\n.*does not have/);
      assert.match(await skeinFails(`machines reboot ${node}`), /may not start again/);
      assert.equal(await skein('get pods -n shop -o name'), pods);
      assert.doesNotMatch(await skein('get nodes'), /SchedulingDisabled/);

      await apply(site, app('shop', 'Never', node));
      await runningOn(site);
      assert.doesNotMatch(await skein('doctor'), /image/, 'the pod runs nowhere else');
      registry.publish(IMAGE, PROGRAM);
      await apply(site, app('shop', 'Always'));
      await skein(`drain ${await runningOn(site)}`);
      await runningOn(site);
    }));

  it("of a login shows in the forecast of a zone's loss", () =>
    runOnSite({ aws: 1, paris: 1 }, async (site) => {
      const { skein, registry, world } = site;
      await start(site, 'Always');
      await skein('spread shop --over aws,paris');
      await world.sleep(30);
      assert.match(await skein('why zone/aws'), /no workload stops/);
      registry.protect(IMAGE, 'second');
      await world.sleep(15);
      const forecast = await skein('why zone/aws');
      assert.doesNotMatch(forecast, /no workload stops/);
      assert.match(forecast, /shop\/app .*no longer accepts the login/);
    }));

  it('of the next kernel is reported, and stops the reboot of a machine with replicas', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, skeinFails, machines, world } = site;
      const lost = [{ module: 'drbd', release: '6.8.0-50-generic', remedy: 'install it' }];
      for (const { member } of world.machines) machines.of(member).lostModules = lost;
      await skein('deploy');
      assert.doesNotMatch(await skein('doctor'), /kernel|image/);
      // Simulated machines have no WireGuard.
      await skein('network set --trusted-lan yes');
      await skein('protect shop --survive machine');
      await site.database.expectWriting();
      await world.sleep(15);
      const member = site.member(site.database.machine());
      const fault = /next kernel, 6.8.0-50-generic, lacks the module drbd/;
      assert.match(await skeinFails('doctor'), fault);
      assert.match(await skeinFails(`machines reboot ${member.name}`), fault);
      assert.equal(machines.of(member).reboots, 0);
      for (const machine of world.machines) machines.of(machine.member).lostModules = [];
      await world.sleep(15);
      assert.doesNotMatch(await skein('doctor'), /kernel/);
      await skein(`machines reboot ${member.name}`);
    }));
});

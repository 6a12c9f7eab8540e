// docs/concepts/safety.md on installed machines: the short form of `npm run torture -- --containers`, and a shutdown.

import assert from 'node:assert/strict';
import { inflict } from '../torture/containers/peer-faults.ts';
import { instancesOf, machineOf, MACHINES, openShop } from '../torture/containers/shop.ts';
import type { Shop } from '../torture/containers/shop.ts';
import { useSite } from './site-fixture.ts';
import { eventually } from '../until.ts';

describe('a shop in containers', function () {
  const site = useSite(this, MACHINES);
  let shop: Shop;
  before(async () => {
    shop = await openShop(site());
  });

  it('keeps a movable single writer through a restart of its peer that outlasts the usual lease', async () => {
    const before = await shop.settled();
    const host = machineOf(before, 'worker-0');
    await inflict(site().machine(host), 'restart', 20);
    assert.deepEqual(
      instancesOf(await shop.settled(host), 'worker'),
      instancesOf(before, 'worker'),
    );
  });

  it("restarts no container and loses no row while the database's peer is paused, starved, killed and upgraded", async () => {
    const before = await shop.settled();
    const host = machineOf(before, 'db-0');
    const machine = site().machine(host);
    const other = site().machine(MACHINES.find((name) => name !== host)!);
    await machine.run('systemctl kill --kill-whom=main --signal=STOP skein');
    await eventually(
      () => other.tryRun(`skein get node ${host} -o yaml`),
      ({ output }) => /kernel-responds: .true/.test(output),
    );
    await inflict(machine, 'pause', 20);
    for (const fault of ['starve', 'crash', 'upgrade'] as const) {
      await inflict(machine, fault, 10);
      await shop.serves();
    }
    const after = await shop.settled(host);
    for (const app of ['db', 'web']) {
      assert.deepEqual(instancesOf(after, app), instancesOf(before, app));
    }
    assert.deepEqual((await shop.audit()).lost, []);
  });

  it('stops its single writers and releases their lease when a machine shuts down', async () => {
    const host = machineOf(await shop.settled(), 'worker-0');
    const machine = site().machine(host);
    const other = site().machine(MACHINES.find((name) => name !== host)!);
    await machine.tryRun('systemctl poweroff');
    await eventually(
      () => other.tryRun('skein get pod worker-0 -o wide'),
      ({ output }) => output.includes('Running') && !output.includes(host),
    );
    assert.match(await machine.readPeerLog(), /stopped the single writers for the shutdown/);
  });
});

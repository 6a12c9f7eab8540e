// Installed machines with thousands of processes, and a peer that hangs under systemd.

import assert from 'node:assert/strict';
import { instancesOf, machineOf, MACHINES, openShop } from '../torture/containers/shop.ts';
import type { Shop } from '../torture/containers/shop.ts';
import { eventually } from '../until.ts';
import { useSite } from './site-fixture.ts';

const PROCESSES = 4_000;
const BUG = "process.on('SIGUSR2', function plantedLoop() { for (;;); });";

describe('a shop on machines with 4,000 processes each', function () {
  const site = useSite(this, MACHINES);
  let shop: Shop;

  it('is installed, and runs its StatefulSets', async () => {
    const idle = `for i in $(seq ${PROCESSES}); do sleep infinity & done; touch /run/idle; wait`;
    for (const machine of MACHINES.map(site().machine)) {
      await machine.run(`systemd-run -p TasksMax=infinity sh -c '${idle.replace('$', '$$$$')}'`);
      await eventually(
        () => machine.tryRun('test -e /run/idle && ls /proc | grep -c "^[0-9]"'),
        ({ output }) => Number(output) >= PROCESSES,
      );
    }
    shop = await openShop(site());
    await shop.serves();
  });

  it("keeps its pods while the database's peer hangs three times, and then starts in safe mode", async () => {
    const before = await shop.settled();
    const host = machineOf(before, 'db-0');
    const machine = site().machine(host);
    const untilLogged = (text: string, times: number): Promise<unknown> =>
      eventually(
        () => machine.tryRun(`journalctl -u skein -o cat | grep -c '${text}'`),
        ({ output }) => Number(output) >= times,
      );
    await machine.run(`echo "${BUG}" > /root/bug.cjs; mkdir -p /etc/skein
      echo NODE_OPTIONS=--require=/root/bug.cjs >> /etc/skein/environment; systemctl restart skein`);
    for (let hangs = 1; hangs <= 3; hangs++) {
      await untilLogged('^ready ', hangs + 1);
      await machine.run('systemctl kill --kill-whom=main --signal=USR2 skein');
      await untilLogged('the main thread hangs.*at plantedLoop', hangs);
    }
    await untilLogged('starting in safe mode.*hung in plantedLoop', 1);
    await machine.run('systemctl restart skein');
    assert.deepEqual(instancesOf(await shop.settled(host), 'db'), instancesOf(before, 'db'));
    await shop.serves();
    assert.deepEqual((await shop.audit()).lost, []);
  });
});

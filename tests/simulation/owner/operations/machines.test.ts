// Reboots and removals of machines in virtual time. The site checks each start of the database.

import assert from 'node:assert/strict';
import { runOnSite } from './site.ts';

describe('simulated machines with a database', () => {
  it('reboot in turn, and Ctrl-C leaves none cordoned', () =>
    runOnSite({ aws: 3 }, async ({ skein, skeinFails, machines, world, database }) => {
      await skein('deploy');
      await database.expectWriting();
      const interrupted = await skeinFails('machines reboot --all --yes', {
        interruptAfterMs: 3_000,
      });
      const [, rest = ''] = /To continue, run: skein (.*)/.exec(interrupted) ?? [];
      assert.doesNotMatch(await skein('get nodes -o json'), /unschedulable|reboot-pending/);
      await world.sleep(30);
      await skein(rest);
      assert.ok(world.machines.every(({ member }) => machines.of(member).boots > 1));
      await database.expectWriting();
    }));

  it('are removed over SSH with their volume moved, and a second removal does nothing', () =>
    runOnSite({ aws: 3 }, async ({ skein, database }) => {
      await skein('deploy');
      await database.expectWriting();
      const removed = database.machine();
      assert.match(
        await skein(`machines remove ${removed} --yes`),
        /moved to a skein-local volume/,
      );
      await database.expectWriting();
      assert.doesNotMatch(await skein('get nodes -o name'), new RegExp(`node/${removed}`));
      assert.match(await skein(`machines remove ${removed} --yes`), /has no Skein service/);
    }));
});

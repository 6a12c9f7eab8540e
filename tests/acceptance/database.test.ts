// docs/tutorials/database.md: PostgreSQL through an upgrade from 0.5.0, a backup, the loss of all disks and a restore.

import assert from 'node:assert/strict';
import { releasedArchive } from '../e2e/released-build.ts';
import { shell } from './shell.ts';
import { useSite } from './site-fixture.ts';
import { followTutorial } from './tutorial-run.ts';
import { eventually } from '../until.ts';

const MACHINES = ['m1', 'm2', 'm3'];
const BACKUP = 'cluster.backup cluster.backup.volumes passphrase';

describe('the tutorial of a database', function () {
  const site = useSite(this, MACHINES, {
    moreFiles: async () => [await releasedArchive('0.5.0')],
  });
  const acknowledged = new Set<string>();

  const idsPrintedBy = async (command: string): Promise<readonly string[]> =>
    (await site().machine('m1').tryRun(command)).output.match(/^[0-9a-f-]{36}$/gm) ?? [];

  async function assertAllStored(): Promise<void> {
    const query = `skein exec db-0 -- psql -U postgres -Atc 'select id from orders'`;
    const stored = new Set(
      await eventually(
        () => idsPrintedBy(query),
        (ids) => ids.length > 0,
      ),
    );
    assert.deepEqual(
      [...acknowledged].filter((id) => !stored.has(id)),
      [],
    );
  }

  /** Also shows that the load is still running. */
  async function checkOrders(): Promise<void> {
    const known = await idsPrintedBy('skein logs deploy/orders');
    const logged = await eventually(
      () => idsPrintedBy('skein logs deploy/orders'),
      (ids) => ids.some((id) => !known.includes(id)),
    );
    for (const id of logged) acknowledged.add(id);
    await assertAllStored();
  }

  const copyBackup = (cwd: string, TO: string): Promise<string> =>
    shell(`cp -a ${BACKUP} "$TO"`, { cwd, env: { TO } });

  /** The page begins with any cluster. This one makes its upgrade cross a format level. */
  async function installEarlierRelease(): Promise<void> {
    const install = 'tar -xzf skein-0.5.0-*.tar.gz; skein-0.5.0/skein install';
    const [first, ...others] = MACHINES.map(site().machine);
    await first!.run(install);
    const [token] = (await first!.run('skein token create --admin --uses 2 2>/dev/null')).split(
      '\n',
    );
    for (const machine of others) await machine.run(`${install} 192.0.2.11 --token ${token}`);
  }

  it('works as written, and loses no acknowledged row', async () => {
    const home = `${site().machine('m1').root}/root`;
    await followTutorial('database', site(), {
      'install the previous release': installEarlierRelease,
      'check the orders': checkOrders,
      'copy the backup away': () => copyBackup(home, site().laptopHome),
      'replace all disks': () =>
        Promise.all(MACHINES.map((name) => site().machine(name).reinstall())),
      'copy the backup back': () => copyBackup(site().laptopHome, home),
      'check the restored orders': assertAllStored,
    });
  });
});

// Backups have the volumes without being asked, and a schedule keeps what a command does not name.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupScheduleObject } from '../../../../actors/index.ts';
import { runOnSite } from './site.ts';

const PASSPHRASE = '--passphrase-file passphrase';

describe('the defaults of backups', () => {
  it('include the volumes, unless the user declines', () =>
    runOnSite({ aws: 1 }, async ({ skein, skeinFails, write, home }) => {
      await skein('deploy');
      write('passphrase', 'a passphrase of some length');
      await skein(`backup all.backup ${PASSPHRASE}`);
      await skein(`backup objects.backup --no-volumes ${PASSPHRASE}`);
      const hasData = (backup: string): boolean =>
        existsSync(join(home, `${backup}.volumes`, 'shop.data'));
      assert.deepEqual(['all.backup', 'objects.backup'].map(hasData), [true, false]);
      assert.match(await skeinFails('backup schedule --at 03:00'), /name a directory or bucket/);
    }));

  it('change only the settings of a schedule that a command names', () =>
    runOnSite({ aws: 1 }, async ({ skein, write }) => {
      const read = async (): Promise<BackupScheduleObject['spec']> =>
        (JSON.parse(await skein('get backupschedule zone -o json')) as BackupScheduleObject).spec;
      write('passphrase', 'a passphrase of some length');
      await skein(
        `backup schedule s3://first --secret a/b --every 6h --keep 3 --freeze --max-pause 9s ${PASSPHRASE}`,
      );
      let expected = await read();
      assert.equal(expected.volumes, true);
      const changes = {
        '--at 03:00': { atSeconds: 3 * 3_600 },
        's3://second': { to: 's3://second' },
        '--keep 5 --max-pause 20s': { keep: 5, maxPauseSeconds: 20 },
      };
      for (const [words, change] of Object.entries(changes)) {
        await skein(`backup schedule ${words}`);
        expected = { ...expected, ...change };
        assert.deepEqual(await read(), expected, words);
      }
      await skein('backup schedule --no-volumes');
      await skein('backup schedule --every 12h');
      const { volumes, lock } = await read();
      assert.deepEqual({ volumes, lock }, { volumes: false, lock: expected.lock });
    }));
});

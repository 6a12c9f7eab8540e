// Volume moves, protection, backups and restores in virtual time. The site checks each start of the database.

import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  BLOB_PREFIX,
  SCHEDULE_PREFIX,
  holderPod,
  LIFETIME_ANNOTATION,
  TEMPORARY_LABEL,
} from '../../../../actors/index.ts';
import { asTemporary } from '../../../../cli/client/temporary-objects.ts';
import { runOnSite } from './site.ts';

const PASSPHRASE = '--passphrase-file passphrase';

const otherMachine = (name: string | undefined): string =>
  name === 'aws-p02' ? 'aws-p03' : 'aws-p02';

describe("a database's volume on simulated machines", () => {
  it('moves to another machine and back, also after Ctrl-C', () =>
    runOnSite({ aws: 3 }, async ({ skein, skeinFails, database }) => {
      await skein('deploy');
      await database.expectWriting();
      const first = database.machine();
      const move = `volumes move data --to ${otherMachine(first)}`;
      assert.match(await skeinFails(move, { interruptAfterMs: 500 }), /The move goes on/);
      const [, cleanup = ''] =
        /old data stays until you run: skein (.*)/.exec(await skein(move)) ?? [];
      await database.expectWriting();
      assert.equal(database.machine(), otherMachine(first));
      await skein(cleanup);
      await skein(`volumes move data --to ${first}`);
      await database.expectWriting();
      assert.equal(database.machine(), first);
    }));

  it('has one writer at a time if its move is cancelled while the database stops', () =>
    runOnSite({ aws: 2 }, async ({ skein, skeinFails, world, database }) => {
      await skein('deploy');
      const slow = { containers: [{ name: 'db', args: ['simulate', 'polite', 'stop=5000'] }] };
      await skein(
        `patch deployment/db -p ${JSON.stringify({ spec: { template: { spec: slow } } })}`,
      );
      await skein('rollout status deployment/db');
      const first = database.machine();
      const move = skeinFails(
        `volumes move data --to ${first === 'aws-p01' ? 'aws-p02' : 'aws-p01'}`,
      );
      while (!(await skein('get pods')).includes('Terminating')) await world.sleep(0.5);
      await skein('volumes move data --cancel');
      assert.match(await move, /cancelled/);
      await database.expectWriting();
      assert.equal(database.machine(), first);
    }));

  it('stays where it is if the disk of the target is full for half a minute', () =>
    runOnSite({ aws: 3 }, async ({ skein, skeinFails, machines, member, database }) => {
      await skein('deploy');
      await database.expectWriting();
      const first = database.machine();
      machines.of(member(otherMachine(first))).isFull = true;
      const move = `volumes move data --to ${otherMachine(first)}`;
      const output = await skeinFails(move, { interruptAfterMs: 45_000 });
      assert.match(output, /^skein: .*No space left on device/m);
      await database.expectWriting();
      assert.equal(database.machine(), first);
    }));

  it('survives the loss of its machine after `protect --survive machine`', () =>
    runOnSite({ aws: 3 }, async ({ skein, machines, member, database }) => {
      await skein('deploy');
      await database.expectWriting();
      const protect = 'protect shop --survive machine';
      assert.match(await skein(protect), /copied to a replicated volume[^]*loses no data/);
      assert.doesNotMatch(await skein(protect), /copied/);
      assert.match(await skein('volumes'), /data +replicated .* machine/);
      await database.expectWriting();
      const lost = database.machine();
      machines.cutPower(member(lost));
      await database.expectWriting();
      assert.notEqual(database.machine(), lost);
    }));

  it('is protected against the loss of a zone, moves there, and is deployed again while spread', () =>
    runOnSite({ aws: 1, office: 1, paris: 1 }, async ({ skein, write, database }) => {
      await skein('deploy');
      await database.expectWriting();
      write('passphrase', 'a passphrase of some length');
      // Simulated zones have no DNS Service, for which real ones create that namespace.
      for (const zone of ['aws', 'office', 'paris'])
        await skein('create namespace kube-system', { zone });
      await skein('create secret generic keys -n kube-system --from-literal AWS_REGION=north');
      const schedule = (bucket: string, zone = 'aws'): Promise<string> =>
        skein(`backup schedule s3://${bucket} --volumes --secret kube-system/keys ${PASSPHRASE}`, {
          zone,
        });
      assert.doesNotMatch(await schedule('first'), /Zone/);
      assert.match(await skein('spread shop'), /zone office .* no backup schedule[^]*--share-keys/);
      assert.doesNotMatch(await skein('get secrets -n kube-system', { zone: 'office' }), /bucket/);
      assert.match(await skein('backup schedule --share-keys'), /Zone office .* gets the schedule/);
      assert.match(await skein('backup schedule', { zone: 'office' }), /zones aws, office, paris/);
      const protection = await skein('protect shop --survive zone');
      assert.match(protection, /copied to a geo-replicated volume/);
      assert.match(
        await schedule('second'),
        /Zone office .*\nZone paris .* the bucket's credentials/,
      );
      assert.match(
        await skein('backup schedule', { zone: 'paris' }),
        /s3:..second, .* zones aws, office, paris/,
      );
      assert.match(
        await skein('get secret skein-backup-bucket -n kube-system -o json', { zone: 'paris' }),
        /AWS_REGION/,
      );
      await skein(`backup schedule /own --volumes ${PASSPHRASE}`, { zone: 'office' });
      assert.match(await skein('backup schedule'), /s3:..second/);
      assert.match(await schedule('third'), /Zone office keeps its own schedule/);
      await skein('backup schedule --off');
      assert.match(await skein('backup schedule', { zone: 'office' }), /to .own/);
      assert.match(await skein('move shop --to paris'), /Nothing was lost/);
      await database.expectWriting();
      assert.equal(database.machine(), 'paris-p01');
      write('Dockerfile', 'CMD simulate polite memory=20\n');
      assert.match(await skein('deploy'), /update +web: image/);
      await database.expectWriting();
    }));

  it('loses the namespace of a killed verification, whose volume skips the trash', () =>
    runOnSite({ aws: 1 }, async ({ skein, write, world }) => {
      const metadata = {
        name: 'copy',
        namespace: 'copy',
        labels: { [TEMPORARY_LABEL]: 'verification' },
      };
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
      const items = [
        asTemporary(
          { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'copy' } },
          'verification',
        ),
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec },
        holderPod({ ...metadata, claim: 'copy', isReadOnly: false, node: undefined }),
      ];
      write('copy.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
      await skein('create -f copy.json');
      await world.sleep(170);
      assert.match(await skein('volumes'), /copy/);
      await world.sleep(30);
      for (const list of ['get namespaces', 'volumes', 'volumes trash'])
        assert.doesNotMatch(await skein(list), /\bcopy\b/);
    }));

  it('loses the temporary claim of a killed backup when the Lease that owns it expires', () =>
    runOnSite({ aws: 1 }, async ({ skein, write, world }) => {
      await skein('deploy');
      const name = 'skein-backup-1';
      const kind = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' };
      write(
        'lease.json',
        JSON.stringify({ ...kind, ...asTemporary({ metadata: { name } }, 'backup') }),
      );
      await skein('create -f lease.json');
      const uid = (await skein(`get lease ${name} -o jsonpath={.metadata.uid}`)).trim();
      const metadata = { name, ownerReferences: [{ ...kind, name, uid }] };
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
      write(
        'claim.json',
        JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec }),
      );
      await skein('create -f claim.json');
      await world.sleep(30);
      assert.match(await skein('get pvc -o name'), /skein-backup-1/);
      await world.sleep(600);
      assert.equal(await skein('get pvc -o name'), 'persistentvolumeclaim/data\n');
    }));

  it('comes from its newest copy, although later backups have an earlier one or lack an image', () =>
    runOnSite({ aws: 1 }, async ({ skein, home, write, world }) => {
      await skein('deploy');
      write('passphrase', 'a passphrase of some length');
      for (const words of ['one.backup', 'two.backup', 'one.backup --no-volumes']) {
        await world.sleep(2);
        await skein(`backup ${words} ${PASSPHRASE}`);
      }
      const restore = (backup: string): Promise<string> =>
        skein(`restore ${backup} pvc/data --replace --dry-run ${PASSPHRASE}`);
      assert.match(await restore('.'), /so its data comes from two.backup/);
      assert.match(await restore('one.backup'), /did not save claim shop.data, and has kept/);

      write('Dockerfile', 'CMD simulate polite memory=20\n');
      await skein('deploy');
      await skein(`backup cut.backup --volumes ${PASSPHRASE}`);
      // A scheduled backup that has ended before its images.
      const folder = join(home, 'cut.backup.volumes');
      for (const file of readdirSync(folder))
        if (file.startsWith(BLOB_PREFIX)) rmSync(join(folder, file));
      write(`cut.backup.volumes/${SCHEDULE_PREFIX}1`, '');
      assert.match(await skein('restore . --list'), /cut.backup .*; unfinished/);
      const output = await restore('.');
      assert.match(output, /Using \S+one.backup, .*\ncut.backup is later, but/);
      assert.doesNotMatch(output, /Warning/);
    }));

  it("is restored once a helper pod has ended, which is not taken for the user's", () =>
    runOnSite({ aws: 1 }, async ({ skein, write, database }) => {
      await skein('deploy');
      await database.expectWriting();
      await skein('compose stop db');
      write('passphrase', 'a passphrase of some length');
      await skein(`backup all --volumes ${PASSPHRASE}`);
      const holder = holderPod({
        name: 'helper',
        namespace: 'shop',
        claim: 'data',
        isReadOnly: true,
        node: undefined,
      });
      const metadata = {
        ...holder.metadata,
        labels: { [TEMPORARY_LABEL]: 'holder' },
        annotations: { [LIFETIME_ANNOTATION]: '20' },
      };
      write('helper.json', JSON.stringify({ apiVersion: 'v1', kind: 'Pod', ...holder, metadata }));
      await skein('create -f helper.json');
      assert.match(
        await skein(`restore all pvc/data --namespace shop --overwrite ${PASSPHRASE}`),
        /has its data/,
      );
      await skein('compose start db');
      await database.expectWriting();
    }));

  it('comes back from a backup after its namespace and the trash are gone', () =>
    runOnSite({ aws: 2 }, async ({ skein, write, database }) => {
      await skein('deploy');
      await database.expectWriting();
      write('passphrase', 'a passphrase of some length');
      const saved = database.writes();
      assert.match(
        await skein(`backup all --volumes ${PASSPHRASE}`),
        /Saved the data of claim shop\/data/,
      );
      await skein('delete namespace shop');
      await skein('volumes purge --all --yes');
      database.keepOnly(saved);
      await skein(`restore all --namespace shop ${PASSPHRASE}`);
      await database.expectWriting();
    }));
});

// A command that deletes a claim warns first if the trash will not keep its data, and only then.

import assert from 'node:assert/strict';
import { runOnSite, type Site } from './site.ts';

const WARNING = /Warning: \[no-trash\] the trash (will|may) not keep/;
const WITHOUT_VOLUME = JSON.stringify({
  name: 'shop',
  services: { web: { image: 'registry.test/db:1', restart: 'always' } },
});
const labels = { app: 'queue' };
const STATEFUL_SET = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'queue' },
  spec: {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        containers: [
          {
            name: 'queue',
            image: 'registry.test/db:1',
            volumeMounts: [{ name: 'data', mountPath: '/queue' }],
          },
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
  },
};

const fullDiskWarning = (machine: string | undefined): RegExp =>
  new RegExp(`will not keep the data of claim shop/data: the disk of ${machine} is nearly full`);

function setUsedShare({ member }: Site, machine: string | undefined, share: number): void {
  const { volumes, snapshots } = member(machine).machine;
  for (const { disk } of [volumes.trash, snapshots.trash])
    disk.otherBytes = share * disk.capacityBytes;
}

async function deployDatabase({ skein, database }: Site): Promise<string | undefined> {
  await skein('deploy');
  await database.expectWriting();
  return database.machine();
}

async function isInTrash({ skein, world }: Site): Promise<boolean> {
  await world.sleep(60);
  return /shop +data /.test(await skein('volumes trash'));
}

const DELETIONS: Readonly<Record<string, (site: Site) => Promise<string>>> = {
  'compose down -v': ({ skein }) => skein('compose down -v'),
  'deploy --delete-volumes': ({ skein, write }) => {
    write('compose.yaml', WITHOUT_VOLUME);
    return skein('deploy --delete-volumes');
  },
  'delete pvc': async ({ skein }) => {
    await skein('compose down');
    return skein('delete pvc data');
  },
  'delete namespace': ({ skein }) => skein('delete namespace shop'),
};

describe('the deletion of a claim on simulated machines', () => {
  for (const [command, remove] of Object.entries(DELETIONS)) {
    it(`comes with a warning from \`${command}\` exactly if the data is erased`, () =>
      runOnSite({ aws: 2 }, async (site) => {
        const machine = await deployDatabase(site);
        const project = await site.skein('compose config');
        setUsedShare(site, machine === 'aws-p01' ? 'aws-p02' : 'aws-p01', 0.85);
        setUsedShare(site, machine, 0.75);
        assert.doesNotMatch(await remove(site), WARNING);
        assert.equal(await isInTrash(site), true);

        site.write('compose.yaml', project);
        await site.skein('volumes undelete data');
        await deployDatabase(site);
        setUsedShare(site, machine, 0.85);
        assert.match(await remove(site), fullDiskWarning(machine));
        assert.equal(await isInTrash(site), false);
      }));
  }

  it('changes nothing on a full disk in a dry run, or unless the owner at a terminal agrees', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { skein, skeinFails, write, database } = site;
      const machine = await deployDatabase(site);
      setUsedShare(site, machine, 0.85);
      const everything = 'get pods,deployments,pvc -o name';
      const before = await skein(everything);
      write('compose.yaml', WITHOUT_VOLUME);
      assert.match(await skein('deploy --delete-volumes --dry-run'), fullDiskWarning(machine));
      for (const line of [
        'compose down -v',
        'deploy --delete-volumes --remove-orphans',
        'delete pvc --all',
        'delete namespace shop',
      ])
        assert.match(await skeinFails(line, { typed: ['no\n'] }), /Nothing was changed/);
      assert.equal(await skein(everything), before);
      await database.expectWriting();
      assert.match(await skein('compose down -v', { typed: ['yes\n'] }), /deleted +volume data/);
    }));

  it('warns without a question if the trash is turned off, or the machine is', () =>
    runOnSite({ aws: 3 }, async (site) => {
      const { skein, machines, member, world } = site;
      const machine = await deployDatabase(site);
      machines.cutPower(member(machine));
      await world.sleep(60);
      const remove = (): Promise<string> => skein('delete pvc data --wait=false', { typed: [] });
      assert.match(await remove(), new RegExp(`may not keep .*: ${machine} does not respond`));
      await skein('volumes trash --keep off --yes');
      assert.match(await remove(), /will not keep .*: the trash is turned off/);
    }));

  it('warns of the disk in another zone to which the data has moved', () =>
    runOnSite({ aws: 1, office: 1, paris: 1 }, async (site) => {
      await deployDatabase(site);
      await site.skein('protect shop --survive zone');
      await site.skein('move shop --to paris');
      site.write('compose.yaml', WITHOUT_VOLUME);
      setUsedShare(site, 'aws-p01', 0.85);
      assert.doesNotMatch(await site.skein('deploy --delete-volumes --dry-run'), WARNING);
      setUsedShare(site, 'paris-p01', 0.85);
      assert.match(await site.skein('compose down -v'), fullDiskWarning('paris-p01'));
    }));

  it("warns of a StatefulSet's claim that only another zone has, and of a zone that is down", () =>
    runOnSite({ aws: 1, office: 1, paris: 1 }, async (site) => {
      const { skein, skeinFails, write, machines, member, world } = site;
      await deployDatabase(site);
      await skein('spread shop --over aws,office,paris');
      write('queue.json', JSON.stringify(STATEFUL_SET));
      await skein('create -f queue.json');
      await skein('rollout status statefulset/queue');
      setUsedShare(site, 'aws-p01', 0.85);
      machines.cutPower(member('paris-p01'));
      await world.sleep(60);
      const output = await skeinFails('delete namespace shop', { zone: 'office', typed: ['no\n'] });
      assert.match(
        output,
        /will not keep the data of claim shop.data-queue-0: the disk of aws-p01/,
      );
      assert.match(output, /may not keep the data of the claims of namespace shop in zone paris/);
    }));
});

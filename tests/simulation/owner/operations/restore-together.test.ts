// `restore --replace` for workloads with several claims. Every start of a container is checked for a mix of data.

import assert from 'node:assert/strict';
import { lowerLevel } from './lower-level.ts';
import { runOnSite, type Site } from './site.ts';

const PASSPHRASE = '--passphrase-file passphrase';
const RESTORE = `restore one.backup -n shop --replace ${PASSPHRASE}`;
const SAVED = 1;
const UNSAVED = 2;

interface Workload {
  readonly name: string;
  readonly node: string;
  readonly claims: readonly string[];
}

const DB: Workload = { name: 'db', node: 'aws-p01', claims: ['data', 'wal'] };
/** More claims than one transaction switches. */
const SHARDS: Workload = {
  name: 'shards',
  node: 'aws-p02',
  claims: Array.from({ length: 26 }, (_, index) => `shard-${index}`),
};

function manifestsOf({ name, node, claims }: Workload): readonly object[] {
  const labels = { app: name };
  const volumeMounts = claims.map((claim) => ({ name: claim, mountPath: `/claims/${claim}` }));
  const pod = {
    nodeSelector: { 'kubernetes.io/hostname': node },
    containers: [{ name: 'main', image: 'registry.test/db:1', volumeMounts }],
    volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
  };
  return [
    ...claims.map((claim) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: claim },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
    })),
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: {
        strategy: { type: 'Recreate' },
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: pod },
      },
    },
  ];
}

interface Application {
  /** The contents that the volumes of the running containers have. */
  readonly contents: () => readonly string[];
  /** For each start of a container, the contents that it and the other running ones had, if they differed. */
  readonly mixes: readonly (readonly string[])[];
  readonly writeEverywhere: (value: number) => void;
}

/** All volumes get one write before the backup, and another after it. */
async function deployAndBackUp(
  { skein, write, world, machines }: Site,
  workloads: readonly Workload[],
): Promise<Application> {
  const running = new Map<string, { readonly node: string; readonly paths: readonly string[] }>();
  const volumes = () =>
    [...running.values()].flatMap(({ node, paths }) => {
      const { member } = world.machines.find((one) => one.member.name === node)!;
      return paths.map((path) => ({ files: machines.of(member).files, path }));
    });
  const contents = (): readonly string[] => [
    ...new Set(volumes().map(({ files, path }) => String(files.read(path)))),
  ];
  const mixes: (readonly string[])[] = [];
  world.machines[0]!.cluster.onContainer((node, { id, state }, _pod, { mounts = [] }) => {
    if (state !== 'running') return void running.delete(`${node}/${id}`);
    const own = mounts.filter(({ containerPath }) => containerPath.startsWith('/claims/'));
    running.set(`${node}/${id}`, { node, paths: own.map(({ hostPath }) => hostPath) });
    if (contents().length > 1) mixes.push(contents());
  });
  const writeEverywhere = (value: number): void => {
    for (const { files, path } of volumes()) assert.ok(files.append(path, value));
  };
  write('passphrase', 'a passphrase of some length');
  const items = workloads.flatMap(manifestsOf);
  write('all.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await skein('create namespace shop');
  await skein('apply -f all.json');
  for (const { name } of workloads) await skein(`rollout status deployment/${name}`);
  writeEverywhere(SAVED);
  await skein(`backup one.backup --volumes ${PASSPHRASE}`);
  writeEverywhere(UNSAVED);
  return { contents, mixes, writeEverywhere };
}

describe('restore --replace with several claims', () => {
  it('starts no pod on a mix, on two machines and with more claims than one transaction switches', () =>
    runOnSite({ aws: 2 }, async (site) => {
      const { contents, mixes } = await deployAndBackUp(site, [DB, SHARDS]);
      const output = await site.skein(RESTORE);
      assert.equal(output.match(/has its data/g)?.length, 28);
      assert.deepEqual({ contents: contents(), mixes }, { contents: [`${SAVED}`], mixes: [] });
    }));

  it('starts no pod on a mix if it is interrupted at any moment, and repeated', () =>
    runOnSite({ aws: 2 }, async (site) => {
      const queue = { name: 'queue', node: 'aws-p02', claims: ['queue'] };
      const { contents, mixes, writeEverywhere } = await deployAndBackUp(site, [DB, queue]);
      for (const interruptAfterMs of [300, 1_000, 2_000, 4_000]) {
        await site.skeinFails(RESTORE, { interruptAfterMs });
        await site.skein(RESTORE);
        assert.deepEqual({ contents: contents(), mixes }, { contents: [`${SAVED}`], mixes: [] });
        writeEverywhere(UNSAVED);
      }
    }));

  it('refuses one claim of a pod without --partial, also while its workload is stopped', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { skein, skeinFails } = site;
      const { contents } = await deployAndBackUp(site, [DB]);
      const one = `restore one.backup pvc/data ${PASSPHRASE}`;
      assert.match(await skeinFails(`${one} --replace`), /Add pvc\/wal to the command/);
      assert.deepEqual(contents(), [`${SAVED},${UNSAVED}`]);
      await skein(`${one} --replace --partial`);
      assert.deepEqual(contents(), [`${SAVED}`, `${SAVED},${UNSAVED}`]);
      await skein('scale deployment/db --replicas 0');
      await site.world.sleep(40);
      for (const flag of ['--replace', '--overwrite'])
        assert.match(await skeinFails(`${one} ${flag}`), /Add pvc\/wal to the command/);
    }));

  it('creates a deleted claim again only with the others, and holds it until they are switched', () =>
    runOnSite({ aws: 1 }, async (site) => {
      const { contents, mixes } = await deployAndBackUp(site, [DB]);
      await site.skein('scale deployment/db --replicas 0');
      await site.skein('delete pvc wal');
      await site.skein('scale deployment/db --replicas 1');
      const plain = `restore one.backup pvc/wal ${PASSPHRASE}`;
      assert.match(await site.skeinFails(plain), /Add pvc\/data --replace to the command/);
      await site.skein(RESTORE);
      assert.deepEqual({ contents: contents(), mixes }, { contents: [`${SAVED}`], mixes: [] });
    }));

  it('fails if the workload does not stay up', () =>
    runOnSite({ aws: 1 }, async (site) => {
      await deployAndBackUp(site, [DB]);
      const containers = [{ name: 'main', command: ['simulate', 'exit=1', 'after=2000'] }];
      const patch = JSON.stringify({ spec: { template: { spec: { containers } } } });
      await site.skein(`patch deployment/db -p ${patch}`);
      await site.world.sleep(60);
      assert.match(await site.skeinFails(RESTORE), /data, wal is restored, but /);
    }));

  it('takes the claims of only one machine while peers of 0.5.0 may carry it out', () =>
    runOnSite({ aws: 2 }, async (site) => {
      const queue = { name: 'queue', node: 'aws-p02', claims: ['queue'] };
      const { contents } = await deployAndBackUp(site, [DB, queue]);
      await lowerLevel(site, 5);
      assert.match(await site.skeinFails(RESTORE), /until skein upgrade finish/);
      await site.skein(`restore one.backup pvc/data pvc/wal --replace ${PASSPHRASE}`);
      assert.deepEqual(contents().toSorted(), [`${SAVED}`, `${SAVED},${UNSAVED}`]);
    }));
});

// Volumes at a real peer, with configuration, tokens and data: present when the pod starts, updated while it runs, and
// kept between pods.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import {
  mayMount,
  mountMemory,
  unmountBelow,
} from '../../actors/node/containers/volumes/disk/mount-table.ts';
import { openVolumeDirectory } from '../../actors/peer/host/adapters/storage-adapters.ts';
import type { ApiList } from '../../cli/client/watch.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';
import { needsMounts } from '../actors/node/containers/volumes/disk-harness.ts';
import { eventually } from '../until.ts';

const core = '/api/v1/namespaces/default';
const CLAIMS_DISK_BYTES = 64 << 20;
const CLAIM = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
};

const follower = (name: string, script: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'main',
        image: 'none',
        command: ['sh', '-c', script],
        env: [{ name: 'WORD', valueFrom: { secretKeyRef: { name: 'keys', key: 'word' } } }],
        volumeMounts: [
          { name: 'settings', mountPath: '/etc/settings' },
          { name: 'account', mountPath: '/var/run/account' },
          { name: 'data', mountPath: '/data' },
        ],
      },
    ],
    volumes: [
      { name: 'settings', configMap: { name: 'settings' } },
      { name: 'account', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } },
      { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
    ],
  },
});

describe('volumes at a real peer', function () {
  let zone: SmallZone;
  let claims: string | undefined;

  before(async () => {
    zone = createSmallZone();
    await zone.start('one');
    if (!mayMount()) return;
    // The trash is emptied on a disk that is four fifths full, as this machine's may be.
    claims = join(openVolumeDirectory((await zone.status('one')).peer), 'claims');
    mkdirSync(claims, { recursive: true });
    await mountMemory(claims, CLAIMS_DISK_BYTES);
  });
  after(async () => {
    if (claims !== undefined) await unmountBelow(claims);
    await zone.end();
  });

  const apply = (object: object): Promise<unknown> =>
    insist(() => zone.skein('one', ['apply', '-f', '-'], JSON.stringify(object)));
  const erase = (what: string): Promise<unknown> =>
    insist(() => zone.skein('one', ['delete', what, '--wait=false', '--ignore-not-found']));
  const logs = async (name: string): Promise<string> =>
    (await zone.skein('one', ['logs', name])).out;
  const count = async (path: string): Promise<number> =>
    (await zone.at('one').json<ApiList>({ path })).items.length;

  it('tell a pod its settings, and the change of them; keep its data for the next pod, and remove its volume with its claim', async () => {
    const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } };
    await apply({ ...settings, data: { colour: 'red' } });
    await apply({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'keys' },
      stringData: { word: 'open' },
    });
    await apply(CLAIM);
    const script = [
      'cd $SKEIN_ROOT; echo $WORD; cut -c 1-3 var/run/account/token; echo kept > data/left',
      'while sleep 0.1; do cat etc/settings/colour; echo; done',
    ];
    await apply(follower('first', script.join('\n')));
    await eventually(
      () => logs('first'),
      (text) => text.startsWith('open\neyJ\nred\n'),
    );
    await apply({ ...settings, data: { colour: 'blue' } });
    await eventually(
      () => logs('first'),
      (text) => text.endsWith('blue\n'),
    );

    await erase('pod/first');
    await apply(follower('second', 'cat $SKEIN_ROOT/data/left; sleep 1000'));
    await eventually(
      () => logs('second'),
      (text) => text === 'kept\n',
    );
    const claim = await zone
      .at('one')
      .json<PersistentVolumeClaim>({ path: `${core}/persistentvolumeclaims/data` });
    assert.equal(claim.status?.phase, 'Bound');
    const phase = async (): Promise<string | undefined> =>
      (await zone.at('one').json<Pod>({ path: `${core}/pods/second` })).status?.phase;
    // The pod prints before the zone knows that it runs.
    await eventually(phase, (now) => now === 'Running');
    await erase('persistentvolumeclaim/data');
    assert.equal(await phase(), 'Running');
    assert.equal(await count(`${core}/persistentvolumeclaims`), 1);
    await erase('pod/second');
    await eventually(
      () => count('/api/v1/persistentvolumes'),
      (volumes) => volumes === 0,
    );
  });

  it('stay in the trash through a restart, until they are undeleted or purged', async () => {
    const skein = (...words: readonly string[]) => zone.skein('one', words);
    await zone.kill('one');
    await zone.start('one');
    assert.match((await insist(() => skein('volumes'))).err, /deleted data of default\/data/);

    const undeleted = await skein('volumes', 'undelete', 'data');
    assert.equal(undeleted.code, 0, undeleted.err);
    await apply(follower('third', 'cat $SKEIN_ROOT/data/left; sleep 1000'));
    await eventually(
      () => logs('third'),
      (text) => text === 'kept\n',
    );
    assert.match((await skein('volumes', 'undelete', 'data')).out, /nothing was changed/);
    assert.match((await skein('volumes', 'undelete', 'data', '--copy', '0')).err, /exists.* --as /);

    await erase('pod/third');
    await erase('persistentvolumeclaim/data');
    await insist(() => skein('volumes', 'purge', 'data', '--yes'));
    assert.equal(await count('/apis/skein.dev/v1/deletedvolumes'), 0);
  });

  it('are erased on a nearly full disk, after a warning', async function () {
    needsMounts(this);
    await apply(CLAIM);
    await apply(follower('fourth', 'echo lost | tee $SKEIN_ROOT/data/left; sleep 1000'));
    await eventually(
      () => logs('fourth'),
      (text) => text === 'lost\n',
    );
    writeFileSync(join(claims!, 'filler'), Buffer.alloc(Math.floor(0.9 * CLAIMS_DISK_BYTES)));
    await erase('pod/fourth');
    const { err } = await insist(() => zone.skein('one', ['delete', 'pvc', 'data']));
    assert.match(
      err,
      /will not keep the data of claim default.data: the disk of one is nearly full/,
    );
    await eventually(
      async () => (await zone.skein('one', ['get', 'events', '-A'])).out,
      (events) => events.includes('TrashEmptied'),
    );
  });
});

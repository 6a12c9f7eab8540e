// iSCSI volumes: who may use one, the order of attaching and detaching, and what is rejected up front.

import assert from 'node:assert/strict';
import type {
  ISCSIPersistentVolumeSource,
  PersistentVolumeSpec,
} from 'kubernetes-types/core/v1.d.ts';
import type { IscsiDisk } from '../../../../../actors/node/storage/iscsi/iscsi-disk.ts';
import { createIscsiVolumes } from '../../../../../actors/node/storage/iscsi/iscsi-volumes.ts';
import { createVolumeHolding } from '../../../../../actors/node/containers/volumes/volume-holding.ts';
import type { RequestedVolume } from '../../../../../actors/objects/storage/volume-attacher.ts';
import { holdersOf } from '../../../../../actors/objects/storage/volume-holders.ts';
import { createSystemClock, failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import type { Result } from '../../../../../runtime/index.ts';
import { valueOf } from '../../containers/driver-compliance.ts';
import { createStoredObjects, type StoredObjects } from '../../containers/stored-objects.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../../stored-objects.ts';

const DISK = { targetPortal: '10.0.0.1', iqn: 'iqn.2026-01.test:disks', lun: 1 };

const whyNot = (done: Result<unknown>): string => (done.ok ? 'it was done' : done.error.message);

describe('iSCSI volumes', () => {
  let objects: StoredObjects;
  beforeEach(() => void (objects = createStoredObjects()));
  afterEach(() => objects.close());

  /** A machine whose disk holds `found`. */
  function machine(nodeName: string, found?: string) {
    const state = {
      calls: [] as string[],
      disk: undefined as IscsiDisk | undefined,
      isStuck: false,
    };
    const done = <T>(call: string, value: T): Promise<Result<T>> => {
      state.calls.push(call);
      return Promise.resolve(ok(value));
    };
    const bringer = createIscsiVolumes({
      view: objects.view,
      holding: createVolumeHolding({ nodeName, objects, clock: createSystemClock() }),
      fileSystem: (_device, forEmpty) => done(`if empty ${forEmpty}`, found ?? forEmpty!),
      disks: {
        connect: (disk) => {
          state.disk = disk;
          return done('connect', '/dev/sda');
        },
        disconnect: () =>
          state.isStuck
            ? Promise.resolve(failed(new SkeinError('unavailable', 'cannot log out')))
            : done('disconnect', undefined),
      },
      mounts: {
        mount: ({ type, options }) => done(`mount ${[type, ...options].join()}`, '/mounted'),
        unmount: () => done('unmount', undefined),
      },
    });
    const volumeFor = (asked: RequestedVolume) => bringer.volumeFor(asked)!;
    return {
      state,
      volumeFor,
      bring: async (asked: RequestedVolume) => {
        const volume = volumeFor(asked);
        return volume.ok ? bringer.attach(volume.value, asked) : volume;
      },
      takeAway: (asked: RequestedVolume) => bringer.takeAway(valueOf(volumeFor(asked))),
    };
  }

  const claimed = async (
    iscsi: Partial<ISCSIPersistentVolumeSource> = {},
    more: PersistentVolumeSpec = {},
  ): Promise<RequestedVolume> => {
    const spec = { accessModes: ['ReadWriteOnce'], iscsi: { ...DISK, ...iscsi }, ...more };
    const volume = asStored({ metadata: { name: 'pv' }, spec });
    await objects.put('PersistentVolume', volume);
    const pod = asStored({ metadata: { name: 'db', namespace: 'default' } });
    return { pod, name: 'data', source: spec, volume, isReadOnly: false };
  };
  const inline = async (nodeName: string, iscsi: object = {}): Promise<RequestedVolume> => {
    const source = { name: 'data', iscsi: { ...DISK, ...iscsi } };
    const metadata = { name: `on-${nodeName}`, namespace: 'default' };
    const pod: Stored<'Pod'> = asStored({
      metadata,
      spec: { nodeName, containers: [], volumes: [source] },
    });
    await objects.put('Pod', pod);
    return { pod, name: 'data', source, isReadOnly: false };
  };
  const holders = () => holdersOf(objects.view.get('PersistentVolume', '', 'pv')!);

  it('go to the next machine only when the last has logged out', async () => {
    const asked = await claimed({}, { mountOptions: ['noatime'] });
    const [ada, bob] = [machine('ada'), machine('bob')];
    assert.deepEqual(valueOf(await ada.bring(asked)), { path: '/mounted', isOwned: true });
    assert.deepEqual(ada.state.calls, ['connect', 'if empty ext4', 'mount ext4,noatime']);
    ada.state.isStuck = true;
    assert.equal(whyNot(await ada.takeAway(asked)), 'cannot log out');
    assert.match(whyNot(await bob.bring(asked)), /"pv" is still mounted on node ada/);
    assert.deepEqual([bob.state.calls, holders()], [[], ['ada']]);
    ada.state.isStuck = false;
    valueOf(await ada.takeAway(asked));
    assert.deepEqual(ada.state.calls.slice(-2), ['unmount', 'disconnect']);
    valueOf(await bob.bring(asked));
    assert.deepEqual(holders(), ['bob']);
  });

  it('that pods declare inline are on one machine, unless all are read-only', async () => {
    await inline('ada', { readOnly: true });
    const bob = machine('bob', 'ext4');
    assert.match(whyNot(await bob.bring(await inline('bob'))), /a pod on node ada uses the same/);
    assert.deepEqual(bob.state.calls, []);
    valueOf(await bob.bring(await inline('bob', { lun: 2 })));
    valueOf(await bob.bring(await inline('bob', { readOnly: true })));
  });

  it('for several machines are read-only, except for block devices', async () => {
    const ada = machine('ada', 'xfs');
    const shared = await claimed({}, { accessModes: ['ReadWriteOnce', 'ReadOnlyMany'] });
    assert.match(whyNot(await ada.bring(shared)), /writing would corrupt.*only ReadWriteOnce/);
    const place = valueOf(await ada.bring({ ...shared, isReadOnly: true }));
    assert.deepEqual(ada.state.calls, ['connect', 'if empty undefined', 'mount xfs,ro']);
    assert.deepEqual([place.isOwned, ada.state.disk?.isReadOnly, holders()], [false, true, []]);

    const block = await claimed({}, { accessModes: ['ReadWriteMany'], volumeMode: 'Block' });
    const bob = machine('bob');
    const device = { path: '/dev/sda', isDevice: true, isOwned: false };
    assert.deepEqual(valueOf(await bob.bring(block)), device);
    assert.deepEqual([bob.state.calls, bob.state.disk?.isReadOnly], [['connect'], false]);
  });

  it('are not reformatted if their file system has another type than requested', async () => {
    const refused = await machine('ada', 'ext4').bring(await claimed({ fsType: 'xfs' }));
    assert.match(whyNot(refused), /holds ext4, but fsType is xfs/);
  });

  it('are reached at each portal once', async () => {
    const ada = machine('ada');
    const portals = ['10.0.0.1:3260', 'san.example:3261', 'fd00::7', '[fd00::8]:1'];
    valueOf(await ada.bring(await claimed({ portals })));
    const all = ['10.0.0.1:3260', 'san.example:3261', '[fd00::7]:3260', '[fd00::8]:1'];
    assert.deepEqual(ada.state.disk?.portals, all);
  });

  it('have no names that could be read as paths, options or extra lines', async () => {
    const ada = machine('ada');
    for (const wrong of [
      { iqn: 'iqn.2026-01.test:../../etc' },
      { portals: ['--help'] },
      { targetPortal: 'a\nb' },
      { iscsiInterface: '/etc/shadow' },
      { fsType: '../sh' },
    ]) {
      assert.match(
        whyNot(await ada.bring(await claimed(wrong))),
        /may contain only letters|must be HOST/,
      );
    }
    assert.deepEqual(ada.state.calls, []);
  });

  it('get passwords from a Secret, which is not recorded, and for an inline volume is in the pod’s namespace', async () => {
    const put = (texts: Readonly<Record<string, string>>) =>
      objects.put('Secret', {
        metadata: { name: 'chap' },
        data: Object.fromEntries(
          Object.entries(texts).map(([key, text]) => [`node.session.auth.${key}`, btoa(text)]),
        ),
      });
    const ada = machine('ada');
    const secretRef = { name: 'chap', namespace: 'other' };
    const asked = await inline('ada', { chapAuthSession: true, secretRef });
    assert.match(whyNot(await ada.bring(asked)), /secret "chap" .* is not in namespace default/);
    await put({ username: 'ada', password: 'hidden\n' });
    assert.match(whyNot(await ada.bring(asked)), /key node.session.auth.password, without spaces/);
    await put({ username: 'ada', password: 'hidden', username_in: 'san', password_in: 'theirs' });
    valueOf(await ada.bring(asked));
    assert.deepEqual(ada.state.disk?.own, { user: 'ada', password: 'hidden' });
    assert.deepEqual(ada.state.disk?.theirs, { user: 'san', password: 'theirs' });

    const [proven, stranger] = [asked, await inline('ada')].map((one) =>
      valueOf(ada.volumeFor(one)),
    );
    assert.doesNotMatch(JSON.stringify(proven), /hidden|theirs/);
    assert.equal(stranger!.id, proven!.id, 'one disk is never mounted twice');
    assert.notDeepEqual(stranger!.details, proven!.details, 'and not shared without its password');
  });
});

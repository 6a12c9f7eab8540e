// Directories of NFS servers: mounted once for all pods that want the same, with the options of their volume.

import assert from 'node:assert/strict';
import type { PersistentVolumeSpec } from 'kubernetes-types/core/v1.d.ts';
import { createNfsVolumes } from '../../../../../actors/node/storage/nfs/nfs-volumes.ts';
import type { MountedSource } from '../../../../../actors/node/containers/volumes/volume-mounts.ts';
import { ok } from '../../../../../runtime/index.ts';
import { valueOf } from '../../containers/driver-compliance.ts';
import { asStored } from '../../../../stored-objects.ts';

describe('NFS volumes', () => {
  const pod = { metadata: { name: 'web', uid: 'uid-web' } };
  const mounted: MountedSource[] = [];
  const nfs = createNfsVolumes({
    mount: (source) => {
      mounted.push(source);
      return Promise.resolve(ok(`/mounts/${source.id}`));
    },
    unmount: () => Promise.resolve(ok(undefined)),
  });
  const ask = (spec: PersistentVolumeSpec, isClaim = true) => ({
    pod: asStored(pod),
    name: 'data',
    source: spec,
    ...(isClaim && { volume: asStored({ metadata: { name: 'pv' }, spec }) }),
    isReadOnly: false,
  });
  const bring = async (spec: PersistentVolumeSpec, isClaim?: boolean) => {
    const asked = ask(spec, isClaim);
    const volume = valueOf(nfs.volumeFor(asked)!);
    const place = valueOf(await nfs.attach(volume, asked));
    assert.deepEqual(place, { path: `/mounts/${volume.id}`, isOwned: false });
    const { type, source, options } = mounted.at(-1)!;
    return [type, source, options.join()];
  };

  it('are mounted as mount.nfs wants it', async () => {
    const source = { server: 'files.example', path: '/srv/web' };
    assert.deepEqual(await bring({ nfs: source }, false), ['nfs', 'files.example:/srv/web', '']);
    const mountOptions = ['vers=4.2', 'soft'];
    const spec = { nfs: { ...source, readOnly: true }, mountOptions };
    assert.deepEqual(await bring(spec), ['nfs', 'files.example:/srv/web', 'ro,vers=4.2,soft']);
    const [, address] = await bring({ nfs: { server: 'fd00::7', path: '/' } });
    assert.equal(address, '[fd00::7]:/');
  });

  it('are mounted before the pod starts, even if their options ask for a background mount', async () => {
    const mountOptions = ['bg,soft', 'bg'];
    const [, , options] = await bring({ nfs: { server: 'a', path: '/b' }, mountOptions });
    assert.equal(options, 'soft');
  });

  it('are shared by pods that want the same, and by no others', () => {
    const idOf = (spec: PersistentVolumeSpec): string => valueOf(nfs.volumeFor(ask(spec))!).id;
    const source = { server: 'a', path: '/b' };
    assert.equal(idOf({ nfs: source }), idOf({ nfs: source, mountOptions: [] }));
    assert.notEqual(idOf({ nfs: source }), idOf({ nfs: { ...source, readOnly: true } }));
    assert.equal(nfs.volumeFor(ask({ hostPath: { path: '/' } })), undefined);
  });
});

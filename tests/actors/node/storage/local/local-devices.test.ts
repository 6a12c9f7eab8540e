// Local volumes that are block devices: which paths count as such, and when a disk is formatted.

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PersistentVolumeSpec } from 'kubernetes-types/core/v1.d.ts';
import { nodeBlockDevices } from '../../../../../actors/node/containers/volumes/disk/device-format.ts';
import type { VolumeMounts } from '../../../../../actors/node/containers/volumes/volume-mounts.ts';
import { createLocalDevices } from '../../../../../actors/node/storage/local/local-devices.ts';
import type { RequestedVolume } from '../../../../../actors/objects/storage/volume-attacher.ts';
import { ok } from '../../../../../runtime/index.ts';
import { needsLinux } from '../../../../skip-because.ts';
import { valueOf } from '../../containers/driver-compliance.ts';

/** What happens to a disk that holds the file system `found`. */
async function attach(
  spec: PersistentVolumeSpec,
  found?: string,
  isReadOnly = false,
): Promise<readonly string[] | undefined> {
  const calls: string[] = [];
  const attacher = createLocalDevices({
    fileSystem: (_device, forEmpty) => {
      if (found === undefined) calls.push(`format ${forEmpty}`);
      return Promise.resolve(ok(found ?? forEmpty!));
    },
    isDirectory: nodeBlockDevices.isDirectory,
    mounts: {
      mount: ({ type, source, options }) => {
        calls.push(`mount ${[source, type, ...options].join(' ')}`);
        return Promise.resolve(ok('/mounted'));
      },
      unmount: () => Promise.resolve(ok(undefined)),
    },
  });
  const asked = { volume: { spec }, isReadOnly } as RequestedVolume;
  const volume = attacher.volumeFor(asked);
  if (volume === undefined) return undefined;
  const attached = await attacher.attach(valueOf(volume), asked);
  return [...calls, attached.ok ? attached.value.path : attached.error.code];
}

describe('a local volume', () => {
  const local = { path: '/dev/disk/by-id/one' };

  it('is a directory unless its path is that of a device', async () => {
    assert.deepEqual(await attach({ local: { path: '/dev/fd' } }), ['/dev/fd']);
    for (const path of ['/mnt/data', '/development']) {
      assert.equal(await attach({ local: { path } }), undefined, path);
    }
  });

  it('is formatted only if it is empty, and mounted with its options', async () => {
    assert.deepEqual(await attach({ local }), [
      'format ext4',
      `mount ${local.path} ext4`,
      '/mounted',
    ]);
    assert.deepEqual(await attach({ local, mountOptions: ['noatime'] }, 'xfs'), [
      `mount ${local.path} xfs noatime`,
      '/mounted',
    ]);
  });

  it('is not formatted for a pod that only reads it', async () => {
    assert.equal((await attach({ local }, undefined, true))![0], 'format undefined');
  });

  it('is not formatted if it holds data without a signature', async function () {
    needsLinux(this);
    const directory = mkdtempSync(join(tmpdir(), 'skein-disk-test-'));
    try {
      const path = join(directory, 'disk');
      const content = Buffer.concat([
        Buffer.alloc(1 << 20),
        Buffer.from('data'),
        Buffer.alloc(7 << 20),
      ]);
      writeFileSync(path, content);
      const attacher = createLocalDevices({
        fileSystem: (_device, ...rest) => nodeBlockDevices.fileSystem(path, ...rest),
        isDirectory: nodeBlockDevices.isDirectory,
        mounts: {} as VolumeMounts,
      });
      const asked = { volume: { spec: { local } } } as RequestedVolume;
      const attached = await attacher.attach(valueOf(attacher.volumeFor(asked)!), asked);
      assert.equal(attached.ok, false);
      assert.ok(readFileSync(path).equals(content));
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it('is left alone if it holds another file system, or is used as a raw device', async () => {
    assert.deepEqual(await attach({ local: { ...local, fsType: 'ext4' } }, 'xfs'), ['invalid']);
    assert.deepEqual(await attach({ local, volumeMode: 'Block' }), [local.path]);
  });
});

// The directories that drivers share with a node, with a volume in one of them whose server never answers.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openSharedDirectories } from '../../../../../actors/node/storage/csi/shared-directories.ts';
import { unmountBelow } from '../../../../../actors/node/containers/volumes/disk/mount-table.ts';
import { valueOf } from '../../containers/driver-compliance.ts';
import { needsMounts } from '../../containers/volumes/disk-harness.ts';
import { mountHung } from '../../containers/volumes/hung-mount.ts';
import { skipBecause } from '../../../../skip-because.ts';

describe('directories that drivers share with a node', () => {
  let directory: string;
  let hangUp: (() => void) | undefined;

  before(function () {
    needsMounts(this);
  });
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-shared-'));
  });
  afterEach(async () => {
    await unmountBelow(directory);
    hangUp?.();
    rmSync(directory, { recursive: true });
  });

  it('are there for a volume that is mounted already, though its server never answers', async function () {
    const directories = openSharedDirectories(join(directory, 'plugins_registry'));
    const path = join(directory, 'plugins/kubernetes.io/csi/a/b/globalmount');
    hangUp = await mountHung(path);
    skipBecause(this, 'file system that hangs', hangUp === undefined ? 'no FUSE' : undefined);
    valueOf(await directories.make(path));
  });
});

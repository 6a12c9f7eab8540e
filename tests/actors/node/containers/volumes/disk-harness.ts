// A disk for volumes in a directory of its own that must leave nothing behind, mounts neither.

import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNodeVolumeDisk } from '../../../../../actors/node/containers/volumes/disk/node-volume-disk.ts';
import { mountsBelow } from '../../../../../actors/node/containers/volumes/disk/mount-table.ts';
import type { VolumeDisk } from '../../../../../actors/node/containers/volumes/volume-disk.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { valueOf } from '../driver-compliance.ts';
import { needsLinux, needsRoot } from '../../../../skip-because.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

export interface DiskHarness {
  readonly disk: VolumeDisk;
  /** Where the test may put what is outside of all volumes. */
  readonly outside: string;
  /** The disk's own. */
  readonly directory: string;
  /** As a peer that starts again finds it. */
  readonly reopen: () => VolumeDisk;
  readonly close: () => Promise<void>;
}

export const isRoot = process.getuid?.() === 0;

/** Tests of what only root on Linux can have. */
export function needsMounts(test: Mocha.Context): void {
  needsLinux(test);
  needsRoot(test);
}

export function makeDiskHarness(isMounted = true): DiskHarness {
  const outside = mkdtempSync(join(tmpdir(), 'skein-volumes-'));
  chmodSync(outside, 0o755);
  const directory = join(outside, 'volumes');
  const log = createRingLogger(createSystemClock());
  const reopen = (): VolumeDisk => createNodeVolumeDisk({ directory, isMounted, log });
  const disk = reopen();
  return {
    disk,
    outside,
    directory,
    reopen,
    close: async () => {
      for (const uid of valueOf(await disk.pods())) valueOf(await disk.remove(uid));
      for (const { id } of valueOf(await disk.trash.list())) valueOf(await disk.trash.erase(id));
      await disk.close();
      assert.deepEqual(await mountsBelow(outside), []);
      assert.ok(!existsSync(directory), 'the disk leaves an empty directory');
      rmSync(outside, { recursive: true });
    },
  };
}

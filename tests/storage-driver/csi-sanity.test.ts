// Runs csi-sanity against the test driver, so that nodes are tested with a driver that conforms to the Container
// Storage Interface.

import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { needsMounts } from '../actors/node/containers/volumes/disk-harness.ts';
import { createDriverStore } from './driver-store.ts';
import { startDriver } from './driver-server.ts';
import { skipBecause } from '../skip-because.ts';

describe('the storage driver of the tests', () => {
  const program = process.env['CSI_SANITY'];

  before(function () {
    needsMounts(this);
    skipBecause(
      this,
      'csi-sanity',
      program === undefined ? 'CSI_SANITY does not name it' : undefined,
    );
  });

  for (const kind of ['mount', 'block']) {
    it(`keeps to the Container Storage Interface with volumes of type ${kind}`, async () => {
      const directory = mkdtempSync(join(tmpdir(), 'skein-sanity-'));
      const store = createDriverStore(join(directory, 'volumes'));
      const machine = { name: 'test.skein.dev', store, nodeId: 'n1', nodeIds: ['n1'] };
      const driver = await startDriver(machine, join(directory, 'csi.sock'));
      try {
        await promisify(execFile)(program!, [
          `-csi.endpoint=${driver.socket}`,
          `-csi.mountdir=${join(directory, 'target')}`,
          `-csi.stagingdir=${join(directory, 'staging')}`,
          `-csi.testvolumeaccesstype=${kind}`,
          '-csi.testvolumesize=1048576',
          '-csi.testvolumeexpandsize=2097152',
          '-ginkgo.no-color',
        ]).catch(({ stdout = '' }: { readonly stdout?: string }) => {
          throw new Error(stdout.slice(-20_000));
        });
      } finally {
        driver.stop();
        rmSync(directory, { recursive: true });
      }
    });
  }
});

// A peer removes the pods that it finds only if it is started with another container driver.

import { deepEqual } from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hostDrivers } from '../../../../../actors/peer/host/adapters/containers-adapters.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

describe('a peer that starts again with the same driver', () => {
  let root: string;
  before(() => (root = mkdtempSync(join(tmpdir(), 'skein-drivers-'))));
  after(() => rmSync(root, { recursive: true }));

  it('announces no removal of pods', async () => {
    const log = createRingLogger(createSystemClock());
    const paths = {
      pods: join(root, 'pods'),
      engine: join(root, 'engine'),
      drivers: join(root, 'drivers.json'),
    };
    const start = () =>
      hostDrivers(
        { drivers: ['process'], log },
        { peer: 'one', address: () => '127.0.0.1', sockets: [], paths },
      );
    await start();
    await start();
    deepEqual(
      log.lines().filter(({ level }) => level === 'warn'),
      [],
    );
  });
});

// Image builds with the real Buildah, and the choice of a builder.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findBuilder } from '../../cli/compose/build/builder.ts';
import type { Terminal } from '../../cli/shell/terminal.ts';
import { missingPackages } from '../debian-packages.ts';
import { skipBecause } from '../skip-because.ts';
import { containersSetup, testBuilder } from './builder-compliance.ts';
import { machineTrouble } from './machine.ts';

describe('builds with Buildah', () => {
  let directory: string | undefined;
  before(async function () {
    const missing = missingPackages([{ name: 'buildah', holds: '/usr/bin/buildah' }]);
    skipBecause(this, 'Buildah', missing ?? (await machineTrouble()));
    directory = mkdtempSync(join(tmpdir(), 'skein-buildah-'));
  });
  after(() => directory && rmSync(directory, { recursive: true }));

  testBuilder('buildah', () => containersSetup(directory!));

  const terminalWith = (environment: object): Terminal =>
    ({ environment, interrupted: new AbortController().signal }) as Terminal;

  it('is not left to a Docker client without an engine', async () => {
    const { environment } = containersSetup(directory!);
    const terminal = terminalWith({ ...environment, DOCKER_HOST: `unix://${directory}/none.sock` });
    assert.notEqual((await findBuilder(terminal, undefined)).name, 'docker');
  });

  it('names every builder that was tried if none is installed', async () => {
    const terminal = terminalWith({ PATH: directory });
    await assert.rejects(
      findBuilder(terminal, undefined),
      /docker: not.*podman: not.*buildah: not/s,
    );
    await assert.rejects(findBuilder(terminal, 'kaniko'), { exitCode: 2 });
  });
});

// What the program does when its standard output is closed or full.

import { deepEqual, equal } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { PROGRAM } from '../program.ts';
import { startApiServer, type ApiServer } from './api-server.ts';
import { needsLinux } from '../skip-because.ts';

const NAMES = ['a', 'b', 'c', 'd'];

describe('a command whose output cannot be written', () => {
  let api: ApiServer;
  beforeEach(async () => {
    api = await startApiServer();
    for (const name of NAMES) await api.skein(['create', 'configmap', name]);
  });
  afterEach(() => api.close());

  /** Resolves with the exit code. A pipe is closed before the program writes to it. */
  async function run(line: readonly string[], output: 'pipe' | number): Promise<unknown> {
    const child = spawn(process.execPath, [PROGRAM, ...line], {
      env: { SKEIN_KUBECONFIG: join(api.directory, 'kubeconfig') },
      stdio: ['ignore', output, 'ignore'],
    });
    child.stdout?.destroy();
    return (await once(child, 'exit'))[0];
  }

  const labelAll = ['label', 'configmaps', ...NAMES, 'seen=yes'];
  const listLabelled = async (): Promise<readonly string[]> => {
    const { out } = await api.skein(['get', 'configmaps', '-l', 'seen=yes', '-o', 'name']);
    return out.match(/(?<=\/)\w+/g) ?? [];
  };

  it('finishes its changes when nobody reads, as before `head -1`', async () => {
    equal(await run(labelAll, 'pipe'), 0);
    deepEqual(await listLabelled(), NAMES);
  });

  it('keeps the exit code of a later failure', async () => {
    equal(await run(['label', 'configmaps', ...NAMES, 'missing', 'seen=yes'], 'pipe'), 1);
  });

  it('finishes its changes on a full disk, and then fails', async function () {
    needsLinux(this);
    const full = openSync('/dev/full', 'w');
    equal(await run(labelAll, full).finally(() => closeSync(full)), 1);
    deepEqual(await listLabelled(), NAMES);
  });

  it('ends if it only watches', async () => {
    equal(await run(['get', 'configmaps', '--watch'], 'pipe'), 0);
  });
});

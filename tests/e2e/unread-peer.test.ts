// A peer whose output cannot be written: its log is on a full disk, or goes to a pipe without a reader.

import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { somePorts } from '../some-ports.ts';
import { PROGRAM } from '../program.ts';
import { skein, temporaryDirectory } from './cluster.ts';
import { skipBecause } from '../skip-because.ts';

const FULL = '/dev/full';

describe('a peer that nobody can read', () => {
  let data: string;
  let remove: () => void;
  let words: readonly string[];

  beforeEach(async () => {
    const made = temporaryDirectory();
    ({ remove } = made);
    data = join(made.path, 'data');
    const [mesh, api] = (await somePorts(2)) as [number, number];
    words = [
      PROGRAM,
      'up',
      `--data=${data}`,
      '--driver=process',
      '--log-level=debug',
      `--mesh-listen=127.0.0.1:${mesh}`,
      `--api-listen=127.0.0.1:${api}`,
    ];
  });
  afterEach(() => remove());

  const works = async (peer: ChildProcess): Promise<void> => {
    const kubeconfig = join(data, 'kubeconfig');
    const answers = async (): Promise<boolean> =>
      existsSync(kubeconfig) &&
      (await skein(['get', 'nodes', '--kubeconfig', kubeconfig])).code === 0;
    while (!(await answers())) {
      assert.equal(peer.exitCode, null, 'the peer has ended');
      await new Promise((inspect) => setTimeout(inspect, 50));
    }
    peer.kill('SIGTERM');
    assert.deepEqual(await once(peer, 'exit'), [0, null]);
  };

  it('works while the disk of its log is full', async function () {
    skipBecause(this, 'full disk', existsSync(FULL) ? undefined : `${FULL} is not there`);
    const log = openSync(FULL, 'w');
    const peer = spawn(process.execPath, words, { stdio: ['ignore', log, log] });
    closeSync(log);
    await works(peer);
  });

  it('works when whoever read its log has gone', async () => {
    const peer = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'pipe'] });
    peer.stdout.destroy();
    peer.stderr.destroy();
    await works(peer);
  });
});

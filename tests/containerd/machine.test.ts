// The machines that other tests build on: they run pods, and end without a trace.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { machinesOrSkip, startMachine, startMachines, tracesIn, type Machine } from './machine.ts';
import { until } from '../until.ts';

const run = promisify(execFile);

const ctr = (machine: Machine, ...words: readonly string[]): Promise<unknown> =>
  run('ctr', ['--address', machine.socket, '--namespace', 'k8s.io', ...words]);

describe('machines for tests', function () {
  before(function () {
    return machinesOrSkip(this);
  });

  it('serve images and run them, and nothing is left when they are closed', async () => {
    const machine = await startMachine();
    try {
      assert.deepEqual(await machine.leftovers(), []);
      const image = machine.image('busybox:1');
      await ctr(machine, 'images', 'pull', '--plain-http', image);
      const runcRoot = join(machine.directory, 'runc');
      await ctr(
        machine,
        'run',
        '--detach',
        '--runc-root',
        runcRoot,
        image,
        'left',
        'sleep',
        '1000',
      );
      const isLeft = (): boolean =>
        tracesIn(machine.directory).some((line) => /^process \d+: sleep 1000$/.test(line));
      // The runtime's process becomes the program a moment after its start was reported.
      await until('the process has started', () => isLeft());
    } finally {
      await machine.close();
    }
    assert.ok(!existsSync(machine.directory));
    assert.deepEqual(await machine.leftovers(), []);
  });

  it('reach each other and nothing else', async () => {
    const [one, other] = await startMachines(2);
    try {
      const [program, ...words] = [...one!.inside, 'busybox', 'ping', '-c1', '-W2'];
      const ping = (address: string): Promise<unknown> => run(program, [...words, address]);
      await ping(other!.address);
      await assert.rejects(ping('192.0.2.1'));
    } finally {
      await Promise.all([one!.close(), other!.close()]);
    }
  });
});

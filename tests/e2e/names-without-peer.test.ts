// A pod goes on finding names while the peer of its machine is down, from a peer of another machine.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, temporaryDirectory, untilPods } from './cluster.ts';
import { startMachineZone } from './machine-zone.ts';
import type { MachineZone } from './machine-zone.ts';
import { eventually } from './small-zone.ts';

const run = promisify(execFile);

/** Looks a name up again and again, with one attempt each, and notes what it heard. */
const SEEK = `
const { appendFileSync } = require('node:fs');
const { lookup } = require('node:dns/promises');
(async () => {
  for (;;) {
    const heard = await lookup('kubernetes.default').then(({ address }) => address, ({ code }) => code);
    appendFileSync('/heard/names', heard + '\\n');
    await new Promise((resume) => setTimeout(resume, 50));
  }
})();
`;
const ADDRESS = '10.96.0.1';
const ENOUGH = 20;

const podOf = (image: string, directory: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'seeker' },
  spec: {
    nodeName: 'peer-1',
    terminationGracePeriodSeconds: 1,
    // Slow is not failed: all programs of a busy machine may stand still for a moment.
    dnsConfig: {
      options: [
        { name: 'attempts', value: '1' },
        { name: 'timeout', value: '30' },
      ],
    },
    volumes: [{ name: 'heard', hostPath: { path: directory } }],
    containers: [
      {
        name: 'main',
        image,
        command: ['node', '-e', SEEK],
        volumeMounts: [{ name: 'heard', mountPath: '/heard' }],
      },
    ],
  },
});

describe('names in a pod whose peer is killed', function () {
  const files = temporaryDirectory();
  let zone: MachineZone;

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(2, { hasPodNetwork: false });
    // The kernels of tests have no WireGuard, and frames over the mesh end with their peer.
    await doing(['network', 'set', '--trusted-lan', 'yes']);
    const pod = podOf(zone.machineOf('peer-1').image('node:1'), files.path);
    await doing(['apply', '-f', '-'], JSON.stringify(pod));
    await untilPods(zone.at('peer-1'), (all) => all.length === 1 && all.every(isReady));
    // A peer uses the LAN once it has seen that packets pass there. Answers need it as well as questions.
    for (const name of zone.names) {
      await eventually(
        () => others(name),
        (text) => text.includes('elements'),
      );
    }
  });
  after(async () => {
    await zone?.end();
    files.remove();
  });

  /** A busy machine may not answer in time. */
  const doing = (words: readonly string[], input?: string): Promise<unknown> =>
    eventually(
      () => zone.skein('peer-1', words, input),
      ({ code }) => code === 0,
    );
  const heard = (): readonly string[] => {
    const file = join(files.path, 'names');
    return existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : [];
  };
  /** Answers that came since there were so many, once there are enough after now. */
  const since = async (before: number): Promise<readonly string[]> => {
    const now = heard().length;
    await eventually(
      () => Promise.resolve(heard().length),
      (count) => count >= now + ENOUGH,
    );
    return heard().slice(before);
  };
  /** Machines that the kernel of one leads questions to when nobody listens there. */
  const others = async (name: string): Promise<string> => {
    const words = ['nft', 'list', 'map', 'ip', 'skein', 'other-names'];
    const [program = '', ...more] = [...zone.machineOf(name).inside, ...words];
    return (await run(program, more)).stdout;
  };

  /** But for the question that is under way when the peer ends or is back. */
  const assertFound = (answers: readonly string[]): void => {
    const failures = answers.filter((one) => one !== ADDRESS);
    assert.ok(failures.length <= 1, failures.join());
  };

  it('are found while it is down', async () => {
    await since(heard().length);
    const before = heard().length;
    await zone.kill('peer-1');
    assertFound(await since(before));
  });

  it('are found while it comes back', async () => {
    const before = heard().length;
    await zone.start('peer-1');
    assertFound(await since(before));
  });
});

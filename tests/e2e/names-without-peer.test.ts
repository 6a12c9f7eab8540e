// A pod keeps resolving DNS names while its machine's peer is down, through the peer of another machine.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, temporaryDirectory, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const run = promisify(execFile);

/** Resolves a name repeatedly, with one attempt each, and records the results. */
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
    // A slow response is not a failure: on a busy machine all processes may stall for a moment.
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
    // The test kernels have no WireGuard, and traffic tunnelled over the mesh stops with its peer.
    await doing(['network', 'set', '--trusted-lan', 'yes']);
    const pod = podOf(zone.machineOf('peer-1').image('node:1'), files.path);
    await doing(ALLOW_MACHINES);
    await doing(['apply', '-f', '-'], JSON.stringify(pod));
    await untilPods(zone.at('peer-1'), (all) => all.length === 1 && all.every(isReady));
    // A peer uses the LAN once it has seen packets pass there. Responses need the LAN as well as queries.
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
  const received = (): readonly string[] => {
    const file = join(files.path, 'names');
    return existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : [];
  };
  /** Waits for enough new results, and returns all results after the first `before`. */
  const since = async (before: number): Promise<readonly string[]> => {
    const now = received().length;
    await eventually(
      () => Promise.resolve(received().length),
      (count) => count >= now + ENOUGH,
    );
    return received().slice(before);
  };
  /** The machines to which this machine's kernel forwards DNS queries when nothing listens locally. */
  const others = async (name: string): Promise<string> => {
    const words = ['nft', 'list', 'map', 'ip', 'skein', 'other-names'];
    const [program = '', ...more] = [...zone.machineOf(name).inside, ...words];
    return (await run(program, more)).stdout;
  };

  /** The query that is in flight when the peer stops or returns may fail. */
  const assertFound = (answers: readonly string[]): void => {
    const failures = answers.filter((one) => one !== ADDRESS);
    assert.ok(failures.length <= 1, failures.join());
  };

  it('are found while it is down', async () => {
    await since(received().length);
    const before = received().length;
    await zone.kill('peer-1');
    assertFound(await since(before));
  });

  it('are found while it comes back', async () => {
    const before = received().length;
    await zone.start('peer-1');
    assertFound(await since(before));
  });
});

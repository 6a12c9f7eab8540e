// The doctor names engine versions that are known to be broken.

import assert from 'node:assert/strict';
import {
  brokenVersionCheck,
  execSignalCheck,
} from '../../../../actors/node/health/checks/broken-version-check.ts';
import type { Examination } from '../../../../actors/node/health/examination.ts';

describe('a broken engine version', () => {
  it('is reported only on machines that it affects', () => {
    const machines = [
      ['containerd://1.7.12', true],
      ['containerd://v1.6.20~ds1', true],
      ['containerd://1.7.2', false],
      ['containerd://1.7.16', true],
      ['containerd://2.1.9', true],
      ['cri-o://1.7.1', true],
    ] as const;
    const results = brokenVersionCheck({
      peers: machines.map(([name, confinesRunc]) => ({ name, machine: { confinesRunc } })),
      engineVersions: new Map(machines.map(([name]) => [name, name])),
    } as unknown as Examination);
    assert.deepEqual(
      results.flatMap(({ peers }) => peers),
      ['containerd://1.7.12', 'containerd://v1.6.20~ds1'],
    );
  });

  it('is one note for all machines whose kernel stacks the AppArmor labels of exec', () => {
    const peers = [true, undefined, true].map((stacksExecLabels, index) => ({
      name: `m${index}`,
      machine: { stacksExecLabels },
    }));
    const results = execSignalCheck({ peers } as unknown as Examination);
    assert.deepEqual(
      results.map((one) => [one.severity, one.peers]),
      [['note', ['m0', 'm2']]],
    );
  });
});

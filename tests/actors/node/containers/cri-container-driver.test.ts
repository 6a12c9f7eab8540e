// The cri driver under the compliance suite, with a real containerd.

import { machinesOrSkip, startMachine, type Machine } from '../../../containerd/machine.ts';
import { describeContainers } from './container-compliance.ts';
import { makeCriHarness } from './cri-driver-harness.ts';
import { describeDriver } from './driver-compliance.ts';
import { describePodStreams } from './pod-streams-suite.ts';

describe('with containerd', function () {
  let machine: Machine;
  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    machine = await startMachine();
  });
  after(() => machine?.close());

  describeDriver('cri', () => makeCriHarness(machine), { losesSandboxes: true });
  describeContainers('cri', () =>
    makeCriHarness(machine, { logFileBytes: 4_000, logCheckIntervalMs: 100 }),
  );
  for (const via of ['on this peer', 'through another peer'] as const) {
    describePodStreams(via, 'containers', () => makeCriHarness(machine));
  }
});

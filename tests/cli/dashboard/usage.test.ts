// Turns the resource usage of pods into a chart line for their workload.

import assert from 'node:assert/strict';
import { pathOf, podValues, usageOf, usagePaths } from '../../../cli/dashboard/usage.ts';
import type { Workload } from '../../../cli/dashboard/workloads.ts';

const workload = {
  namespace: 'shop',
  pods: [{ name: 'a' }, { name: 'b' }, { name: 'new' }],
} as unknown as Workload;

const answer = (namespace: string, pod: string, ...values: readonly [number, string][]) => ({
  metric: { namespace, pod },
  values,
});

describe('what a workload used', () => {
  it('is the sum of its pods at each moment', () => {
    const cpu = podValues({
      data: {
        result: [
          answer('shop', 'a', [120, '0.02'], [240, '0.03']),
          answer('shop', 'b', [240, '0.04']),
          answer('bank', 'a', [240, '7']),
        ],
      },
    });
    const memory = podValues({ data: { result: [answer('shop', 'b', [240, '2.34e9'])] } });
    const usage = usageOf(workload, cpu, memory);
    assert.deepEqual(usage.cpu, { points: [0.02, 0.07], now: '70 mCPU' });
    assert.equal(usage.memory?.now, '2.18 GiB');
    assert.equal(usageOf(workload, new Map(), new Map()).cpu, undefined);
  });

  it('is drawn from zero to its maximum', () => {
    assert.equal(pathOf([0, 1, 2], 10, 8), 'M0.0 8.0L5.0 4.0L10.0 0.0');
    assert.equal(pathOf([0], 10, 8), 'M0.0 8.0L10.0 8.0');
  });

  it('is queried at the same timestamps within two minutes', () => {
    assert.deepEqual(usagePaths(1_800_000_000_000), usagePaths(1_800_000_119_999));
    assert.match(usagePaths(1_800_000_000_000)[1], /start=1799996400&end=1800000000&step=120$/);
  });
});

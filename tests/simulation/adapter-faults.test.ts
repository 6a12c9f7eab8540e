// Pods, claims and deletions converge without a restart, after adapters were slow, threw or never answered.

import assert from 'node:assert/strict';
import { runAdapterStorm } from './geo/adapter-storm.ts';
import { formatReport } from './report.ts';
import { runScenario } from './scenario.ts';

describe('misbehaving adapters', () => {
  it('leave a cluster healed', async () => {
    const report = await runScenario({
      seed: 1_000,
      peers: 3,
      minutes: 0.5,
      hasAdapterFaults: true,
    });
    assert.deepEqual(report.wrongs, [], formatReport(report));
    assert.ok(report.faults['never call']! > 0, formatReport(report));
  });

  // This seed once found that a zone whose dial had thrown was never dialled again.
  it('leave a geo-replicated database running and protected', async () => {
    assert.deepEqual(await runAdapterStorm(4, 'StatefulSet'), []);
  });
});

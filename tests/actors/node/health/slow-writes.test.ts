// What the doctor and the metrics say about slow writes to the Raft log.

import assert from 'node:assert/strict';
import { slowWriteCheck } from '../../../../actors/node/health/checks/disk-check.ts';
import type { Examination } from '../../../../actors/node/health/examination.ts';
import { peerReportOf, readPeerReport } from '../../../../actors/node/health/peer-report.ts';
import { replicaMetrics } from '../../../../actors/node/metrics/telemetry/peer/peer-metrics.ts';
import type { StoreStatus } from '../../../../consensus/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const statusWith = (hangingMs: number, recent: number): StoreStatus => ({
  ...createMemoryStore().status(),
  slowDisk: { hangingMs, recent, total: 7, longestMs: 9_000 },
});

function severities(status: StoreStatus): readonly string[] {
  const mesh = { self: 'a', links: () => [], member: () => undefined };
  const source = { name: 'a', version: '1', mesh, store: { status: () => status } };
  const examination = {
    peers: [readPeerReport(peerReportOf(source, 0, 0))],
  } as unknown as Examination;
  return slowWriteCheck(examination).map(({ severity }) => severity);
}

describe('slow writes to the Raft log', () => {
  it('are a fault while one hangs or they recur, and a note for ten minutes otherwise', () => {
    assert.deepEqual(severities(statusWith(9_000, 1)), ['fault']);
    assert.deepEqual(severities(statusWith(0, 3)), ['fault']);
    assert.deepEqual(severities(statusWith(0, 1)), ['note']);
    assert.deepEqual(severities(statusWith(0, 0)), []);
  });

  it('are in the metrics', () => {
    const families = replicaMetrics('a', statusWith(9_000, 1));
    const valueOf = (metric: string) =>
      families.find(({ name }) => name === metric)?.samples[0]?.value;
    assert.equal(valueOf('skein_raft_hanging_write_seconds'), 9);
    assert.equal(valueOf('skein_raft_slow_writes_total'), 7);
  });
});

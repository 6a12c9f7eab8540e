// Finds disks with slow fsync: every write in the zone waits for the disks of a majority of its voters.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

/** Thresholds for fsync latency. Above the first, a zone feels slow; above the second, elections and leases suffer. */
const SLOW_MS = 25;
const BAD_MS = 150;

/** This many slow writes in ten minutes indicate a persistent problem. */
const REPEATED_WRITES = 3;

const REMEDY = 'put the data directory on an SSD that other programs do not keep busy';

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

/** Reports past slow writes to the Raft log, which a measurement during `skein doctor` would miss. */
export const slowWriteCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, slowDisk }): readonly CheckResult[] => {
    if (slowDisk === undefined || slowDisk.recent === 0) return [];
    const { hangingMs, recent, longestMs } = slowDisk;
    const writes = recent === 1 ? 'a slow write' : `${recent} slow writes`;
    return [
      {
        check: 'slow writes',
        severity: hangingMs > 0 || recent >= REPEATED_WRITES ? 'fault' : 'note',
        peers: [name],
        sentence:
          hangingMs > 0
            ? `the disk of ${name} hangs: a write to the Raft log has waited for ${seconds(hangingMs)}`
            : `the disk of ${name} had ${writes} to the Raft log in the last ten minutes, of up to ${seconds(longestMs)}`,
        remedy: `look for I/O errors in its kernel log, and ${REMEDY}`,
      },
    ];
  });

export const diskCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) => {
    const syncMs = machine?.syncMs ?? 0;
    if (syncMs < SLOW_MS) return [];
    return [
      {
        check: 'disk',
        severity: syncMs < BAD_MS ? 'note' : 'fault',
        peers: [name],
        sentence: `the disk of ${name} takes ${Math.round(syncMs)} ms to sync a small write`,
        remedy: REMEDY,
      },
    ];
  });

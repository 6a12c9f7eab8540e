// Finds machines whose clock differs from most others, which confuses certificates, leases and logs.

import type { Check } from '../examination.ts';

/** The tolerated clock skew. A machine with time synchronisation stays far below this. */
const TOLERATED_MS = 1_000;

/** Without a time service, a clock that is right now will drift eventually. */
export const timeServiceCheck: Check = ({ peers }) =>
  peers
    .filter(({ machine }) => machine?.isTimeSet === false)
    .map(({ name }) => ({
      check: 'clocks',
      severity: 'note',
      peers: [name],
      sentence: `the clock of ${name} is not synchronised by a time service`,
      remedy: 'install one (systemd-timesyncd or chrony), and let it reach its servers',
    }));

export const clockCheck: Check = ({ peers }) => {
  const sorted = peers.map(({ aheadMs }) => aheadMs).sort((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)] ?? 0;
  return peers
    .filter(({ aheadMs, inexactMs }) => Math.abs(aheadMs - median) - inexactMs > TOLERATED_MS)
    .map(({ name, aheadMs }) => {
      const seconds = (Math.abs(aheadMs - median) / 1_000).toFixed(1);
      const where = aheadMs > median ? 'ahead of' : 'behind';
      return {
        check: 'clocks',
        severity: 'fault',
        peers: [name],
        sentence: `the clock of ${name} is ${seconds} s ${where} those of most peers`,
        remedy: 'synchronise it with a time service (NTP) on that machine',
      };
    });
};

// Finds machines that lose pod log lines or cannot export them, and machines whose log archive is too small to hold one day.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;

export const logCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }): readonly CheckResult[] => {
    const { logs = 0, deletedAgeMs = DAY_MS, largest = [] } = machine?.logLosses ?? {};
    const finding = { check: 'logs', peers: [name] };
    const lost: CheckResult = {
      ...finding,
      severity: 'fault',
      sentence: `${name} lost lines of ${logs === 1 ? 'a log' : `${logs} logs`} in the last hour: its disk was full, or pods wrote faster than it could compress`,
      remedy: `free up space on its disk; skein logs --all --node ${name} --grep skein: --since 1h shows where lines are missing`,
    };
    const hours = Math.max(1, Math.round(deletedAgeMs / HOUR_MS));
    const users = largest.map(
      ({ namespace, bytes }) => `${namespace} (${Math.ceil(bytes / 2 ** 20)} MiB)`,
    );
    const whose =
      users.length === 0 ? '' : `; most logs come from the namespaces ${users.join(', ')}`;
    const short: CheckResult = {
      ...finding,
      severity: 'note',
      sentence: `${name} had to delete logs that were ${hours === 1 ? 'an hour' : `${hours} hours`} old, to free up space${whose}`,
      remedy: 'start it with a larger --log-budget, or let pods write less',
    };
    const unsent: CheckResult = {
      ...finding,
      severity: 'fault',
      sentence: `on ${name}, ${machine?.logExport}`,
      remedy:
        'check Loki, its limits, and the file of --log-export; skein logs still has the lines',
    };
    return [
      ...(logs > 0 ? [lost] : []),
      ...(machine?.logExport === undefined ? [] : [unsent]),
      ...(deletedAgeMs < DAY_MS ? [short] : []),
    ];
  });

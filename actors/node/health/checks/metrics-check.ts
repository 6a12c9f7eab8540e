// Finds metrics that are not recorded: pods that export none or too many, and disks that cannot be written.

import type { Check } from '../examination.ts';

export const metricsCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) =>
    (machine?.metrics ?? []).map((sentence) => ({
      check: 'metrics',
      severity: 'note' as const,
      peers: [name],
      sentence: `on ${name}, ${sentence}`,
      remedy: 'see docs/reference/metrics.md for what is collected, and how much',
    })),
  );

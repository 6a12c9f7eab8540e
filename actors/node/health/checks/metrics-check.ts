// Finds metrics that are not kept: pods that give none or too many, and disks that take none.

import type { Check } from '../finding.ts';

export const metricsCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) =>
    (machine?.metrics ?? []).map((sentence) => ({
      check: 'metrics',
      severity: 'note' as const,
      peers: [name],
      sentence: `on ${name}, ${sentence}`,
      remedy: 'see docs/guides/metrics.md for what is collected, and how much',
    })),
  );

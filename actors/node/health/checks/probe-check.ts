// Finds nodes on which pods cannot start, and repeats what failed in each node's last probe.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

export const probeCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) =>
    (machine?.lastProbe?.steps ?? []).flatMap(
      ({ name: about, outcome, message, remedy }): readonly CheckResult[] => {
        if (outcome !== 'failed' && outcome !== 'warning') return [];
        const again = `skein doctor --probe --node ${name}`;
        return [
          {
            check: 'probe',
            severity: outcome === 'failed' ? 'fault' : 'note',
            peers: [name],
            about,
            sentence: `in the last probe of ${name}, ${message}`,
            remedy: remedy === undefined ? again : `${remedy}; then ${again}`,
          },
        ];
      },
    ),
  );

export const sandboxCheck: Check = ({ sandboxFailures = [] }) =>
  sandboxFailures.map(({ node, pod, why }) => ({
    check: 'sandboxes',
    severity: 'fault',
    peers: [node],
    sentence: `no pod has started on ${node} since the sandbox of ${pod} failed: ${why}`,
    remedy: `skein doctor --probe --node ${node} shows whether the node or that pod is at fault`,
  }));

// Finds machines whose ephemeral port range overlaps the NodePort range.

import type { Check } from '../examination.ts';

/** Kubernetes' range for NodePorts. */
const FIRST = 30_000;
const LAST = 32_767;

export const portCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) => {
    const [from, to] = machine?.outgoingPorts ?? [LAST + 1, LAST + 1];
    const isNode = (machine?.engines ?? []).length > 0;
    if (!isNode || from > LAST || to < FIRST) return [];
    return [
      {
        check: 'ports',
        severity: 'note',
        peers: [name],
        sentence: `${name} uses ports ${from} to ${to} for outgoing connections, and ${FIRST} to ${LAST} are node ports of Services`,
        remedy: `sysctl -w net.ipv4.ip_local_port_range="${LAST + 1} 60999"`,
      },
    ];
  });

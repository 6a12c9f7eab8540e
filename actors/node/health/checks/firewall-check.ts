// Finds machines whose firewall denies by default, and has no rule for the peer's ports or for its pods.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

export const forwardingCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }): readonly CheckResult[] => {
    // Pods that run as processes need no forwarding, since their addresses are local to the machine.
    if (machine?.refusesForwarding !== true || !machine.engines.includes('cri')) return [];
    const { blockingChain: chain } = machine;
    if (chain !== undefined) {
      return [
        {
          check: 'forwarding',
          severity: 'fault',
          peers: [name],
          sentence: `the firewall of ${name} blocks forwarding (chain ${chain}): its pods cannot reach other pods`,
          remedy: `accept the pod range (skein network) there as source and as destination, for example with nft insert rule TABLE CHAIN ip saddr PODS accept comment skein, and the same with daddr; save that in the firewall's configuration`,
        },
      ];
    }
    return [
      {
        check: 'forwarding',
        severity: 'note',
        peers: [name],
        sentence: `the firewall of ${name} denies forwarded traffic: Services may not reach its pods`,
        remedy:
          'firewall-cmd --permanent --zone=trusted --add-source=PODS, with the pod range, then firewall-cmd --reload; with Docker and ufw the peer adds the rules itself within seconds',
      },
    ];
  });

export const firewallCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }) => {
    const ports = machine?.closedPorts ?? [];
    if (ports.length === 0) return [];
    return [
      {
        check: 'firewall',
        severity: 'note',
        peers: [name],
        sentence: `the firewall of ${name} denies by default and has no rule for port ${ports.join(' and ')}: the machine may be unreachable`,
        remedy: `open them: ufw allow ${ports.join(',')}/tcp, or firewall-cmd --permanent ${ports.map((port) => `--add-port=${port}/tcp`).join(' ')}; open the mesh port for UDP too`,
      },
    ];
  });

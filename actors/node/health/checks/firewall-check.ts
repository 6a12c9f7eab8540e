// Finds machines whose firewall denies by default, and has no rule for the peer's ports or for its pods.

import type { Check, Finding } from '../finding.ts';

export const forwardingCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }): readonly Finding[] => {
    // Processes are reached on the machine itself.
    if (machine?.refusesForwarding !== true || !machine.engines.includes('cri')) return [];
    const { blockingChain: chain } = machine;
    if (chain !== undefined) {
      return [
        {
          check: 'forwarding',
          severity: 'fault',
          peers: [name],
          sentence: `the firewall of ${name} forwards nothing (chain ${chain}): its pods reach no other pod`,
          remedy: `accept the range of pods (skein network) there as source and as destination, such as with nft insert rule TABLE CHAIN ip saddr PODS accept comment skein, and the same with daddr; keep that in the firewall's configuration`,
        },
      ];
    }
    return [
      {
        check: 'forwarding',
        severity: 'note',
        peers: [name],
        sentence: `the firewall of ${name} refuses what the machine passes on: Services may not reach its pods`,
        remedy: `firewall-cmd --permanent --zone=trusted --add-source=PODS, with the range of the pods, then firewall-cmd --reload; after Docker and ufw the peer lets it through by itself within seconds`,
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
        sentence: `the firewall of ${name} refuses by default and names no port ${ports.join(' and ')}: others may not reach it`,
        remedy: `open them: ufw allow ${ports.join(',')}/tcp, or firewall-cmd --permanent ${ports.map((port) => `--add-port=${port}/tcp`).join(' ')}; where peers talk, for UDP too`,
      },
    ];
  });

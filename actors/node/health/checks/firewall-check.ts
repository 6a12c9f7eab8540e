// Finds machines whose firewall denies by default, and has no rule for the peer's ports or for its pods.

import type { CheckResult } from '../../../objects/health/finding.ts';
import { OWN_TRAFFIC_MARK } from '../../../objects/routing/host-firewall.ts';
import type { Check } from '../examination.ts';
import { listText, openingRemedy, openingsOf } from '../../../objects/routing/firewall-remedies.ts';

function forwardingRemedy(kind: string | undefined): string {
  if (kind === 'firewalld') {
    return 'firewall-cmd --permanent --zone=trusted --add-source=PODS && firewall-cmd --reload, for each pod range that `skein network` shows';
  }
  if (kind === 'nftables') {
    return `add \`meta mark & ${OWN_TRAFFIC_MARK} != 0 accept comment skein\` to the forward and input chains in the nftables configuration, after your deny rules, and reload it`;
  }
  if (kind === undefined) {
    return 'accept the pod range (skein network) there as source and as destination';
  }
  return 'the peer adds its rules within seconds; if this lasts, look for nftables errors in its log';
}

export const forwardingCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }): readonly CheckResult[] => {
    // Pods that run as processes need no forwarding, since their addresses are local to the machine.
    if (machine?.refusesForwarding !== true || !machine.engines.includes('cri')) return [];
    const { blockingChain: chain } = machine;
    const remedy = forwardingRemedy(machine.firewall?.kind);
    if (chain !== undefined) {
      return [
        {
          check: 'forwarding',
          severity: 'fault',
          peers: [name],
          sentence: `the firewall of ${name} blocks forwarding (chain ${chain}): its pods cannot reach other pods`,
          remedy,
        },
      ];
    }
    return [
      {
        check: 'forwarding',
        severity: 'note',
        peers: [name],
        sentence: `the firewall of ${name} denies forwarded traffic: Services may not reach its pods`,
        remedy,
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
        sentence: `the firewall of ${name} denies by default and has no rule for ${ports.length > 1 ? 'ports' : 'port'} ${listText(ports)}: the machine may be unreachable`,
        remedy: openingRemedy(machine, openingsOf(ports, machine?.firewall?.meshPort)),
      },
    ];
  });

// Finds machines on which an engine cannot give pods a network, and says why.

import type { Check, Finding } from '../finding.ts';

export const podNetworkCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }): readonly Finding[] => {
    // Processes use the machine's own network.
    if (machine?.engines.includes('cri') !== true) return [];
    const fault = (sentence: string, remedy: string): Finding => ({
      check: 'pod network',
      severity: 'fault',
      peers: [name],
      sentence,
      remedy,
    });
    const { networks, forwards, serviceRange, podRange, podNetwork } = machine;
    const findings: Finding[] = [];
    if (podNetwork !== undefined) {
      const sentence = `pods of ${name} wait for a network: ${podNetwork}`;
      findings.push(fault(sentence, 'mend that; the peer tries again by itself'));
    }
    if (networks !== undefined && networks.programs === undefined) {
      const sentence = `${name} has no CNI programs: pods get no address`;
      findings.push(fault(sentence, 'install the package containernetworking-plugins'));
    }
    // A peer that manages the pod network enables forwarding itself.
    if (forwards === false && networks?.configurations !== 0) {
      const sentence = `the kernel of ${name} does not forward packets: its pods reach nobody elsewhere`;
      const remedy = 'sysctl -w net.ipv4.ip_forward=1, and the same line in /etc/sysctl.d/';
      findings.push(fault(sentence, remedy));
    }
    if (serviceRange !== undefined) {
      const sentence = `pods of ${name} reach Services neither by cluster address nor by name: ${serviceRange}`;
      findings.push(fault(sentence, 'mend that and start the peer again'));
    }
    if (podRange !== undefined) {
      const sentence = `${name} does not reach all pods of other machines: ${podRange}`;
      findings.push(fault(sentence, 'give that network other addresses, or take the machine out'));
    }
    return findings;
  });

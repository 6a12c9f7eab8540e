// Finds machines on which an engine cannot give pods a network, and says why.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

export const podNetworkCheck: Check = ({ peers }) =>
  peers.flatMap(({ name, machine }): readonly CheckResult[] => {
    // Processes use the machine's own network.
    if (machine?.engines.includes('cri') !== true) return [];
    const fault = (sentence: string, remedy: string): CheckResult => ({
      check: 'pod network',
      severity: 'fault',
      peers: [name],
      sentence,
      remedy,
    });
    const { networks, forwards, serviceRange, podRange, podNetwork } = machine;
    const findings: CheckResult[] = [];
    if (podNetwork !== undefined) {
      const sentence = `pods of ${name} wait for a network: ${podNetwork}`;
      findings.push(fault(sentence, 'fix the cause; the peer retries automatically'));
    }
    if (networks !== undefined && networks.programs === undefined) {
      const sentence = `${name} has no CNI plugins: pods get no address`;
      findings.push(fault(sentence, 'install the package containernetworking-plugins'));
    }
    // A peer that manages the pod network enables forwarding itself.
    if (forwards === false && networks?.configurations !== 0) {
      const sentence = `the kernel of ${name} does not forward packets: its pods cannot reach other machines`;
      const remedy = 'sysctl -w net.ipv4.ip_forward=1, and the same line in /etc/sysctl.d/';
      findings.push(fault(sentence, remedy));
    }
    if (serviceRange !== undefined) {
      const sentence = `pods of ${name} cannot reach Services by cluster IP or by name: ${serviceRange}`;
      findings.push(fault(sentence, 'fix the cause and restart the peer'));
    }
    if (podRange !== undefined) {
      const sentence = `${name} does not reach all pods of other machines: ${podRange}`;
      findings.push(
        fault(sentence, 'renumber that network, or remove the machine from the cluster'),
      );
    }
    return findings;
  });

// Finds replicated volumes whose data is on only one machine or is sent unencrypted, and machines that cannot hold volume replicas.

import type { CheckResult } from '../../../objects/health/finding.ts';
import { isPrivate } from '../../../objects/routing/machine-ports.ts';
import type { Check, Examination } from '../examination.ts';

function unencrypted({ peers, replicaPairs = [], trustsLan }: Examination): readonly CheckResult[] {
  const machines = new Map(peers.map(({ name, machine }) => [name, machine]));
  const isWired = (from: string, to: string): boolean =>
    machines.get(from)?.wiredReplicas?.includes(to) === true;
  return replicaPairs.flatMap(({ nodes, addresses }): readonly CheckResult[] => {
    const [one = '', other = ''] = nodes;
    // A machine that is down sends nothing, and the volume is reported as degraded.
    if (!nodes.every((node) => machines.get(node) !== undefined)) return [];
    if (isWired(one, other) && isWired(other, one)) return [];
    const isTrusted = trustsLan === true && addresses.every(isPrivate);
    const finding = { check: 'copies', peers: nodes };
    if (isTrusted) {
      const sentence = `${one} and ${other} replicate volumes unencrypted, over the trusted LAN`;
      return [{ ...finding, severity: 'note', sentence }];
    }
    const otherwise = addresses.every(isPrivate)
      ? 'if nobody else can read the LAN: skein network set --trusted-lan yes'
      : 'use a private network: skein install --internal-ip ADDRESS';
    return [
      {
        ...finding,
        severity: 'fault',
        sentence: `${one} and ${other} have no WireGuard path, without which the replicas of their volumes cannot connect`,
        remedy: `install wireguard-tools on both, and open the UDP ports of the pod network between them; or ${otherwise}`,
      },
    ];
  });
}

export const volumeReplicaCheck: Check = (examination) => [
  ...unencrypted(examination),
  ...(examination.lonely ?? []).map(({ claim, why }) => ({
    check: 'copies',
    severity: 'fault' as const,
    peers: [],
    about: claim,
    sentence: `claim ${claim} has one replica instead of two: ${why}`,
    remedy:
      'bring the other machine back, or set up a third one for volume replicas: see docs/concepts/storage.md',
  })),
  ...(examination.unfit ?? []).map(({ node, missing }) => {
    const [sentence, remedy] = missing.split(/: (.*)/, 2) as [string, string | undefined];
    return {
      check: 'copies',
      severity: 'note' as const,
      peers: [node],
      sentence: `${node} cannot store volume replicas: ${sentence}`,
      ...(remedy !== undefined && { remedy }),
    };
  }),
];

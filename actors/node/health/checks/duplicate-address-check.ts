// Finds machines whose Nodes have the same internal address, as after a floating address was taken for their own.

import { nodeAddress } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { CheckResult } from '../../../objects/health/finding.ts';
import { furtherAddressesOf } from '../../../objects/routing/further-addresses.ts';
import { isLoopback } from '../../../objects/routing/machine-ports.ts';
import type { Check, ExaminedPeer } from '../examination.ts';

const NAMED_LIMIT = 4;

interface Holder {
  readonly node: Stored<'Node'>;
  readonly peer: ExaminedPeer;
}

/** Peers of one machine share a kernel, and so need different mesh ports. Containers share it too, but not its ports. */
function areOnOneMachine(holders: readonly Holder[]): boolean {
  const kernels = new Set(holders.map(({ node }) => node.status?.nodeInfo?.bootID));
  const ports = new Set(holders.map(({ peer }) => peer.addresses[0]?.split(':').at(-1)));
  return kernels.size === 1 && ports.size === holders.length;
}

/** For each machine, the addresses that none of the others has. */
function alternatives(nodes: readonly Stored<'Node'>[]): readonly string[] {
  return nodes.slice(0, NAMED_LIMIT).flatMap((node) => {
    const taken = nodes.filter((other) => other !== node).flatMap(furtherAddressesOf);
    const own = furtherAddressesOf(node).filter((address) => !taken.includes(address));
    return own.length === 0
      ? []
      : `${node.metadata.name} has ${own.slice(0, NAMED_LIMIT).join(', ')}`;
  });
}

/** Only peers that answer count: another machine may get the address of one that is gone. */
export const duplicateAddressCheck: Check = ({ peers, nodes = [] }) => {
  const byName = new Map(nodes.map((node) => [node.metadata.name, node]));
  const byAddress = new Map<string, Holder[]>();
  for (const peer of peers) {
    const node = byName.get(peer.name);
    const address = node && nodeAddress(node, 'InternalIP');
    // A missing address is a finding of its own, and another one only stands in for it.
    if (!node || !address || isLoopback(address) || peer.machine?.missingAddress !== undefined)
      continue;
    (byAddress.get(address) ?? byAddress.set(address, []).get(address)!).push({ node, peer });
  }
  return [...byAddress].flatMap(([address, holders]): readonly CheckResult[] => {
    if (areOnOneMachine(holders)) return [];
    const names = holders.map(({ peer }) => peer.name);
    const others = alternatives(holders.map(({ node }) => node));
    return [
      {
        check: 'address',
        severity: 'fault',
        peers: names,
        about: address,
        sentence: `${names.slice(0, NAMED_LIMIT).join(', ')}${names.length > NAMED_LIMIT ? ' and others' : ''} have the same internal address ${address}, so traffic for one of them may reach another`,
        remedy: `on each of these machines, run skein install --internal-ip ADDRESS with an address that only it has${others.length === 0 ? '' : ` (${others.join('; ')})`}`,
      },
    ];
  });
};

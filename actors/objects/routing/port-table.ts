// Decides who owns a port at an address: the claim with the lowest ticket. All other claimants wait. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import { addressesOfNode, isExcludedFromBalancers, isLoopback } from './machine-ports.ts';
import { PROXY, type PortClaim } from './port-claims.ts';
import { claimKey, portKey, ticketsOf, type PortOrder } from './port-order.ts';

export interface AddressPort {
  readonly address: string;
  readonly protocol: string;
  readonly port: number;
}

export interface PortTable {
  readonly claims: readonly PortClaim[];
  readonly tickets: ReadonlyMap<string, number>;
  /** The ports with several claimants, by `portKey`, each with its claims in order. */
  readonly contested: ReadonlyMap<string, readonly PortClaim[]>;
  /** The other claimant that owns the port; undefined if the port is available to `claimant`. */
  readonly rivalOf: (claimant: string, wanted: AddressPort) => string | undefined;
  /** The addresses at which a claim asks for its port. */
  readonly addressesOf: (claim: PortClaim) => readonly string[];
}

export function portTableOf(
  claims: readonly PortClaim[],
  stored: PortOrder | undefined,
  listNodes: () => readonly Stored<'Node'>[],
): PortTable {
  const tickets = ticketsOf(claims, stored);
  const ticketOf = (claim: PortClaim): number => tickets.get(claimKey(claim)) ?? 0;
  const contested = new Map<string, PortClaim[]>();
  for (const claim of claims) {
    if (claim.rangeOwner !== undefined) continue;
    const key = portKey(claim);
    (contested.get(key) ?? contested.set(key, []).get(key)!).push(claim);
  }
  for (const [key, queue] of contested) {
    if (queue.every(({ claimant }) => claimant === queue[0]!.claimant)) contested.delete(key);
    else queue.sort((a, b) => ticketOf(a) - ticketOf(b));
  }
  let byAddress: ReadonlyMap<string, Stored<'Node'>> | undefined;
  const machines = (): ReadonlyMap<string, Stored<'Node'>> =>
    (byAddress ??= new Map(
      listNodes().flatMap((node) =>
        addressesOfNode(node).map((address) => [address, node] as const),
      ),
    ));
  const asksFor = (claim: PortClaim, address: string): boolean => {
    if (claim.address !== undefined) return claim.address === address;
    const node = machines().get(address);
    if (node === undefined) return false;
    if (claim.type === 'loadBalancer') return !isExcludedFromBalancers(node);
    // Machines with a loopback address run pods as plain processes, and their ingress proxy listens on other ports.
    if (claim.type === 'proxy') return !isLoopback(address);
    return claim.node === undefined || claim.node === node.metadata.name;
  };
  /**
   * Under release 0.2.0, other claimants could use the port on machines where a Service with the traffic policy `Local`
   * has no pod.
   */
  const isUnused = (claim: PortClaim, address: string): boolean =>
    ticketOf(claim) < 0 && claim.localAddresses?.includes(address) === false;
  return {
    claims,
    tickets,
    contested,
    rivalOf: (claimant, wanted) => {
      const { address } = wanted;
      const owner = contested
        .get(portKey(wanted))
        ?.find(
          (claim) =>
            asksFor(claim, address) && (claim.claimant === claimant || !isUnused(claim, address)),
        );
      const isExempt = claimant === PROXY && isLoopback(address);
      return isExempt || owner?.claimant === claimant ? undefined : owner?.claimant;
    },
    addressesOf: (claim) =>
      claim.address === undefined
        ? [...machines().keys()].filter((address) => asksFor(claim, address))
        : [claim.address],
  };
}

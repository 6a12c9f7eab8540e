// Selects the facts of a peer that the API shows, with the time when this peer learned them.

import type { NodeFacts } from '../../../mesh/index.ts';

/** These become fields of a Peer's status. */
export function publishedFacts(facts: NodeFacts, factsMs: number | undefined): object {
  const { unready, isCordoned } = facts;
  return {
    api: facts.api,
    nodeAddress: facts.nodeAddress,
    version: facts.version,
    protocol: facts.protocol,
    drivers: facts.drivers,
    price: facts.price,
    load: facts.load,
    capacity: facts.capacity,
    allocatable: facts.allocatable,
    allocated: facts.allocated,
    taints: facts.taints,
    ...(isCordoned === true && { unschedulable: true }),
    ...(unready !== undefined && { podsNotServing: unready }),
    ...(factsMs !== undefined && { factsTime: new Date(factsMs).toISOString() }),
  };
}

// Builds this zone's entry in the charter, from the keys in its store and the current addresses of its voters.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { ZoneEntry } from '../../objects/federation/charter.ts';
import { clusterKey, clusterRecord, readPeer } from '../../zone/pki/records.ts';
import { currentAddresses, observedAddresses } from '../../zone/federation/charter/own-entry.ts';

/** Errors: unavailable, in a zone without its own certificate authority. */
export function zoneEntry(
  { view, status }: Pick<Store, 'view' | 'status'>,
  mesh: Pick<Mesh, 'member'>,
): Result<ZoneEntry> {
  const record = view.get(clusterKey);
  if (record === undefined) {
    const sentence = 'this zone has no keys of its own, so it cannot be federated';
    return failed(new SkeinError('unavailable', sentence));
  }
  const { name, membershipKey, apiAuthority, next } = clusterRecord.decode(record);
  const voters = [...status().voters].sort().flatMap((peer) => mesh.member(peer) ?? []);
  const addresses = voters.flatMap(({ peer, addresses: gossiped, facts }) => {
    const recorded = readPeer(view, peer)?.addresses ?? [];
    return [...new Set([...observedAddresses(facts), ...currentAddresses(gossiped, recorded)])];
  });
  return ok({
    cluster: name,
    membershipKey,
    apiAuthority,
    ...(next !== undefined && {
      next: { membershipKey: next.membershipKey, apiAuthority: next.apiAuthority },
    }),
    addresses,
  });
}

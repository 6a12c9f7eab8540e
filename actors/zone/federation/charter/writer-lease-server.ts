// The granting side of writer leases: a lease in this zone's store for each node that writes in another zone or this one.

import { unchangedKey, type Store } from '../../../../consensus/index.ts';
import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import { charterKey } from '../../../objects/federation/charter.ts';
import {
  EXTENDED_WRITER_LEASE_MS,
  WRITER_LEASE_MS,
  type WriterLeaseRequest,
  type WriterLeaseResponse,
} from '../../../objects/federation/zone-writer-leases.ts';
import { primaryIn } from '../../../objects/federation/primary-record.ts';
import { hasWriterLease, writerGrantKey, writerLeasesPrefix } from './takeover-rule.ts';
import { mayHaveLostVotes, newestCharters, voteKey } from './vote.ts';

const STORE_TIMEOUT_MS = 3_500;

type HolderRequest = Exclude<WriterLeaseRequest, { action: 'inspect' }>;

const refusal = (why: string): Result<never> => failedWith('conflict', why);

/** A zone that has accepted a takeover grants nothing to the old writers, even before the takeover is decided. */
const isPrimary = (store: Store, zone: string, { namespace, takeover }: HolderRequest): boolean =>
  newestCharters(store.view).every((charter) => {
    const primary = primaryIn(charter, namespace);
    return primary?.zone === zone && (primary.takeover?.version ?? 0) === takeover;
  });

async function grant(
  store: Store,
  zone: string,
  request: HolderRequest,
  key: string,
): Promise<Result<unknown>> {
  const { view } = store;
  const isExtension = request.action === 'extend';
  const lease = await store.grantLease(isExtension ? EXTENDED_WRITER_LEASE_MS : WRITER_LEASE_MS);
  if (!lease.ok) return lease;
  // A takeover may have been accepted while the lease was granted. The comparisons below cover the time after this.
  if (!isPrimary(store, zone, request)) return refusal('another zone is taking over');
  const marker = writerGrantKey(request.namespace);
  const written = await store.transact({
    compare: [charterKey, voteKey, key, marker].map((one) => unchangedKey(view, one)),
    success: [
      { type: 'put', key, value: '', lease: lease.value.id },
      { type: 'put', key: marker, value: '' },
    ],
  });
  return !written.ok || written.value.succeeded ? written : refusal('its records have changed');
}

async function respond(
  store: Store,
  zone: string,
  request: WriterLeaseRequest,
): Promise<Result<WriterLeaseResponse>> {
  const { view } = store;
  // A stale view could miss a lease, or an accepted takeover.
  const current = await store.barrier(STORE_TIMEOUT_MS);
  if (!current.ok) return current;
  // Recovery may have dropped leases and votes that other zones still rely on.
  if (mayHaveLostVotes(view)) return refusal('its Raft log was recovered');
  if (request.action === 'inspect') {
    return hasWriterLease(view, request.namespace)
      ? refusal('a writer holds a lease')
      : ok({ type: 'free', revision: view.revision() });
  }
  if (!isPrimary(store, zone, request)) return refusal(`${zone} is not the primary zone`);
  const regularKey = `${writerLeasesPrefix(request.namespace)}${zone}/${request.peer}`;
  const extendedKey = `${regularKey}/extended`;
  const held = view.get(regularKey);
  const granted =
    request.action === 'renew' && held !== undefined
      ? await store.keepLease(held.lease, STORE_TIMEOUT_MS)
      : await grant(store, zone, request, request.action === 'renew' ? regularKey : extendedKey);
  if (!granted.ok) return granted;
  const extension = view.get(extendedKey)?.lease;
  // The holder names the extension by its id, so a delayed request cannot end a newer one.
  if (extension !== undefined && extension === request.release) await store.revokeLease(extension);
  return ok({ type: 'granted', extension });
}

export async function respondToWriterLease(
  store: Store,
  zone: string,
  request: WriterLeaseRequest,
): Promise<WriterLeaseResponse> {
  const response = await respond(store, zone, request);
  return response.ok ? response.value : { type: 'unable', why: response.error.message };
}

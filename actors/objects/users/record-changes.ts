// Writes the records of users and credentials, each by compare-and-swap.

import type { Store, TypedRecord } from '../../../consensus/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { inNameOf } from '../store/object-store.ts';
import type { Behalf } from '../store/write-origin.ts';
import { withRenewal } from './logins.ts';
import { credentialKey, credentialRecords, recordsUnder, userRecords } from './records.ts';
import type { CredentialRecord } from './records.ts';

export type RecordStore = Pick<Store, 'view' | 'transact' | 'barrier'>;

const ATTEMPTS_LIMIT = 8;
const CREDENTIALS_LIMIT = 10_000;
export const BARRIER_TIMEOUT_MS = 5_000;
/** How long a read waits for this peer to catch up. Without a quorum, it then uses this peer's replica. */
export const CATCH_UP_TIMEOUT_MS = 1_000;

/**
 * Replaces a record with the result of `change`, or deletes it if that is undefined. Without `behalf`, the peer writes
 * for itself. Errors: those of `change`, invalid (the format level is too low), unavailable, overloaded.
 */
export async function changeRecord<T>(
  store: RecordStore,
  record: TypedRecord<T>,
  change: (present: T | undefined) => Result<T | undefined>,
  behalf?: Behalf,
): Promise<Result<T | undefined>> {
  const current = await store.barrier(BARRIER_TIMEOUT_MS);
  if (!current.ok) return current;
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    const next = change(record.read(store.view));
    if (!next.ok) return next;
    const transaction = record.swap(store.view, next.value);
    if (transaction.success.length === 0) return next;
    const written = await store.transact(transaction, behalf && inNameOf(behalf));
    if (!written.ok) return written;
    if (written.value.succeeded) return next;
  }
  return failed(new SkeinError('overloaded', `${record.key} was changed concurrently: try again`));
}

/** Lists a credential, unless it is listed already. */
export const recordCredential = (
  store: RecordStore,
  id: string,
  record: CredentialRecord,
): Promise<Result<unknown>> =>
  changeRecord(store, credentialRecords.at(id), (present) => {
    if (present !== undefined) return ok(present);
    if (recordsUnder(store.view, credentialKey('')).length < CREDENTIALS_LIMIT) return ok(record);
    const why = `the zone has ${CREDENTIALS_LIMIT} tokens and certificates: reuse them, or wait until some have expired`;
    return failed(new SkeinError('overloaded', why));
  });

export const renewLogin = (
  store: RecordStore,
  { name, id }: { readonly name: string; readonly id: string },
  nowMs: number,
): Promise<Result<unknown>> =>
  changeRecord(store, userRecords.at(name), (user) => ok(user && withRenewal(user, id, nowMs)));

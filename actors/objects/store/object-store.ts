// Typed objects on top of the store: a view that follows it, and writes that fail if the object changed meanwhile.

import {
  absentKey,
  atRevision,
  OPERATIONS_LIMIT,
  type Compare,
  type KeyValue,
  type Operation,
  type Store,
  type StoreView,
  type Transaction,
  type WriteOptions,
} from '../../../consensus/index.ts';
import { failed, ok, SkeinError, type Clock } from '../../../runtime/index.ts';
import {
  admissionChange,
  admissionRevision,
  isConfiguring,
  isUnderAdmission,
  underAdmission,
} from './admission-record.ts';
import { recordDeletions } from '../federation/deletion-records.ts';
import { formatBehalf, type Behalf } from './write-origin.ts';
import { encodeObject } from './object-codec.ts';
import { formatObjectKey, objectKey, storeKey } from './object-keys.ts';
import { createObjectView, type FollowingView } from './object-view.ts';
import { gatedByView } from './view-gate.ts';
import type { Objects, ObjectWrite } from '../objects.ts';
import type { ObjectKey } from '../../kinds/kinds.ts';

interface PreparedWrite {
  readonly key: ObjectKey;
  readonly storeKey: string;
  readonly type: ObjectWrite['type'];
  readonly compare: Compare;
  readonly operation: Operation;
}

/** The typed objects of a store, with a function that stops watching the store. */
export interface ObjectStore extends Objects {
  readonly close: () => void;
}

/**
 * The typed view of a store, and the way to write to it. `write` resolves once the view contains the change. Errors of
 * `write`: already-exists, not-found, conflict (each names the object), invalid (an update or delete without
 * resourceVersion, one object twice, too many), and those of `Store.transact`. `parsedMost` is the size of the cache
 * in object-cache.ts.
 */
export const createObjects = (store: Store, parsedMost?: number): ObjectStore =>
  objectsOf(store, createObjectView(store, parsedMost));

export interface LoadedObjects extends ObjectStore, Pick<FollowingView, 'isCatchingUp'> {
  /** Whoever reads the view must use this store in place of the given one. */
  readonly store: Store;
}

/** Like `createObjects`, but the view catches up in steps: now, and after each snapshot. */
export async function loadObjects(
  ungated: Store,
  clock: Clock,
  parsedMost?: number,
): Promise<LoadedObjects> {
  const view = createObjectView(ungated, parsedMost, clock);
  await view.reached(0);
  const store = gatedByView(ungated, view, clock);
  return { ...objectsOf(store, view), store, isCatchingUp: view.isCatchingUp };
}

function objectsOf(store: Store, view: FollowingView): ObjectStore {
  const write: Objects['write'] = async (writes, also, behalf) => {
    const prepared: PreparedWrite[] = [];
    for (const one of writes) {
      const result = prepareWrite(one);
      if (result instanceof SkeinError) return failed(result);
      prepared.push(result);
    }
    const refusal = refuse(prepared);
    if (refusal !== undefined) return failed(refusal);

    const deletions = recordDeletions(view, store.view, writes, behalf);
    const transaction = transactionOf(prepared, also, deletions);
    const outcome = await store.transact(
      withAdmissionRecord(prepared, transaction, store.view),
      inNameOf(behalf),
    );
    if (!outcome.ok) return outcome;
    if (outcome.value.succeeded) {
      await view.reached(outcome.value.revision);
      return ok({ revision: outcome.value.revision });
    }
    const found = outcome.value.responses.map((response) =>
      response.type === 'range' ? response.kvs[0] : undefined,
    );
    return failed(whyRefused(prepared, found, also));
  };

  return { view, write, close: view.close };
}

/** The options that tell the leader on whose behalf the write is made; empty for the peer itself. */
export const inNameOf = (behalf: Behalf | undefined): WriteOptions =>
  behalf === undefined ? {} : { onBehalfOf: formatBehalf(behalf) };

function transactionOf(
  prepared: readonly PreparedWrite[],
  also: Pick<Transaction, 'compare' | 'success'> | undefined,
  deletions: readonly Operation[],
): Transaction {
  return {
    compare: [...prepared.map(({ compare }) => compare), ...(also?.compare ?? [])],
    success: [
      ...prepared.map(({ operation }) => operation),
      ...(also?.success ?? []),
      ...deletions,
    ],
    // Reads the present objects when the transaction fails, so that the error can explain it.
    failure: prepared.map(({ storeKey: key }) => ({ type: 'range', key })),
  };
}

/**
 * A write is valid only under the webhooks and policies that its peer knows. A write of a webhook or policy is exempt,
 * and changes the admission record.
 */
function withAdmissionRecord(
  prepared: readonly PreparedWrite[],
  transaction: Transaction,
  records: StoreView,
): Transaction {
  const { compare, success } = transaction;
  const changes = prepared.some(({ key }) => isConfiguring(key.kind)) ? [admissionChange] : [];
  const known =
    prepared.every(({ key }) => isConfiguring(key.kind)) || isUnderAdmission(compare)
      ? []
      : underAdmission(records, admissionRevision(records));
  if (changes.length === 0 && known.length === 0) return transaction;
  return { ...transaction, compare: [...compare, ...known], success: [...success, ...changes] };
}

function prepareWrite(write: ObjectWrite): PreparedWrite | SkeinError {
  const key = objectKey(write.kind, write.object);
  const at = storeKey(key);
  if (key.name === '') {
    return new SkeinError('invalid', `a ${write.kind} without metadata.name cannot be written`);
  }
  const compare = write.type === 'create' ? absentKey(at) : mustBeNewest(at, write);
  if (compare === undefined) {
    const message = `${formatObjectKey(key)} has no metadata.resourceVersion: read it before you ${write.type} it`;
    return new SkeinError('invalid', message);
  }
  const operation: Operation =
    write.type === 'delete'
      ? { type: 'delete', key: at }
      : { type: 'put', key: at, value: encodeObject(write.kind, write.object) };
  return { key, storeKey: at, type: write.type, compare, operation };
}

function mustBeNewest(key: string, { object }: ObjectWrite): Compare | undefined {
  const revision = Number(object.metadata?.resourceVersion ?? '');
  if (!Number.isSafeInteger(revision) || revision <= 0) return undefined;
  return atRevision(key, revision);
}

function refuse(prepared: readonly PreparedWrite[]): SkeinError | undefined {
  if (prepared.length > OPERATIONS_LIMIT) {
    const message = `${prepared.length} objects in one write; at most ${OPERATIONS_LIMIT}: split it`;
    return new SkeinError('too-large', message);
  }
  const seen = new Set<string>();
  for (const { key, storeKey: at } of prepared) {
    if (seen.has(at)) {
      return new SkeinError(
        'invalid',
        `${formatObjectKey(key)} is written twice in one transaction`,
      );
    }
    seen.add(at);
  }
  return undefined;
}

function whyRefused(
  prepared: readonly PreparedWrite[],
  found: readonly (KeyValue | undefined)[],
  also: Pick<Transaction, 'compare' | 'success'> | undefined,
): SkeinError {
  for (const [index, { key, type, compare }] of prepared.entries()) {
    const kv = found[index];
    const details = { kind: key.kind, namespace: key.namespace, name: key.name };
    const object = formatObjectKey(key);
    if (type === 'create') {
      if (kv === undefined) continue;
      return new SkeinError('already-exists', `${object} already exists`, details);
    }
    if (kv === undefined) return new SkeinError('not-found', `${object} not found`, details);
    if (kv.modRevision === compare.to) continue;
    const message = `${object} was changed concurrently (revision ${kv.modRevision}, expected ${compare.to}): read it again and retry`;
    return new SkeinError('conflict', message, details);
  }
  const keys = [...new Set(also?.compare.map(({ key }) => key))].join(', ');
  return new SkeinError('conflict', `${keys} changed concurrently: read again and retry`, { keys });
}

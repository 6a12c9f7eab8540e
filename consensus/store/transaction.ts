// Transactions on the store, as in etcd: compare, then one list of operations or the other.

import { SkeinError, unreachable } from '../../runtime/index.ts';
import type { Change, Keyspace, KeyspaceWriter } from './keyspace.ts';
import { refusalForCapacity } from './capacity.ts';
import type {
  Compare,
  KeyValue,
  Operation,
  OperationResult,
  Transaction,
  TransactionResult,
} from './store.ts';

/** The most comparisons or operations in each list of a transaction: etcd's default. */
export const OPERATIONS_LIMIT = 128;
/** The longest key, in UTF-16 code units. */
export const KEY_LENGTH_LIMIT = 4_096;
/** The most keys that one `range` of a transaction returns; if there are more, `more` is true. */
export const TRANSACTION_RANGE_LIMIT = 10_000;

/** What is wrong with a transaction regardless of the store's contents; undefined when it is valid. */
export function refusalOf(transaction: Transaction): SkeinError | undefined {
  const { compare, success, failure = [] } = transaction;
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > OPERATIONS_LIMIT) {
    return new SkeinError(
      'too-large',
      `a transaction with ${longest} operations in one list is over the limit of ${OPERATIONS_LIMIT}: split it`,
      { operations: longest, limit: OPERATIONS_LIMIT },
    );
  }
  return (
    badKeyOf(compare) ??
    badKeyOf(success) ??
    badKeyOf(failure) ??
    overlapOf(success) ??
    overlapOf(failure)
  );
}

function badKeyOf(items: readonly { readonly key: string }[]): SkeinError | undefined {
  for (const { key } of items) {
    if (key !== '' && key.length <= KEY_LENGTH_LIMIT) continue;
    return new SkeinError(
      'invalid',
      `a key has 1 to ${KEY_LENGTH_LIMIT} characters, this one has ${key.length}`,
      { length: key.length, limit: KEY_LENGTH_LIMIT },
    );
  }
  return undefined;
}

/** A key may be written only once, since watchers would otherwise depend on the order inside a revision. */
function overlapOf(operations: readonly Operation[]): SkeinError | undefined {
  if (operations.length < 2) return undefined;
  const puts = new Set<string>();
  for (const operation of operations) {
    if (operation.type !== 'put') continue;
    if (puts.has(operation.key)) return writtenTwice(operation.key);
    puts.add(operation.key);
  }
  for (const operation of operations) {
    if (operation.type !== 'delete') continue;
    for (const key of puts) {
      if (covers(operation, key)) return writtenTwice(key);
    }
  }
  return undefined;
}

function covers(range: { readonly key: string; readonly end?: string }, key: string): boolean {
  return range.end === undefined ? key === range.key : key >= range.key && key < range.end;
}

function writtenTwice(key: string): SkeinError {
  return new SkeinError(
    'invalid',
    `key ${key} is written twice in one transaction: keep one of the writes`,
    { key },
  );
}

/** The limits that depend on the store. */
export interface TransactionRules {
  readonly hasLease: (id: number) => boolean;
  /** The size limit of the store; see `capacity.ts`. */
  readonly limitBytes: number;
}

/** Whether either branch of the transaction contains a write. */
export function canWrite({ success, failure = [] }: Transaction): boolean {
  const writes = ({ type }: Operation): boolean => type !== 'range';
  return success.some(writes) || failure.some(writes);
}

function outcomeOf(keyspace: Keyspace, { compare, success, failure = [] }: Transaction) {
  const succeeded = compare.every((one) => holds(one, keyspace));
  return { succeeded, operations: succeeded ? success : failure };
}

/** Why the store has no space for this transaction's writes; undefined if they fit. */
export const growthRefusal = (
  keyspace: Keyspace,
  transaction: Transaction,
  limitBytes: number,
): SkeinError | undefined =>
  refusalForCapacity(keyspace, outcomeOf(keyspace, transaction).operations, limitBytes);

/**
 * Applies all of a transaction or nothing. `hasLease` says whether a lease exists. Errors: invalid, too-large,
 * not-found.
 */
export function performTransaction(
  keyspace: Keyspace,
  transaction: Transaction,
  { hasLease, limitBytes }: TransactionRules,
): SkeinError | { readonly result: TransactionResult; readonly change: Change | undefined } {
  const refusal = refusalOf(transaction);
  if (refusal !== undefined) return refusal;
  const { succeeded, operations } = outcomeOf(keyspace, transaction);
  for (const operation of operations) {
    const lease = operation.type === 'put' ? (operation.lease ?? 0) : 0;
    if (lease !== 0 && !hasLease(lease)) return leaseNotFound(lease);
  }
  const isFull = refusalForCapacity(keyspace, operations, limitBytes);
  if (isFull !== undefined) return isFull;
  let responses: readonly OperationResult[] = [];
  const change = keyspace.write((writer) => {
    responses = operations.map((operation) => perform(operation, writer));
  });
  return { result: { succeeded, revision: keyspace.revision(), responses }, change };
}

export function leaseNotFound(id: number): SkeinError {
  return new SkeinError('not-found', `lease ${id} has ended or never existed: grant a new one`, {
    id,
  });
}

/** One object shared by all puts, because answers are retained. */
const PUT_DONE: OperationResult = { type: 'put' };

function perform(operation: Operation, writer: KeyspaceWriter): OperationResult {
  switch (operation.type) {
    case 'put':
      writer.put(operation.key, operation.value, operation.lease ?? 0);
      return PUT_DONE;
    case 'delete': {
      if (operation.end === undefined) {
        return { type: 'delete', deleted: writer.remove(operation.key) ? 1 : 0 };
      }
      const { kvs } = writer.range(operation.key, operation.end);
      for (const kv of kvs) writer.remove(kv.key);
      return { type: 'delete', deleted: kvs.length };
    }
    case 'range': {
      const { key, end = `${key}\0`, limit = 0 } = operation;
      const most = limit > 0 ? Math.min(limit, TRANSACTION_RANGE_LIMIT) : TRANSACTION_RANGE_LIMIT;
      const { kvs, more } = writer.range(key, end, most);
      return { type: 'range', kvs, more };
    }
    default:
      return unreachable(operation);
  }
}

function holds(compare: Compare, keyspace: Keyspace): boolean {
  if (compare.end === undefined) return holdsFor(compare, keyspace.get(compare.key));
  const { kvs } = keyspace.range(compare.key, compare.end);
  return kvs.length === 0 ? holdsFor(compare, undefined) : kvs.every((kv) => holdsFor(compare, kv));
}

function holdsFor(compare: Compare, kv: KeyValue | undefined): boolean {
  if (compare.target === 'value') {
    return kv !== undefined && relates(kv.value, compare.is, compare.to);
  }
  return relates(numberOf(kv, compare.target), compare.is, compare.to);
}

function numberOf(
  kv: KeyValue | undefined,
  target: 'create' | 'mod' | 'version' | 'lease',
): number {
  switch (target) {
    case 'create':
      return kv?.createRevision ?? 0;
    case 'mod':
      return kv?.modRevision ?? 0;
    case 'version':
      return kv?.version ?? 0;
    case 'lease':
      return kv?.lease ?? 0;
    default:
      return unreachable(target);
  }
}

function relates<T extends number | string>(a: T, is: Compare['is'], b: T): boolean {
  switch (is) {
    case '=':
      return a === b;
    case '!=':
      return a !== b;
    case '<':
      return a < b;
    case '>':
      return a > b;
    default:
      return unreachable(is);
  }
}

// A store wrapper that encrypts (seals) Secrets at rest. Readers and writers see them decrypted (open).
//
//   writers --> sealed --> log, snapshots, other replicas --> opened when their value is read --> readers
//
// Memory holds the sealed text, and only parsed objects are open.

import {
  prefixEnd,
  type KeyValue,
  type Operation,
  type RangeResult,
  type Store,
  type StoreView,
  type Transaction,
  type Watcher,
} from '../../../../consensus/index.ts';
import { failed, ok, type Result } from '../../../../runtime/index.ts';
import { storePrefix } from '../object-keys.ts';
import { closed } from './closed-secret.ts';
import { openSecret, sealedWith, sealSecret, type SecretKey } from './secret-cipher.ts';

export interface SecretKeys {
  readonly find: (id: string) => SecretKey | undefined;
  /** The key for new writes. Errors: unavailable. */
  readonly newest: () => Promise<Result<SecretKey>>;
}

export const SECRETS_PREFIX = storePrefix('Secret');
export const SECRETS_END = prefixEnd(SECRETS_PREFIX);

const isSecret = (key: string): boolean => key.startsWith(SECRETS_PREFIX);
const hasSecrets = (from: string, end: string): boolean =>
  from < SECRETS_END && end > SECRETS_PREFIX;

/** Decrypts its value on every read. Without the key, the value stays as stored, with the field `sealed`. */
class OpenedKeyValue implements KeyValue {
  readonly key: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: number;
  readonly #sealed: string;
  readonly #keys: Pick<SecretKeys, 'find'>;

  constructor(kv: KeyValue, keys: Pick<SecretKeys, 'find'>) {
    this.key = kv.key;
    this.createRevision = kv.createRevision;
    this.modRevision = kv.modRevision;
    this.version = kv.version;
    this.lease = kv.lease;
    this.#sealed = kv.value;
    this.#keys = keys;
  }

  get value(): string {
    return openedText(this.#sealed, this.key, this.#keys);
  }
}

/** The plaintext of an object, or the stored text if it is sealed and its key is not available. */
export function openedText(text: string, at: string, keys: Pick<SecretKeys, 'find'>): string {
  const id = isSecret(at) ? sealedWith(text) : undefined;
  const key = id === undefined ? undefined : keys.find(id);
  return key === undefined ? text : openSecret(text, at, key);
}

const isSecretPut = (one: Operation): one is Extract<Operation, { readonly type: 'put' }> =>
  one.type === 'put' && isSecret(one.key);

/** The writes of a proposal in plaintext, for the write guard. */
export function openedTransaction(
  transaction: Transaction,
  keys: Pick<SecretKeys, 'find'>,
): Transaction {
  const { success } = transaction;
  if (!success.some(isSecretPut)) return transaction;
  const opened = success.map((one) =>
    isSecretPut(one) ? { ...one, value: openedText(one.value, one.key, keys) } : one,
  );
  return { ...transaction, success: opened };
}

export function createSealingStore(store: Store, keys: SecretKeys): Store {
  const opened = (kv: KeyValue): KeyValue =>
    isSecret(kv.key) && kv.value !== '' ? new OpenedKeyValue(kv, keys) : kv;
  const openedRange = (result: RangeResult): RangeResult => ({
    ...result,
    kvs: result.kvs.map(opened),
  });

  const viewOf = (view: StoreView): StoreView => ({
    ...view,
    get: (key) => {
      const kv = view.get(key);
      return kv && opened(kv);
    },
    range: (from, end, options) => {
      const result = view.range(from, end, options);
      return hasSecrets(from, end) ? openedRange(result) : result;
    },
  });

  const sealed = async (
    operations: readonly Operation[],
  ): Promise<Result<readonly Operation[]>> => {
    if (!operations.some(isSecretPut)) return ok(operations);
    const newest = await keys.newest();
    if (!newest.ok) return newest;
    const { value: key } = newest;
    const all: Operation[] = [];
    for (const one of operations) {
      if (!isSecretPut(one)) all.push(one);
      // The Secret was read without its key. Writing it back like this would lose its data.
      else if (sealedWith(one.value) !== undefined) return failed(closed());
      else all.push({ ...one, value: sealSecret(one.value, one.key, key) });
    }
    return ok(all);
  };

  const watcherOf = (watcher: Watcher): Watcher => ({
    ...watcher,
    events: (revision, events) =>
      watcher.events(
        revision,
        events.map((event) => {
          if (!isSecret(event.kv.key)) return event;
          const { previous } = event;
          const before = previous === undefined ? {} : { previous: opened(previous) };
          return { ...event, kv: opened(event.kv), ...before };
        }),
      ),
  });

  return {
    ...store,
    view: viewOf(store.view),
    local: (maxAgeMs) => {
      const read = store.local(maxAgeMs);
      return read.ok ? ok({ ...read.value, view: viewOf(read.value.view) }) : read;
    },
    watch: (from, end, after, watcher) =>
      store.watch(from, end, after, hasSecrets(from, end) ? watcherOf(watcher) : watcher),
    transact: async (transaction, options) => {
      const success = await sealed(transaction.success);
      if (!success.ok) return success;
      const outcome = await store.transact({ ...transaction, success: success.value }, options);
      if (!outcome.ok) return outcome;
      const responses = outcome.value.responses.map((response) =>
        response.type === 'range' ? { ...response, kvs: response.kvs.map(opened) } : response,
      );
      return ok({ ...outcome.value, responses });
    },
  };
}

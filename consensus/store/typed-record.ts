// Typed records: JSON values in the store whose key and schema are declared once.
//
// The schema only checks a value. Readers get the JSON as it is stored, with its order of fields and with the fields of
// later releases, so a schema must have no defaults and no transforms. It must accept what every release has written:
// check the shape here, and the limits of a request where it is made.

import { z } from 'zod';
import { isObject, SkeinError } from '../../runtime/index.ts';
import { unchangedKey } from './compares.ts';
import { watchKey, watchPrefix, type WatchedStore } from './resumable-watch.ts';
import { prefixEnd } from './store.ts';
import type { KeyValue, Operation, StoreView, Transaction } from './store.ts';

type Frozen<T> = T extends object ? { readonly [K in keyof T]: Frozen<T[K]> } : T;

/** The type of a schema's values. Read-only, because all readers of a revision share one parsed value. */
export type RecordValue<S> = Frozen<z.infer<S>>;

type View = Pick<StoreView, 'get'>;
type Entry = Pick<KeyValue, 'key' | 'value'>;
export type PutOperation = Extract<Operation, { type: 'put' }>;

export interface RecordOptions {
  /**
   * What a value counts as that does not match the schema. By default reading it throws `corrupt`. Choose `absent` for
   * values that come from another zone or from a node, which must not stop their readers.
   */
  readonly ifInvalid?: 'absent';
}

export interface RecordFormat<T> {
  /** Checks a value that is not stored yet, such as a proposed write. Undefined if it is invalid. */
  readonly parse: (text: string) => T | undefined;
  /** The value of an entry, parsed once for each entry. Throws `corrupt` if it is invalid. */
  readonly decode: (entry: Entry) => T;
}

export interface TypedRecord<T> extends RecordFormat<T> {
  readonly key: string;
  readonly read: (view: View) => T | undefined;
  /** Replaces the whole value. */
  readonly put: (value: T) => PutOperation;
  /**
   * The write that makes the record equal to `value`, or deletes it for undefined; none if it is so already. Fields of
   * the stored value that the schema does not know are retained.
   */
  readonly update: (view: View, value: T | undefined) => readonly Operation[];
  /** `update` as a compare-and-swap: the transaction fails if the record has changed since the view. */
  readonly swap: (view: View, value: T | undefined) => Transaction;
  /** Returns a function that stops the watch. */
  readonly watch: (store: WatchedStore, changed: () => void) => () => void;
}

/** The records under one prefix, which share a schema. */
export interface TypedRecords<T> extends RecordFormat<T> {
  readonly prefix: string;
  /** The record whose key is the prefix followed by `name`. */
  readonly at: (name: string) => TypedRecord<T>;
  /** The records whose names begin with `under`, by the rest of their names, in order. */
  readonly list: (view: Pick<StoreView, 'range'>, under?: string) => ReadonlyMap<string, T>;
  readonly watch: TypedRecord<T>['watch'];
}

type Checked<T> = { readonly value: T; readonly problem?: never } | { readonly problem: string };

function check<T>(schema: z.ZodType<T>, text: string): Checked<T> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { problem: 'it is not JSON' };
  }
  // JSON writes NaN and Infinity as null, so a writer with the right types can have stored a null for a number.
  const issue = schema
    .safeParse(value, { reportInput: true })
    .error?.issues.find(
      (one) => !('expected' in one && one.expected === 'number' && one.input === null),
    );
  if (issue === undefined) return { value: value as T };
  return { problem: `${['value', ...issue.path].join('.')}: ${issue.message}` };
}

function withUnknownFields<T>(schema: z.ZodType<T>, value: T, stored: T | undefined): T {
  if (!(schema instanceof z.ZodObject) || !isObject(stored)) return value;
  const unknown = Object.entries(stored).filter(([field]) => !Object.hasOwn(schema.shape, field));
  return { ...value, ...Object.fromEntries(unknown) };
}

export function defineRecords<T>(
  prefix: string,
  schema: z.ZodType<T>,
  { ifInvalid }: RecordOptions = {},
): TypedRecords<T> {
  const cache = new WeakMap<Entry, Checked<T>>();
  const checkOnce = (entry: Entry): Checked<T> =>
    cache.getOrInsertComputed(entry, () => check(schema, entry.value));
  const valueOf = (checked: Checked<T>): T | undefined =>
    checked.problem === undefined ? checked.value : undefined;
  const parse = (text: string): T | undefined => valueOf(check(schema, text));
  const decode = (entry: Entry): T => {
    const checked = checkOnce(entry);
    if (checked.problem === undefined) return checked.value;
    const { key } = entry;
    const message = `the record ${key} is invalid (${checked.problem}): restore it from a backup`;
    throw new SkeinError('corrupt', message, { key });
  };
  const readEntry = (entry: Entry | undefined): T | undefined =>
    entry && (ifInvalid === 'absent' ? valueOf(checkOnce(entry)) : decode(entry));

  const at = (name: string): TypedRecord<T> => {
    const key = prefix + name;
    const put = (value: T): PutOperation => ({ type: 'put', key, value: JSON.stringify(value) });
    const update: TypedRecord<T>['update'] = (view, value) => {
      const entry = view.get(key);
      if (entry === undefined) return value === undefined ? [] : [put(value)];
      if (value === undefined) return [{ type: 'delete', key }];
      const write = put(withUnknownFields(schema, value, valueOf(checkOnce(entry))));
      return write.value === entry.value ? [] : [write];
    };
    return {
      key,
      parse,
      decode,
      put,
      update,
      read: (view) => readEntry(view.get(key)),
      swap: (view, value) => ({ compare: [unchangedKey(view, key)], success: update(view, value) }),
      watch: (store, changed) => watchKey(store, key, changed),
    };
  };

  const list: TypedRecords<T>['list'] = (view, under = '') => {
    const from = prefix + under;
    const values = new Map<string, T>();
    for (const entry of view.range(from, prefixEnd(from)).kvs) {
      const value = readEntry(entry);
      if (value !== undefined) values.set(entry.key.slice(from.length), value);
    }
    return values;
  };

  return {
    prefix,
    parse,
    decode,
    at,
    list,
    watch: (store, changed) => watchPrefix(store, prefix, changed),
  };
}

export const defineRecord = <T>(
  key: string,
  schema: z.ZodType<T>,
  options?: RecordOptions,
): TypedRecord<T> => defineRecords(key, schema, options).at('');

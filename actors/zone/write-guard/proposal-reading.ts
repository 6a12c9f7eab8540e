// Reads from a transaction what it would write, and from which state.
//
// Only a transaction that compares each key with the state that was checked is sure to be applied to that state or not
// at all.

import type { Compare, KeyValue, StoreView, Transaction } from '../../../consensus/index.ts';
import { parseObject } from '../../objects/store/object-codec.ts';
import { parseStoreKey } from '../../objects/store/object-keys.ts';
import type { KindName, KubernetesObject, ObjectKey } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { isSameBut, withStatusOf } from '../../objects/store/proposed-writes.ts';
import type { ProposedObject, ProposedRecord } from '../../objects/store/proposed-writes.ts';

export type Reading =
  /** The transaction is based on an outdated state: its comparisons will fail, so nothing is written. */
  | { readonly type: 'futile' }
  /** The transaction has a form that no peer of this release sends. */
  | { readonly type: 'odd'; readonly why: string }
  | {
      readonly type: 'writes';
      readonly objects: readonly ProposedObject[];
      readonly records: readonly ProposedRecord[];
    };

const odd = (why: string): Reading => ({ type: 'odd', why });

/** Revisions only grow, so a key that has changed since can never match again. */
function isFutile({ target, key, is, to, end }: Compare, view: StoreView): boolean {
  if (is !== '=' || end !== undefined || (target !== 'mod' && target !== 'create')) return false;
  if (to === 0 || to > view.revision()) return false;
  const known = view.get(key);
  return (target === 'mod' ? known?.modRevision : known?.createRevision) !== to;
}

/** Whether a comparison holds only while the key is unchanged or, for a new key, missing. */
function pins({ target, is, to, end }: Compare, known: KeyValue | undefined): boolean {
  if (is !== '=' || end !== undefined) return false;
  if (target === 'value') return known?.value === to;
  if (to === 0) return target === 'mod' || target === 'create';
  return target === 'mod' && known?.modRevision === to;
}

/** Reads only keys and comparisons; objects are parsed when they are needed. */
export function readProposal(
  { compare, success, failure = [] }: Transaction,
  store: StoreView,
  view: ObjectView,
): Reading {
  if (failure.some(({ type }) => type !== 'range')) {
    return odd('the transaction would write when its comparisons fail');
  }
  if (compare.some((one) => isFutile(one, store))) return { type: 'futile' };
  const pinned = new Map<string, Compare>();
  for (const one of compare) if (pins(one, store.get(one.key))) pinned.set(one.key, one);
  const objects: ProposedObject[] = [];
  const records: ProposedRecord[] = [];
  for (const operation of success) {
    if (operation.type === 'range') continue;
    if (operation.type === 'delete' && operation.end !== undefined) {
      return odd('the transaction would delete a range of keys');
    }
    const { key } = operation;
    const pin = pinned.get(key);
    // A comparison with 0 means that the key must not exist, so the object is new.
    const before = pin?.to === 0 ? undefined : store.get(key);
    const value = operation.type === 'put' ? operation.value : undefined;
    const object = parseStoreKey(key);
    if (object === undefined) {
      records.push({ key, before, isPinned: pin !== undefined, value });
      continue;
    }
    if (pin === undefined)
      return odd(`the transaction would write ${key} without comparing its revision`);
    // Anyone who revoked the lease would also delete the object, even without the right to do so.
    const endsWithLease = operation.type === 'put' && (operation.lease ?? 0) !== 0;
    if (endsWithLease) return odd(`${key} would be attached to a lease`);
    objects.push(
      proposedObject(object, before, value === undefined ? undefined : { key, value }, view),
    );
  }
  return { type: 'writes', objects, records };
}

function proposedObject(
  key: ObjectKey,
  before: KeyValue | undefined,
  put: { readonly key: string; readonly value: string } | undefined,
  view: ObjectView,
): ProposedObject {
  let parsed: KubernetesObject | undefined;
  const old = () => (before === undefined ? undefined : view.parsed<KindName>(before));
  const after = (): KubernetesObject | undefined =>
    put === undefined ? undefined : (parsed ??= parseObject({ ...put, ...UNWRITTEN }));
  return {
    type: put === undefined ? 'delete' : before === undefined ? 'create' : 'update',
    key,
    before: old,
    after,
    isOfStatus: () => {
      if (before === undefined || put === undefined) return false;
      const { status } = old() as { readonly status?: unknown };
      if (hasSameText(before.value, status, put.value)) return true;
      return isSameBut(after()!, withStatusOf(old()!, after()!));
    },
  };
}

/**
 * Whether `next` is `text` with only another status at its end, as when a client writes an object back with a new
 * status. Only a parser can check that the end is a single value, and not several fields.
 */
function hasSameText(text: string, status: unknown, next: string): boolean {
  const end = `,"status":${JSON.stringify(status)}}`;
  const rest = text.length - end.length;
  const from = rest + ',"status":'.length;
  if (status === undefined || !text.endsWith(end) || !next.endsWith('}')) return false;
  if (next.slice(0, from) !== text.slice(0, from)) return false;
  try {
    JSON.parse(next.slice(from, -1));
    return true;
  } catch {
    return false;
  }
}

const UNWRITTEN = { createRevision: 0, modRevision: 0, version: 0, lease: 0 };

// Checks writes of a duty's holder: only while it holds the duty, and only what that duty is for.

import type { StoreView, Transaction } from '../../../consensus/index.ts';
import { dutyKey, parseHolder, type DutyDefinition, type DutyRight } from '../duties/duty.ts';
import { isCustom } from '../../kinds/kinds.ts';
import { isEnding } from '../../objects/finalizers.ts';
import { formatObjectKey } from '../../objects/store/object-keys.ts';
import {
  boundAs,
  isBinding,
  isSameBut,
  markedAs,
  withStatusOf,
  type ProposedObject,
} from '../../objects/store/proposed-writes.ts';

/** The write permissions of each duty, keyed by duty name. */
export type RightsOfDuties = ReadonlyMap<string, Pick<DutyDefinition, 'writes' | 'refuse'>>;

/** Returns why this peer may not write as the holder of the duty. */
export function refuseDuty(
  duties: RightsOfDuties,
  store: StoreView,
  peer: string,
  name: string,
  { compare }: Transaction,
): string | undefined {
  if (!duties.has(name))
    return `the leader does not know the duty ${name}: upgrade all peers of the zone`;
  const lock = store.get(dutyKey(name));
  const isHolder = lock !== undefined && parseHolder(lock.value)?.peer === peer;
  if (!isHolder) return `this peer does not hold the duty ${name}`;
  const isFenced = compare.some(
    ({ target, key, is, to }) =>
      target === 'create' && key === lock.key && is === '=' && to === lock.createRevision,
  );
  return isFenced ? undefined : `the write does not compare the lock of the duty ${name}`;
}

/** Returns why the duty does not permit this write. */
export function refuseOfDuty(
  duties: RightsOfDuties,
  name: string,
  object: ProposedObject,
  store: StoreView,
): string | undefined {
  const { kind } = object.key;
  // Every duty may write Events about its work.
  if (kind === 'Event' && object.type !== 'delete') return undefined;
  const { writes, refuse } = duties.get(name)!;
  const rights = new Set([
    ...((isCustom(kind) ? writes.custom : writes[kind]) ?? []),
    ...(writes.all ?? []),
  ]);
  return covers(rights, object)
    ? refuse?.(object.key, object.type, store)
    : `the duty ${name} is not there to ${object.type} ${formatObjectKey(object.key)}: the write is outside its declared rights`;
}

/** The rights to change part of an object. */
const MAY_CHANGE: readonly DutyRight[] = ['bind', 'update-metadata', 'update-status'];

function covers(rights: ReadonlySet<DutyRight>, object: ProposedObject): boolean {
  const { type, before, after } = object;
  if (type !== 'update' || rights.has('update')) return rights.has(type);
  if (rights.has('update-status') && object.isOfStatus()) return true;
  // An object that must terminate first, or that has finalizers, is deleted by setting its deletion timestamp.
  const mayMark = rights.has('delete') && isEnding(after()!);
  if (!mayMark && !MAY_CHANGE.some((right) => rights.has(right))) return false;
  const old = before()!;
  const next = after()!;
  let most = old;
  const mayBind = rights.has('bind') && isBinding(old, next);
  if (mayBind) most = boundAs(next, old);
  if (mayBind || rights.has('update-status')) most = withStatusOf(most, next);
  if (rights.has('update-metadata')) most = { ...most, metadata: next.metadata ?? {} };
  else if (mayMark) most = markedAs(next, most);
  return isSameBut(next, most);
}

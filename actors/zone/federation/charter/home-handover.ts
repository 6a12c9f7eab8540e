// Home zone handover. The old home zone stops accepting writes first, whatever the outcome of the change, and resumes
// only under a newer charter.

import { unchangedKey, type StoreView, type Transaction } from '../../../../consensus/index.ts';
import { charterKey, type Charter } from '../../../objects/federation/charter.ts';
import {
  handoverKey,
  handoverRecord,
  type Handover,
} from '../../../objects/federation/home-zone.ts';

/** The namespaces whose home moves away from `self` in the next charter. */
export const handedOverNamespaces = (
  base: Charter,
  next: Charter,
  self: string,
): readonly string[] =>
  Object.entries(base.namespaces)
    .filter(([, { home }]) => home === self)
    .map(([namespace]) => namespace)
    .filter(
      (namespace) =>
        !Object.hasOwn(next.namespaces, namespace) || next.namespaces[namespace]!.home !== self,
    );

/** The transaction to write before asking other zones. It fails if this zone knows a newer charter by then. */
export function handoverTransaction(
  view: Pick<StoreView, 'get'>,
  { version }: Charter,
  namespaces: readonly string[],
): Transaction {
  const before = handoverRecord.read(view);
  const known = before?.version === version ? before.namespaces : [];
  const given: Handover = { version, namespaces: [...new Set([...known, ...namespaces])] };
  return {
    compare: [unchangedKey(view, charterKey), unchangedKey(view, handoverKey)],
    success: [handoverRecord.put(given)],
  };
}

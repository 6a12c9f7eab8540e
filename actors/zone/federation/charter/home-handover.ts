// Home zone handover. The old home zone stops accepting writes first, whatever the outcome of the change, and resumes
// only under a newer charter.

import type { StoreView, Transaction } from '../../../../consensus/index.ts';
import { charterKey } from '../../../objects/federation/charter.ts';
import type { Charter } from '../../../objects/federation/charter.ts';
import { givenBy, givenKey } from '../../../objects/federation/home-zone.ts';
import type { Given } from '../../../objects/federation/home-zone.ts';
import { unchanged } from './vote.ts';

/** The namespaces whose home moves away from `self` in the next charter. */
export const givenAway = (base: Charter, next: Charter, self: string): readonly string[] =>
  Object.entries(base.namespaces)
    .filter(([, { home }]) => home === self)
    .map(([namespace]) => namespace)
    .filter(
      (namespace) =>
        !Object.hasOwn(next.namespaces, namespace) || next.namespaces[namespace]!.home !== self,
    );

/** The transaction to write before asking other zones. It fails if this zone knows a newer charter by then. */
export function giving(
  view: Pick<StoreView, 'get'>,
  { version }: Charter,
  namespaces: readonly string[],
): Transaction {
  const before = givenBy(view);
  const known = before?.version === version ? before.namespaces : [];
  const given: Given = { version, namespaces: [...new Set([...known, ...namespaces])] };
  return {
    compare: [unchanged(view, charterKey), unchanged(view, givenKey)],
    success: [{ type: 'put', key: givenKey, value: JSON.stringify(given) }],
  };
}

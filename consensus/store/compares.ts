// The comparisons that make a transaction conditional on what its author has read.

import { prefixEnd, type Compare, type Revision, type StoreView } from './store.ts';

/** Holds while the key's last write has this revision. A key that does not exist has the revision 0. */
export const atRevision = (key: string, revision: Revision = 0): Compare => ({
  target: 'mod',
  key,
  is: '=',
  to: revision,
});

/** Holds while the key is as the view has it now, present or not. */
export const unchangedKey = (view: Pick<StoreView, 'get'>, key: string): Compare =>
  atRevision(key, view.get(key)?.modRevision);

export const absentKey = (key: string): Compare => ({ target: 'create', key, is: '=', to: 0 });

/** Holds while no key with the prefix was created or changed after the revision. Deletions do not count. */
export const noWritesAfter = (prefix: string, revision: Revision): Compare => ({
  target: 'mod',
  key: prefix,
  end: prefixEnd(prefix),
  is: '<',
  to: revision + 1,
});

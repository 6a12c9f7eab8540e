// Keeps a peer from acting on a view that has not caught up with its store, as after the snapshot of a large zone.

import type { Store } from '../../../consensus/index.ts';
import { failed, SkeinError, withTimeout, type Clock } from '../../../runtime/index.ts';
import type { FollowingView } from './object-view.ts';

const stillIndexing = (): SkeinError =>
  new SkeinError(
    'unavailable',
    "this peer is still loading its zone's state: nothing was written; retry, or try another peer",
  );

/** While the view catches up, a barrier waits for it, and writes and local reads fail. */
export const gatedByView = (store: Store, view: FollowingView, clock: Clock): Store => ({
  ...store,
  transact: (...request) =>
    view.isCatchingUp() ? Promise.resolve(failed(stillIndexing())) : store.transact(...request),
  local: (maxAgeMs) => (view.isCatchingUp() ? failed(stillIndexing()) : store.local(maxAgeMs)),
  barrier: async (timeoutMs) => {
    const reached = await store.barrier(timeoutMs);
    if (!reached.ok || !view.isCatchingUp()) return reached;
    await withTimeout(clock, timeoutMs, view.reached(reached.value));
    return view.isCatchingUp() ? failed(stillIndexing()) : reached;
  },
});

// Watches the store for peers whose membership has ended, and reports each as soon as its end is applied.

import { watchAlways, type Store } from '../../../consensus/index.ts';
import type { PeerId } from '../../../mesh/index.ts';
import { decodePeer, peersEnd, peersPrefix, storedPeers, type PeerRecord } from './records.ts';

export interface EndedMembers {
  readonly has: (peer: PeerId) => boolean;
  readonly stop: () => void;
}

/** `ended` is called at once for members that have already been removed or left. */
export function watchEndedMembers(
  store: Pick<Store, 'watch' | 'view'>,
  ended: (record: PeerRecord) => void,
): EndedMembers {
  const known = new Set<PeerId>();

  const take = (record: PeerRecord): void => {
    const { peer, endedAtMs } = record;
    if (endedAtMs === undefined) known.delete(peer);
    else if (!known.has(peer)) {
      known.add(peer);
      ended(record);
    }
  };
  const checkAll = (): void => {
    for (const record of storedPeers(store.view)) take(record);
  };
  const stop = watchAlways(store, peersPrefix, peersEnd, {
    events: (events) => {
      for (const { type, kv } of events) if (type === 'put') take(decodePeer(kv));
    },
    skipped: checkAll,
  });
  checkAll();
  return { has: (peer) => known.has(peer), stop };
}

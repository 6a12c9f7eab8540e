// Makes the peer from which a lost zone is recovered an administrator, because all other administrators' machines may
// be gone.

import type { Operation, StoreView } from '../../../consensus/index.ts';
import { parsePeer, peerKey, rightsOf, type PeerRecord } from './records.ts';

/** The operations to write to the recovered store. */
export function makeAdministrator(view: StoreView, peer: string): readonly Operation[] {
  const kv = view.get(peerKey(peer));
  const record = kv && parsePeer(kv.value);
  if (record === undefined || rightsOf(record) === 'administrator') return [];
  const value = JSON.stringify({ ...record, rights: 'administrator' } satisfies PeerRecord);
  return [{ type: 'put', key: peerKey(peer), value }];
}

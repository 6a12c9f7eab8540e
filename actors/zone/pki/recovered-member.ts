// Makes the peer from which a lost zone is recovered an administrator, because all other administrators' machines may
// be gone.

import type { Operation, StoreView } from '../../../consensus/index.ts';
import { peerRecords, readPeer, rightsOf } from './records.ts';

/** The operations to write to the recovered store. */
export function makeAdministrator(view: StoreView, peer: string): readonly Operation[] {
  const record = readPeer(view, peer);
  if (record === undefined || rightsOf(record) === 'administrator') return [];
  return [peerRecords.at(peer).put({ ...record, rights: 'administrator' })];
}

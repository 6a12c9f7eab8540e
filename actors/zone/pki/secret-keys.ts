// The records of the encryption keys for Secrets. Each key is encrypted separately (in a box) for each peer that stores
// it.

import { z } from 'zod';
import { defineRecord, prefixEnd } from '../../../consensus/index.ts';
import type { Operation, RecordValue, StoreStatus, StoreView } from '../../../consensus/index.ts';
import { seal, type PeerId } from '../../../mesh/index.ts';
import type { SecretKey } from '../../objects/store/sealing/secret-cipher.ts';
import { holdersOf } from './authority-holders.ts';
import { base64 } from './base64.ts';
import { storedPeers, readPeer, rightsOf } from './records.ts';

const KEY_LIFETIME_MS = 90 * 86_400_000;

/** Names the key that encrypts new writes. */
const newestKeySchema = z.object({
  id: z.string(),
  madeAtMs: z.number(),
  /** The id of the next encryption key, which takes over once all peers have had time to learn it. */
  next: z.string().exactOptional(),
});
export type NewestKey = RecordValue<typeof newestKeySchema>;

export const newestKeyKey = '/skein/secret-key';
export const newestKeyRecord = defineRecord<NewestKey>(newestKeyKey, newestKeySchema);
const boxesPrefix = '/skein/secret-keys/';
const boxesEnd = prefixEnd(boxesPrefix);
export const secretBoxKey = (id: string, peer: PeerId): string => `${boxesPrefix}${id}/${peer}`;

/** The purpose with which a key is encrypted for a peer. */
export const SECRET_KEY_PURPOSE = 'secret key';

type Records = Pick<StoreView, 'get' | 'range'>;

/** The ids of all keys that some peer stores. */
export const keyIdsIn = (view: Records): readonly string[] => [
  ...new Set(
    view
      .range(boxesPrefix, boxesEnd)
      .kvs.map(({ key }) => key.slice(boxesPrefix.length, key.indexOf('/', boxesPrefix.length))),
  ),
];

/**
 * The peers that store the keys on disk: holders of the cluster's authority, and administrators' machines, so that the
 * zone can be recovered from any of them. Other peers hold the keys in memory only.
 */
export function keyHoldersOf(
  view: Records,
  status: Pick<StoreStatus, 'voters' | 'learners'>,
): readonly PeerId[] {
  const holders = holdersOf(status);
  return storedPeers(view)
    .filter(({ endedAtMs }) => endedAtMs === undefined)
    .filter((one) => holders.includes(one.peer) || rightsOf(one) === 'administrator')
    .map(({ peer }) => peer);
}

/** The time at which a membership last ended. The former member knows the encryption keys of that time. */
export const lastEndIn = (view: Records): number =>
  storedPeers(view).reduce((last, { endedAtMs = 0 }) => Math.max(last, endedAtMs), 0);

export const isKeyDue = (view: Records, { madeAtMs }: NewestKey, nowMs: number): boolean =>
  nowMs - madeAtMs > KEY_LIFETIME_MS || lastEndIn(view) > madeAtMs;

/** A key, encrypted for the peer with this sealing key. */
export const boxTo = (peer: PeerId, to: Uint8Array, { id, key }: SecretKey): Operation => ({
  type: 'put',
  key: secretBoxKey(id, peer),
  value: base64(seal(to, SECRET_KEY_PURPOSE, key)),
});

/** A key, encrypted for this member; undefined for a peer that is not a member. */
export function boxOf(view: Records, peer: PeerId, key: SecretKey): Operation | undefined {
  const record = readPeer(view, peer);
  return record && boxTo(peer, Buffer.from(record.sealingKey, 'base64'), key);
}

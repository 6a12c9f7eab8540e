// Decides which peers hold the keys of the cluster's certificate authority: voters, and learners until three peers do.
//
// Each holder encrypts the keys for peers that should have them and do not. The leader removes the copies of peers that
// should not have them, once all others have theirs.
//
//   encrypted copy in the store for this peer --decrypted--> held --copy removed--> forgotten
//
// A peer may have saved the keys that it once had. Removing its copy keeps honest peers from holding keys without need,
// but does not undo a theft.

import {
  absentKey,
  atRevision,
  watchPrefix,
  type Compare,
  type KeyValue,
  type Store,
  type StoreStatus,
  type Transaction,
} from '../../../consensus/index.ts';
import { seal, unseal, type PeerId, type SealingKey } from '../../../mesh/index.ts';
import type { Clock, Logger, Timer } from '../../../runtime/index.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { authorityPurpose, decodeAuthority, encodeAuthority } from './certificate-authority.ts';
import type { Authority } from './certificate-authority.ts';
import { base64 } from './base64.ts';
import {
  authorityEnd,
  authorityPrefix,
  clusterKey,
  decodePeer,
  peerKey,
  peersPrefix,
  sealedAuthorityKey,
  type PeerRecord,
} from './records.ts';

/**
 * The retry delay for writing an encrypted copy of the CA keys to the Raft log. The write is retried because the only
 * holder might fail.
 */
const SHARE_RETRY_MS = 1_000;
/**
 * The minimum number of peers that hold the CA keys. With fewer, the loss of one or two machines could lose the keys
 * permanently.
 */
const HOLDERS_MIN = 3;

export interface AuthorityHolder {
  /** The authority, if this peer has it. */
  readonly current: () => Authority | undefined;
  readonly stop: () => void;
}

export interface AuthorityHolderOptions {
  readonly store: Store;
  readonly self: string;
  readonly sealingKey: SealingKey;
  readonly log: Logger;
  readonly clock: Clock;
  /** The CA keys of a new cluster; set only on the peer that bootstraps the cluster. */
  readonly founded?: Authority | undefined;
}

/** The peers that should hold the authority: all voters, and the first learners by id while there are few voters. */
export function holdersOf({
  voters,
  learners,
}: Pick<StoreStatus, 'voters' | 'learners'>): readonly PeerId[] {
  const more = Math.max(0, HOLDERS_MIN - voters.length);
  return [...voters, ...[...learners].sort().slice(0, more)];
}

const unchanged = ({ key, modRevision }: KeyValue): Compare => atRevision(key, modRevision);

export function holdAuthority(options: AuthorityHolderOptions): AuthorityHolder {
  const { store, self, sealingKey, log, clock } = options;
  let held = options.founded;
  /**
   * The revision of this peer's encrypted copy of the CA keys in the store. The bootstrapping peer has the keys before
   * the store does.
   */
  let boxedAt = 0;
  const inProgress = new Set<string>();
  let again: Timer | undefined;
  let isStopped = false;

  const open = (): void => {
    const box = store.view.get(sealedAuthorityKey(self));
    if (box === undefined) {
      if (boxedAt > 0) held = undefined;
      return;
    }
    // The encrypted copy changes when the authority is replaced.
    if (boxedAt === box.modRevision) return;
    boxedAt = box.modRevision;
    const opened = unseal(sealingKey, authorityPurpose, Buffer.from(box.value, 'base64'));
    const authority = opened.ok ? decodeAuthority(opened.value) : opened;
    if (authority.ok) held = authority.value;
    else
      log.error('failed to decrypt the certificate authority keys', {
        why: authority.error.message,
      });
  };

  const write = (peer: PeerId, as: 'authority' | 'leader', transaction: Transaction): void => {
    inProgress.add(peer);
    void store.transact(transaction, inNameOf({ type: as })).then((written) => {
      inProgress.delete(peer);
      if ((written.ok && written.value.succeeded) || isStopped) return;
      again?.cancel();
      again = clock.setTimer(SHARE_RETRY_MS, check);
    });
  };

  const distribute = (): void => {
    if (held === undefined) return;
    for (const peer of holdersOf(store.status())) {
      const key = sealedAuthorityKey(peer);
      const record = store.view.get(peerKey(peer));
      if (record === undefined || inProgress.has(peer) || store.view.get(key) !== undefined)
        continue;
      const parsed = decodePeer(record);
      const box = parsed.endedAtMs === undefined ? sealedTo(parsed, held) : undefined;
      if (box === undefined) continue;
      const cluster = store.view.get(clusterKey);
      write(peer, 'authority', {
        compare: [
          // Fails if the authority was replaced meanwhile.
          ...(cluster === undefined ? [] : [unchanged(cluster)]),
          absentKey(key),
          // Fails if the peer was removed meanwhile.
          unchanged(record),
        ],
        success: [{ type: 'put', key, value: base64(box) }],
      });
    }
  };

  /**
   * Surplus copies of the CA keys are removed only once every intended holder has a copy, since all current holders are
   * needed until then.
   */
  const takeAway = (): void => {
    const status = store.status();
    if (held === undefined || status.role !== 'leader') return;
    const holders = holdersOf(status);
    const boxes = store.view.range(authorityPrefix, authorityEnd).kvs;
    const boxed = boxes.map(({ key }) => key.slice(authorityPrefix.length));
    if (!holders.every((peer) => boxed.includes(peer))) return;
    for (const { key, modRevision } of boxes) {
      const peer = key.slice(authorityPrefix.length);
      if (holders.includes(peer) || inProgress.has(peer)) continue;
      write(peer, 'leader', {
        compare: [atRevision(key, modRevision)],
        success: [{ type: 'delete', key }],
      });
    }
  };

  /**
   * Encrypts the CA keys for a peer; undefined if the peer's public key is invalid. This runs while the Raft log is
   * applied and must not throw.
   */
  const sealedTo = ({ peer, sealingKey: key }: PeerRecord, authority: Authority) => {
    try {
      return seal(Buffer.from(key, 'base64'), authorityPurpose, encodeAuthority(authority));
    } catch (error) {
      log.error('failed to encrypt the certificate authority keys for a voter', {
        peer,
        why: String(error),
      });
      return undefined;
    }
  };

  const check = (): void => {
    open();
    distribute();
    takeAway();
  };
  const stops = [
    store.onStatus(check),
    watchPrefix(store, peersPrefix, check),
    watchPrefix(store, authorityPrefix, check),
  ];
  check();
  return {
    current: () => held,
    stop: () => {
      isStopped = true;
      again?.cancel();
      stops.forEach((stop) => stop());
    },
  };
}

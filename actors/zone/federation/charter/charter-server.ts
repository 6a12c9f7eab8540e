// The charter server, on every peer: votes for this zone, renews other zones' leases, and reports mirroring progress.

import type { Store } from '../../../../consensus/index.ts';
import { failed, ok, SkeinError, type Clock, type Result } from '../../../../runtime/index.ts';
import { charterOf } from '../../../objects/federation/charter.ts';
import { reachableKey } from '../../../objects/federation/home-zone.ts';
import { cursorRecords, syncedNamespacesOf } from '../../../objects/federation/mirror-cursors.ts';
import type { AskWriterLease } from '../../../objects/federation/zone-writer-leases.ts';
import type { MirrorProgressByHome, MirrorProgress } from './home-failover.ts';
import type { CharterStamp } from './lineage.ts';
import { decideVote, type VoteAnswer, type VoteRequest } from './vote.ts';
import { respondToWriterLease } from './writer-lease-server.ts';
import { markReachable, leaseAnswer, ZONE_LEASE_MS, type LeaseAnswer } from './zone-lease.ts';

/** If this zone's store does not respond within this time, the zone has no quorum. */
const STORE_TIMEOUT_MS = 3_500;
/** The maximum number of attempts when other peers write the same key concurrently. */
const RACES_LIMIT = 20;

export interface CharterServer {
  readonly vote: (request: VoteRequest) => Promise<VoteAnswer>;
  /** Resolves once a quorum of this zone has confirmed the holder's lease. */
  readonly renew: (holder: string, stamp: CharterStamp) => Promise<Result<LeaseAnswer>>;
  readonly followed: () => MirrorProgressByHome;
  /** Responds to a request from the named zone. */
  readonly writerLease: AskWriterLease;
}

export function createCharterServer(store: Store, clock: Clock): CharterServer {
  const { view } = store;

  const vote: CharterServer['vote'] = async (request) => {
    for (let races = 0; races < RACES_LIMIT; races++) {
      const { answer: response, transaction } = decideVote(view, request);
      if (transaction === undefined) return response;
      const written = await store.transact(transaction);
      if (!written.ok) return { type: 'unable', why: written.error.message };
      if (written.value.succeeded) return response;
    }
    return { type: 'unable', why: 'it has too many concurrent requests from other zones' };
  };

  /** Resolves with false if another peer granted the lease first. */
  const grant = async (holder: string): Promise<Result<boolean>> => {
    const lease = await store.grantLease(ZONE_LEASE_MS);
    if (!lease.ok) return lease;
    const { id } = lease.value;
    const written = await store.transact(markReachable(view, holder, id, clock.wallMs()));
    if (!written.ok || !written.value.succeeded) await store.revokeLease(id);
    return written.ok ? ok(written.value.succeeded) : written;
  };

  const keep = async (holder: string): Promise<Result<boolean>> => {
    const reachable = view.get(reachableKey(holder));
    if (reachable === undefined) return grant(holder);
    const renewed = await store.keepLease(reachable.lease, STORE_TIMEOUT_MS);
    if (renewed.ok) return ok(true);
    // The lease has just expired: this peer will see that and grant a new one.
    return renewed.error.code === 'not-found' ? ok(false) : renewed;
  };

  const renew: CharterServer['renew'] = async (holder, stamp) => {
    for (let races = 0; races < RACES_LIMIT; races++) {
      const charter = charterOf(view);
      if (charter === undefined || !Object.hasOwn(charter.zones, holder)) {
        return failed(new SkeinError('not-found', `it is not federated with ${holder}`));
      }
      const renewed = await keep(holder);
      if (!renewed.ok) return renewed;
      // The response must reflect every charter that was accepted before the renewal.
      const current = await store.barrier(STORE_TIMEOUT_MS);
      if (!current.ok) return current;
      if (!renewed.value) continue;
      const response = leaseAnswer(view, stamp);
      if (response !== undefined) return ok(response);
      const sentence = `it is not a voting zone now, or its charter has diverged from that of ${holder}`;
      return failed(new SkeinError('conflict', sentence));
    }
    return failed(new SkeinError('conflict', 'too many peers are renewing this lease at once'));
  };

  return {
    vote,
    renew,
    writerLease: (from, request) => respondToWriterLease(store, from, request),
    followed: () => {
      const all = [...cursorRecords.list(view)].map(
        ([home, { epoch, revision }]): [string, MirrorProgress] => {
          const synced = Object.entries(syncedNamespacesOf(view, home));
          const terms = Object.fromEntries(synced.map(([namespace, [term]]) => [namespace, term]));
          return [home, { epoch, revision, namespaces: Object.keys(terms), terms }];
        },
      );
      return Object.fromEntries(all);
    },
  };
}

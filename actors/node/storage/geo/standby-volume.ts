// The standby side of one volume: pulls snapshots from the primary zone, and knows how old its newest one is.

import { asSkeinError, unwrap } from '../../../../runtime/index.ts';
import { ownZone, type PrimaryRecord } from '../../../objects/federation/charter.ts';
import { isReplicationSnapshot } from '../../../objects/storage/geo-protocol.ts';
import type { PullOffer, VolumeStatus } from '../../../objects/storage/geo-protocol.ts';
import { receiveOffer } from './snapshot-transfer.ts';
import type { GeoDependencies, LocalVolume } from './volume-replication.ts';

/** The age that the newest snapshot should not exceed. */
const SNAPSHOT_INTERVAL_MS = 10_000;
const MOVE_INTERVAL_MS = 200;
const RETRY_MS = 2_000;
/** After a transfer has failed halfway, since the next attempt sends everything again. */
const TRANSFER_RETRY_MS = 10_000;

export interface StandbyVolume {
  /** Resolves with the time until the next pull. */
  readonly pull: (primary: PrimaryRecord, claimBytes: number) => Promise<number>;
  readonly status: () => Pick<VolumeStatus, 'synced' | 'silentMs' | 'moveRounds' | 'problem'>;
}

/** One standby follows one primary zone: create another after a takeover. */
export function createStandbyVolume(deps: GeoDependencies, volume: LocalVolume): StandbyVolume {
  const { volumes, federation, clock, sinceBootMs, log } = deps;
  const { id, namespace, claim } = volume;
  let synced: (PullOffer & { readonly askedMs: number; readonly tookMs: number }) | undefined;
  let receivedMs = sinceBootMs();
  let moveRounds = 0;
  let problem: string | undefined;
  let isFull = false;

  async function transfer(zone: string, claimBytes: number): Promise<PullOffer> {
    const before = unwrap(await volumes.inspect(id)).snapshots;
    const has = before.filter(isReplicationSnapshot).slice(-16);
    const request = { namespace, claim, id, has, isFull };
    const stream = unwrap(await federation.open(zone, 'data', request));
    try {
      const { offer, bytes } = await receiveOffer(
        stream,
        clock,
        () => (receivedMs = sinceBootMs()),
      );
      if (!has.includes(offer.snapshot)) {
        const received = await volumes.receive(id, offer.snapshot, bytes);
        const code = received.ok ? undefined : received.error.code;
        isFull = offer.isDelta
          ? code === 'corrupt' || code === 'not-found'
          : isFull && !received.ok;
        // The old snapshot is kept until the new one is complete, and the two may share nothing.
        if (code === 'too-large') await volumes.create(id, 2 * claimBytes);
        unwrap(received);
      }
      for (const name of before.filter((one) => one !== offer.snapshot))
        unwrap(await volumes.removeSnapshot(id, name));
      return offer;
    } finally {
      stream.destroy();
    }
  }

  return {
    pull: async ({ zone, move: anyMove }, claimBytes) => {
      const move = anyMove?.to === ownZone(deps.store.view) ? anyMove : undefined;
      // The primary takes its snapshot after this moment, so this clock bounds the age.
      const askedMs = sinceBootMs();
      if (move === undefined) moveRounds = 0;
      try {
        const offer = await transfer(zone, claimBytes);
        const tookMs = sinceBootMs() - askedMs;
        synced = { ...offer, askedMs, tookMs };
        problem = undefined;
        if (move === undefined) return Math.max(0, SNAPSHOT_INTERVAL_MS - 2 * tookMs);
        moveRounds += 1;
        return MOVE_INTERVAL_MS;
      } catch (error) {
        const why = asSkeinError(error).message;
        if (problem === undefined) log.warn('failed to replicate a volume; retrying', { id, why });
        problem = why;
        if (receivedMs > askedMs) return TRANSFER_RETRY_MS;
        return move === undefined ? RETRY_MS : MOVE_INTERVAL_MS;
      }
    },
    status: () => {
      const nowMs = sinceBootMs();
      const last = synced && { ...synced, ageMs: nowMs - synced.askedMs };
      return { synced: last, silentMs: nowMs - receivedMs, moveRounds, problem };
    },
  };
}

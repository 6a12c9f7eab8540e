// What a light peer has in place of a replica: reads come from its partial replica, and everything else goes to a full
// peer.

import {
  createPartialReplica,
  createStatusCell,
  openPartialReplicaFile,
  type Disk,
  type Revision,
  type PartialReplica,
  type UpdatePart,
  type Store,
  type ZoneLog,
} from '../../consensus/index.ts';
import type { PeerSigner } from '../../mesh/index.ts';
import { failed, ok, SkeinError, type Timer } from '../../runtime/index.ts';
import { followFullPeers, type FullPeerLinkOptions } from './full-peer-link.ts';
import { createLightRequests, type LightRequests } from './light-requests.ts';
import { signWrite } from './signed-writes.ts';
import { HEARTBEAT_INTERVAL_MS, type FromFullPeer } from './partial-replica-protocol.ts';

const WRITE_TIMEOUT_MS = 3_500;
/** Without a full peer for this long, a light peer reports that it knows no leader. */
const LEADER_TIMEOUT_MS = 2_000;

export interface LightLogOptions extends Pick<
  FullPeerLinkOptions,
  'clock' | 'log' | 'mesh' | 'node'
> {
  readonly disk: Disk;
  readonly directory: string;
  readonly signer: PeerSigner;
  /** The zone was recovered, so its revisions have gone back. The peer must restart without its partial replica. */
  readonly onNewEpoch: () => void;
}

/** A light peer's access to its full peer. */
export interface FullPeerAccess extends Pick<LightRequests, 'ask'> {
  /** Undefined while there is none. */
  readonly peer: () => string | undefined;
}

export interface LightLog extends ZoneLog {
  readonly fullPeer: FullPeerAccess;
}

/** Errors: conflict, if another peer uses the directory. */
export async function openLightLog(options: LightLogOptions): Promise<LightLog> {
  const { disk, directory, clock, log } = options;
  const partial = createPartialReplica();
  const file = await openPartialReplicaFile(disk, directory, partial, log);
  const requests = createLightRequests(clock);
  const status = createStatusCell();
  let peer: string | undefined;
  let lastSeenMs = clock.monotonicMs();
  let leaderTimer: Timer | undefined;

  const post = (update: FromFullPeer['status']): void => {
    // An update without a leader must clear the previous one. The roster, in contrast, is sent only when it changes.
    const { leader: _, ...before } = status.current();
    const { leader, roster, ...rest } = update ?? {};
    const own = {
      role: 'light',
      revision: partial.view.revision(),
      stateBytes: partial.bytes(),
    } as const;
    status.post({ ...before, ...rest, ...roster, ...own, ...(leader !== undefined && { leader }) });
  };
  const forgetLeaderSoon = (): void => {
    leaderTimer?.cancel();
    leaderTimer = clock.setTimer(LEADER_TIMEOUT_MS, () => post(undefined));
  };
  const updated = (
    parts: readonly UpdatePart[],
    { end, status: update, replies = [] }: FromFullPeer,
  ): void => {
    // After a recovery, the same revision numbers stand for other writes. Applying the update would take the view back
    // in time, under actors that have acted on the lost writes.
    if ((partial.position()?.epoch ?? end!.position.epoch) !== end!.position.epoch)
      return options.onNewEpoch();
    const rows = parts.flatMap((part) => part.rows);
    partial.apply(rows, end!);
    // A heartbeat is not worth an fsync. The stored position then lags, which only makes a resumed stream replay more.
    if (rows.length > 0) file.append(parts);
    lastSeenMs = clock.monotonicMs();
    post(update);
    // An update from a full peer that this peer leaves at once has no connection whose loss would start the timer.
    if (peer === undefined) forgetLeaderSoon();
    // Last, so that a caller that learns the result of its write finds the write in the view.
    replies.forEach(requests.replied);
  };
  post(undefined);
  const stop = followFullPeers({
    ...options,
    slice: partial,
    updated,
    connected: (connection) => {
      // A quick move to another full peer must not look like a lost quorum. The timer starts only when a connection is
      // lost, because each failed attempt would otherwise start another.
      if (connection !== undefined) leaderTimer?.cancel();
      else if (peer !== undefined) forgetLeaderSoon();
      peer = connection?.peer;
      requests.connected(connection);
    },
  });

  const store: Store = {
    // Each update brings the partial replica as far as the full peer has come.
    ...storeOver(partial, requests, options, () => lastSeenMs - status.current().staleMs),
    status: () => {
      // The full peer's `staleMs` was true when it was sent. Without the time since then, a light peer that is cut off
      // would report fresh data forever.
      const silentMs = Math.max(0, clock.monotonicMs() - lastSeenMs - HEARTBEAT_INTERVAL_MS);
      return { ...status.current(), staleMs: status.current().staleMs + silentMs };
    },
    onStatus: status.onChange,
  };
  return {
    store,
    fullPeer: { ask: requests.ask, peer: () => peer },
    handLeadershipOver: () => undefined,
    leave: () => Promise.resolve(ok(undefined)),
    snapshot: () => {
      throw new SkeinError(
        'unsupported',
        'a light peer does not hold the whole state: use a full peer',
      );
    },
    close: async () => {
      peer = undefined;
      stop();
      leaderTimer?.cancel();
      requests.close();
      partial.close();
      await file.close();
    },
    diskStats: () => ({ ...file.stats(), segments: 1 }),
  };
}

function storeOver(
  partial: PartialReplica,
  { ask }: LightRequests,
  { signer, mesh, clock }: LightLogOptions,
  updatedAtMs: () => number,
): Omit<Store, 'onStatus' | 'status'> {
  const { view, watch } = partial;
  let freshAtMs = -Infinity;
  const transact: Store['transact'] = (
    transaction,
    { deadlineMs = WRITE_TIMEOUT_MS, onBehalfOf: behalf } = {},
  ) => {
    const onBehalfOf = signWrite(signer, mesh.self, transaction, behalf);
    return ask(deadlineMs, (leftMs) => ({
      type: 'transact',
      transaction,
      onBehalfOf,
      deadlineMs: leftMs,
    }));
  };
  return {
    view,
    watch,
    transact,
    barrier: async (timeoutMs) => {
      const beganMs = clock.monotonicMs();
      const reached = await ask<Revision>(timeoutMs, (deadlineMs) => ({
        type: 'barrier',
        deadlineMs,
      }));
      // A barrier proves that the view was current when the barrier began, not when its reply arrived. Barriers may
      // complete out of order, hence the maximum.
      if (reached.ok) freshAtMs = Math.max(freshAtMs, beganMs);
      return reached;
    },
    local: (maxAgeMs) => {
      const ageMs = clock.monotonicMs() - Math.max(freshAtMs, updatedAtMs());
      if (ageMs <= maxAgeMs) return ok({ view, ageMs });
      const sentence = `this peer's data may be older than ${maxAgeMs} ms: use a linearizable read, or try another peer`;
      return failed(new SkeinError('unavailable', sentence, { ageMs, maxAgeMs }));
    },
    grantLease: (ttlMs) => ask(WRITE_TIMEOUT_MS, () => ({ type: 'grant-lease', ttlMs })),
    keepLease: (lease, timeoutMs) =>
      ask(timeoutMs, (deadlineMs) => ({ type: 'keep-lease', lease, deadlineMs })),
    // The end of a lease carries no signature, so its keys are deleted first, by a write that does.
    revokeLease: async (lease) => {
      const held = [...partial.entries()].map(({ kv }) => kv).filter((kv) => kv.lease === lease);
      // The revision shows the leader that a repeated deletion has no effect. It would otherwise refuse it.
      const compare = held.flatMap(({ key, createRevision }) => [
        { target: 'lease', key, is: '=', to: lease } as const,
        { target: 'create', key, is: '=', to: createRevision } as const,
      ]);
      const success = held.map(({ key }) => ({ type: 'delete', key }) as const);
      const deleted = held.length === 0 ? undefined : await transact({ compare, success });
      // If the deletion failed, the lease may still have keys, which the unsigned request must not be left to delete.
      return deleted?.ok === false
        ? deleted
        : ask(WRITE_TIMEOUT_MS, () => ({ type: 'revoke-lease', lease }));
    },
  };
}

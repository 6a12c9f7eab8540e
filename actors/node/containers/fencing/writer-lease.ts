// The leases in the zone's log that let a node run single-writer pods: one for all of them, and one for a restart.
//
//   key absent --granted--> held --renewed by messages--> held --not renewed for a term--> key absent
//                             ^ after a restart, the same peer continues with it
//
// A node has two keys, and the zone waits until both are gone. A longer or shorter lease is put under the other key, so
// that no write can ever shorten a lease on which a deadline relies.

import { z } from 'zod';
import {
  defineRecords,
  type Lease,
  type Store,
  type StoreView,
} from '../../../../consensus/index.ts';
import { failed, ok, SkeinError, wait } from '../../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../../runtime/index.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import { extensionKey, fenceKey, leaseKeys } from '../../../kinds/pod/single-writer.ts';
import type { FenceHolder } from '../../../kinds/pod/single-writer.ts';

export const RENEW_INTERVAL_MS = 1_000;
/**
 * The extended lease for a restart. Pods keep running for two minutes; the rest is for their graceful stop and the
 * safety margin.
 */
export const RESTART_LEASE_MS = 140_000;

/** The time that a busy keeper needs to kill a pod. */
const KILL_MS = 500;
/** The allowance for clock drift: two clocks that are each off by 5 %. */
const DRIFT = 0.1;
const GRACEFUL_STOP_MS = 4_000;
/** A lease of this length has no time to spare for a graceful stop. */
const SHORTEST_LEASE_MS = 5_000;

/** A lease as its holder sees it. Times are by `sinceBootMs`. */
export interface HeldLease extends Lease {
  readonly key: string;
  /** When the pods must be dead unless the lease is renewed. */
  readonly killAtMs: number;
  /** The pods' graceful stop begins at most this long before `killAtMs`. */
  readonly stopWithinMs: number;
}

/**
 * The leader starts the lease's TTL after the request was sent. Counting from `askedAtMs` therefore ends the pods
 * before the lease expires.
 */
export const killTimeOf = (ttlMs: number, askedAtMs: number): number =>
  askedAtMs + ttlMs * (1 - DRIFT) - KILL_MS;

export const gracefulStopMs = (ttlMs: number): number =>
  Math.max(0, Math.min(GRACEFUL_STOP_MS, (ttlMs - SHORTEST_LEASE_MS) / 2));

export const heldLease = ({ id, ttlMs }: Lease, key: string, askedAtMs: number): HeldLease => ({
  id,
  ttlMs,
  key,
  killAtMs: killTimeOf(ttlMs, askedAtMs),
  stopWithinMs: gracefulStopMs(ttlMs),
});

/** Leaves time for several attempts, and lets a slow zone answer. */
export const renewalTimeoutMs = (ttlMs: number): number =>
  Math.min(3_000, Math.max(1_000, ttlMs / 6));

/** A peer may take a free lease of its own node, release its own leases, and replace its own extension. */
export const writerLeaseRules: readonly RecordRule[] = [fenceKey, extensionKey].map((keyOf) => ({
  prefix: keyOf(''),
  refuse: ({ key, before, isPinned, value }, { peer, node, behalf }) => {
    const isOwnNode = behalf === undefined && key === keyOf(node ?? '');
    const isHolder = holderRecords.parse(before?.value ?? '')?.peer === peer;
    if (value === undefined) {
      return isOwnNode && isHolder ? undefined : 'a peer may release only its own leases';
    }
    const isFree = isPinned && (before === undefined || (keyOf === extensionKey && isHolder));
    return isOwnNode && isFree && holderRecords.parse(value)?.peer === peer
      ? undefined
      : 'a peer may acquire only the lease of its own node, and only while it is free';
  },
}));

export interface LeaseSource {
  readonly store: Pick<
    Store,
    'view' | 'barrier' | 'grantLease' | 'keepLease' | 'revokeLease' | 'transact'
  >;
  readonly node: string;
  /** The id of this peer. */
  readonly peer: string;
}

/**
 * Takes the lease, or continues it after a restart. When it resolves, this peer's view reflects every pod that was
 * moved off the node before. Errors: those of the store; conflict while another peer with this name has the lease.
 */
export async function takeLease(source: LeaseSource, ttlMs: number): Promise<Result<Lease>> {
  const { store, node } = source;
  const id = ownLeaseId(source, fenceKey(node));
  if (id !== undefined) {
    const renewed = await store.keepLease(id, renewalTimeoutMs(ttlMs));
    if (renewed.ok) {
      const current = await store.barrier(renewalTimeoutMs(ttlMs));
      return current.ok ? renewed : current;
    }
    if (renewed.error.code !== 'not-found') return renewed;
  }
  return putLease(source, fenceKey(node), ttlMs, 0);
}

/** Commits a new lease under the key, if the key was last changed at the given revision (0 for an unused key). */
export async function putLease(
  { store, node, peer }: LeaseSource,
  key: string,
  ttlMs: number,
  revision: number,
): Promise<Result<Lease>> {
  const granted = await store.grantLease(ttlMs);
  if (!granted.ok) return granted;
  const leaseId = granted.value.id;
  const value = JSON.stringify({ peer, leaseId } satisfies FenceHolder);
  const taken = await store.transact({
    compare: [{ target: revision === 0 ? 'create' : 'mod', key, is: '=', to: revision }],
    success: [{ type: 'put', key, value, lease: leaseId }],
  });
  if (!taken.ok) return taken;
  if (taken.value.succeeded) return ok(granted.value);
  const sentence = `single writers of node ${node} may still run under an earlier lease`;
  return failed(new SkeinError('conflict', sentence));
}

/** By key. */
const holderRecords = defineRecords<FenceHolder>(
  '',
  z.object({ peer: z.string(), leaseId: z.number() }),
);

export function ownLeaseId({ store, peer }: LeaseSource, key: string): number | undefined {
  const holder = holderRecords.at(key).read(store.view);
  return holder?.peer === peer ? holder.leaseId : undefined;
}

/**
 * Waits while an earlier machine with this node's name holds a lease. Its single writers may still run, and this peer
 * would report them as ended.
 */
export async function awaitFormerHolder(
  { view, node, peer }: { readonly view: StoreView; readonly node: string; readonly peer: string },
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
  signal: AbortSignal,
): Promise<void> {
  const isHeldByOther = (): boolean =>
    leaseKeys(node).some((key) => (holderRecords.at(key).read(view)?.peer ?? peer) !== peer);
  if (isHeldByOther())
    log.info('waiting for the lease of an earlier machine with this name to expire');
  while (isHeldByOther() && !signal.aborted) await wait(clock, RENEW_INTERVAL_MS);
}

// What a peer does for its single writers before it stops: extends their lease for a restart, or stops them for a shutdown.

import { failed, ok, SkeinError, wait } from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import {
  extensionKey,
  fenceKey,
  isExemptFromLease,
  leaseKeys,
} from '../../../kinds/pod/single-writer.ts';
import { evictionPolicy } from '../../../objects/replication/eviction-policy.ts';
import { graceMsOf } from '../pod/pod-state.ts';
import { leasedWriters, setDeadline, uidOf, writersHere } from './writer-deadlines.ts';
import type { FenceArgs } from './writer-deadlines.ts';
import { heldLease, ownLeaseId, putLease, RESTART_LEASE_MS, takeLease } from './writer-lease.ts';
import type { HeldLease } from './writer-lease.ts';

/** The longest grace period of a writer that still runs after the node's pods were stopped for a shutdown. */
export const SHUTDOWN_GRACE_MS = 10_000;
const POLL_INTERVAL_MS = 100;

/**
 * Extends the single writers' deadlines by two minutes. The deadlines move only after the zone has committed the longer
 * lease.
 */
export async function extendForRestart(
  args: FenceArgs,
  held: HeldLease | undefined,
): Promise<Result<HeldLease | undefined>> {
  const { view } = args.store;
  if (held === undefined || leasedWriters(args).length === 0) return ok(undefined);
  const key = extensionKey(args.node);
  const askedAtMs = args.sinceBootMs();
  const ttlMs = Math.max(RESTART_LEASE_MS, held.ttlMs);
  const put = await putLease(args, key, ttlMs, view.get(key)?.modRevision ?? 0);
  if (!put.ok) return put;
  const extension = heldLease(put.value, key, askedAtMs);
  await Promise.all(leasedWriters(args).map((pod) => setDeadline(args, extension, pod)));
  return ok(extension);
}

/**
 * After an unclean shutdown, postpones the single writers' deadlines before the peer does anything that may crash it
 * again. In a crash loop, obtains the extended lease for a restart and resolves with that lease.
 */
export async function renewAfterCrash(
  args: FenceArgs,
  isCrashLoop: boolean,
): Promise<Result<HeldLease | undefined>> {
  const askedAtMs = args.sinceBootMs();
  const taken = await takeLease(args, evictionPolicy(args.store.view).writerLeaseSeconds * 1_000);
  if (!taken.ok) return taken;
  const held = heldLease(taken.value, fenceKey(args.node), askedAtMs);
  const extended = isCrashLoop ? await extendForRestart(args, held) : undefined;
  if (extended?.ok === true) return extended;
  await Promise.all(leasedWriters(args).map((pod) => setDeadline(args, held, pod)));
  return ok(undefined);
}

/** Makes sure that the writers have stopped, and releases the leases so that the zone replaces the writers at once. */
export async function stopForShutdown(
  args: FenceArgs,
  held: HeldLease | undefined,
  clock: Clock,
): Promise<Result<void>> {
  const nowMs = args.sinceBootMs();
  const leaseLeftMs = Math.max(0, (held?.killAtMs ?? nowMs) - nowMs);
  const leased = leasedWriters(args);
  const stops = writersHere(args).map(async (pod) => {
    const zoneLeftMs = args.zoneDeadlines?.leftMs(pod) ?? Infinity;
    const limitMs = Math.min(SHUTDOWN_GRACE_MS, isExemptFromLease(pod) ? zoneLeftMs : leaseLeftMs);
    const stopWithinMs = Math.min(graceMsOf(pod), limitMs);
    const killAtMs = nowMs + stopWithinMs;
    await setDeadline(args, { killAtMs, stopWithinMs }, pod);
    // A second after the deadline, a container that still runs has escaped it.
    while ((await mayRun(args, uidOf(pod))) && args.sinceBootMs() < killAtMs + 1_000) {
      await wait(clock, POLL_INTERVAL_MS);
    }
    // Also ends a container that the engine was just starting.
    await args.driver.setDeadline(uidOf(pod), 0);
  });
  await Promise.all(stops);
  // Without the lease, this peer's view may lack writers that still run.
  if (held === undefined) return ok(undefined);
  if ((await Promise.all(leased.map((pod) => mayRun(args, uidOf(pod))))).includes(true)) {
    return failed(new SkeinError('timeout', 'a single writer has not stopped'));
  }
  const ids = leaseKeys(args.node).flatMap((key) => ownLeaseId(args, key) ?? []);
  const revoked = await Promise.all(ids.map((id) => args.store.revokeLease(id)));
  return revoked.find((one) => !one.ok) ?? ok(undefined);
}

async function mayRun({ driver }: FenceArgs, uid: string): Promise<boolean> {
  const found = await driver.containers(uid);
  return !found.ok || found.value.some(({ state }) => state === 'running');
}

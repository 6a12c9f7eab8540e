// Nominates a node for an unschedulable pod: either by preempting pods there, or by reserving capacity until the Jobs
// there have ended.

import { jobOf } from '../../kinds/batch/batch-options.ts';
import { rivalsOf } from './batch/gangs.ts';
import { hasWaitedLong } from './batch/reservations.ts';
import type { PendingPod } from './demand.ts';
import type { Alike, Batch } from './open-batch.ts';
import { refusedForGood, reserve } from './open-batch.ts';
import { findRescue, keptRescue, mayEndOthers, mayPreempt } from './preemption.ts';
import type { Rescue, RoomSearch, Search } from './preemption.ts';
import { firmnessOf, rankOf } from './priority.ts';
import { roomPoints } from './scores.ts';
import type { Seat } from './node-state.ts';

/**
 * Finds victims to preempt, or capacity to reserve. The capacity is reserved at once, so that the next pod does not
 * count on it.
 */
export function rescueOf(batch: Batch, pending: PendingPod, alike: Alike): Rescue | undefined {
  const { view, company, taken, victims, keptRoom } = batch;
  const { pod } = pending;
  if (!view.allowsPreemption) return undefined;
  const room: RoomSearch = {
    view,
    isVictim: (one) => victims.has(one),
    reservedOn: (seat) => batch.reserved.get(seat) ?? [],
    suits: (seat, gone) =>
      alike.rules === undefined ||
      company.without(gone, seat, () => alike.rules!.refuses(seat) === undefined),
  };
  const named = namedRescue(batch, room, pending);
  if (named !== undefined) return keep(batch, pending, named);
  if (alike.isHopeless) return undefined;
  const isRival =
    mayEndOthers(pod) && hasWaitedLong(pod, view.nowMs) ? rivalsOf(view, pod) : undefined;
  const canPreempt = isRival !== undefined || mayPreempt(view, pending);
  const canKeep = keptRoom.mayKeep(pod);
  if (!canPreempt && !canKeep) return undefined;
  // With affinity or spread rules, the next search must see the outcome for this pod.
  if (alike.rules !== undefined && victims.size > 0) return undefined;
  const from = Math.floor(batch.random.float() * batch.seats.length);
  const seats = [...batch.seats.slice(from), ...batch.seats.slice(0, from)].filter(
    (seat) => !taken.has(seat) && refusedForGood(batch, pending, seat) === undefined,
  );
  const search: Search = {
    ...room,
    seats,
    yields: (one) => firmnessOf(one) < rankOf(pod) || isRival?.(one) === true,
    passes: () => false,
  };
  const rescue =
    (canPreempt ? findRescue(search, pending) : undefined) ??
    (canKeep ? findRescue(keepingRoom(search, pending), pending) : undefined);
  alike.isHopeless = rescue === undefined;
  return rescue && keep(batch, pending, rescue);
}

function keep(batch: Batch, pending: PendingPod, rescue: Rescue): Rescue {
  for (const victim of rescue.victims) batch.victims.add(victim);
  reserve(batch, pending, batch.seats[rescue.seat.at]!);
  batch.keptRoom.keep(pending.pod);
  return rescue;
}

/** The pod keeps its nominated node, whatever happened to similar pods. */
function namedRescue(batch: Batch, room: RoomSearch, pending: PendingPod): Rescue | undefined {
  const seat = batch.seatOf(pending.pod.status?.nominatedNodeName ?? '');
  const isLost = seat === undefined || refusedForGood(batch, pending, seat) !== undefined;
  return isLost ? undefined : keptRescue(room, pending, seat);
}

/** Where the pod fits once all Jobs have ended: its nominated node, or else the node with the most free capacity. */
function keepingRoom(search: Search, { pod, demand }: PendingPod): Search {
  const pointsOf = (seat: Seat): number =>
    seat.node.traits.name === pod.status?.nominatedNodeName ? Infinity : roomPoints(demand, seat);
  const seats = search.seats
    .map((seat) => ({ seat, points: pointsOf(seat) }))
    .sort((a, b) => b.points - a.points)
    .map(({ seat }) => seat);
  return { ...search, seats, yields: () => false, passes: (one) => jobOf(one) !== undefined };
}

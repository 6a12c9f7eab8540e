// Makes a PodDisruptionBudget hold for the sum of all zones, without a coordinator.
//
//   1. reserve   the evicting zone lists the pod in `disruptedPods` of its own copy of the budget
//   2. count     it asks each other zone for its healthy pods, which excludes the pods reserved there
//   3. decide    it evicts the pod if enough remain, and otherwise releases the reservation
//
// Of two simultaneous evictions, at least one sees the other's reservation. If both do, the zone that comes first in
// name order waits for the other to give way.

import { z } from 'zod';
import type { StoreView } from '../../../consensus/index.ts';
import { wait } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import { isPodReady, isPodTerminating } from '../../kinds/pod/pod-status.ts';
import { selectorOf } from '../../kinds/values/label-selectors.ts';
import { spreadOf } from '../federation/charter.ts';
import { queryZones, type ZoneQueryDependencies } from '../federation/zone-queries.ts';
import type { ObjectView, ObjectWrite } from '../objects.ts';

type Budget = Stored<'PodDisruptionBudget'>;
type Records = Pick<StoreView, 'get'>;

/** How often, and at which interval, a zone counts again while another zone's reservation may give way. */
const COUNTS_LIMIT = 6;
const RECOUNT_INTERVAL_MS = 300;

const count = z.int().min(0).max(1_000_000);

/** The response to the query `budget`: the pods that a budget selects in one zone. */
export const budgetCount = z.object({ healthy: count, reserved: count });
export type BudgetCount = z.infer<typeof budgetCount>;

export const podsOfBudget = (
  view: ObjectView,
  { metadata, spec }: Budget,
): readonly Stored<'Pod'>[] =>
  view.listSelected('Pod', metadata.namespace, selectorOf(spec?.selector));

export function countBudget(view: ObjectView, budget: Budget): BudgetCount {
  const { disruptedPods = {} } = budget.status ?? {};
  const ready = podsOfBudget(view, budget).filter(
    (pod) => isPodReady(pod) && !isPodTerminating(pod),
  );
  const reserved = ready.filter(({ metadata }) => Object.hasOwn(disruptedPods, metadata.name));
  return { healthy: ready.length - reserved.length, reserved: reserved.length };
}

/** The other zones whose pods count for the budgets of a namespace. */
export function otherZonesOf(records: Records, namespace: string): readonly string[] {
  const { among = [], self } = spreadOf(records, namespace) ?? {};
  return among.filter((zone) => zone !== self);
}

/** Whether evictions in the namespace need a reservation. */
export const needsReservation = (records: Records, namespace: string): boolean =>
  otherZonesOf(records, namespace).length > 0;

export const unknownSumText = (zones: readonly string[]): string =>
  `the number of healthy pods in all zones is unknown until zone ${zones.join(', ')} responds again, or is removed with skein zones remove`;

export const isReserved = ({ status }: Budget, pod: string): boolean =>
  Object.hasOwn(status?.disruptedPods ?? {}, pod);

export const withReservation = (budget: Budget, pod: string, time: string): Budget => ({
  ...budget,
  status: { ...budget.status!, disruptedPods: { ...budget.status?.disruptedPods, [pod]: time } },
});

/** The controller gives the disruption back. */
export function withoutReservation(budget: Budget, pod: string): Budget {
  const { [pod]: _released, ...disruptedPods } = budget.status?.disruptedPods ?? {};
  return { ...budget, status: { ...budget.status!, disruptedPods } };
}

export interface ReservationDependencies extends ZoneQueryDependencies {
  readonly view: ObjectView;
  readonly records: Records;
  /** Writes the budget and catches up with the zone. False after a conflict. */
  readonly write: (write: ObjectWrite) => Promise<boolean>;
}

export interface BudgetRefusal {
  /** What the user can do, if waiting may not help. */
  readonly advice?: string;
  readonly why: string;
  /** A zone that counts for the budget does not respond. */
  readonly isSumUnknown?: boolean;
}

/** Why the zones together cannot spare `needed` more pods; undefined if they can. */
export async function shortageOf(
  ports: Omit<ReservationDependencies, 'write'>,
  budget: Budget,
  needed: number,
): Promise<BudgetRefusal | undefined> {
  const { view, records, clock } = ports;
  const { namespace, name } = budget.metadata;
  const { self = '' } = spreadOf(records, namespace) ?? {};
  for (let counts = 1; ; counts++) {
    const zones = otherZonesOf(records, namespace);
    const query = { query: 'budget', namespace, name } as const;
    const { responses, missing } = await queryZones(ports, zones, query, budgetCount);
    if (missing.length > 0) {
      const why = `The disruption budget ${name} allows no eviction now: ${unknownSumText(missing)}`;
      return { why, isSumUnknown: true };
    }
    const spare =
      [countBudget(view, budget), ...responses.values()].reduce(
        (sum, one) => sum + one.healthy,
        0,
      ) - budget.status!.desiredHealthy;
    if (spare >= needed) return undefined;
    const mayGiveWay = [...responses].some(([zone, { reserved }]) => zone > self && reserved > 0);
    if (!mayGiveWay || counts === COUNTS_LIMIT)
      return {
        why: `The disruption budget ${name} needs ${budget.status!.desiredHealthy} healthy pods, and all zones together would have fewer after this eviction`,
      };
    await wait(clock, RECOUNT_INTERVAL_MS);
  }
}

const update = (object: Budget): ObjectWrite => ({
  type: 'update',
  kind: 'PodDisruptionBudget',
  object,
});

/** Gives a reservation up. If that fails, the reservation expires after two minutes. */
async function releaseReservation(
  { view, write }: ReservationDependencies,
  { metadata }: Budget,
  pod: string,
): Promise<void> {
  for (let tries = 0; tries < COUNTS_LIMIT; tries++) {
    const budget = view.get('PodDisruptionBudget', metadata.namespace, metadata.name);
    if (budget === undefined || !isReserved(budget, pod)) return;
    if (await write(update(withoutReservation(budget, pod)))) return;
  }
}

export type Reservation =
  | { readonly type: 'granted' | 'conflict' }
  | ({ readonly type: 'refused' } & BudgetRefusal);

/** Reserves the pod's eviction. `budget` is the budget after this zone has counted it down. */
async function reserveEviction(
  ports: ReservationDependencies,
  budget: Budget,
  pod: string,
): Promise<Reservation> {
  if (isReserved(budget, pod))
    return { type: 'refused', why: `Another eviction of the pod ${pod} is in progress` };
  const reserved = withReservation(budget, pod, timestamp(ports.clock.wallMs()));
  if (!(await ports.write(update(reserved)))) return { type: 'conflict' };
  const shortage = await shortageOf(ports, reserved, 0);
  if (shortage === undefined) return { type: 'granted' };
  await releaseReservation(ports, budget, pod);
  return { type: 'refused', ...shortage };
}

export async function releaseReservations(
  ports: ReservationDependencies,
  budgets: readonly Budget[],
  pod: string,
): Promise<void> {
  for (const budget of budgets) await releaseReservation(ports, budget, pod);
}

/** Reserves the pod's eviction in each of its budgets, or in none. */
export async function reserveEvictionInAll(
  ports: ReservationDependencies,
  budgets: readonly Budget[],
  pod: string,
): Promise<Reservation> {
  for (const [index, budget] of budgets.entries()) {
    const reservation = await reserveEviction(ports, budget, pod);
    if (reservation.type === 'granted') continue;
    await releaseReservations(ports, budgets.slice(0, index), pod);
    return reservation;
  }
  return { type: 'granted' };
}

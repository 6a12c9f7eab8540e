// `rebalance: slowly`: decides whether one running replica moves to a zone that the Placement prefers. Pure.
//
// A move only changes the replica distribution. The old replica stops once the new one is available.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import {
  countsOf,
  distributionPrefix,
  distributionRecords,
  spreadNameOf,
} from '../../../objects/federation/zone-records.ts';
import type { ReplicaDistribution, SpreadName } from '../../../objects/federation/zone-records.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { ReplicaCounts } from './even-distribution.ts';
import { capacityIn, isEven, priceIn, RESERVED_FRACTION } from './offer-selection.ts';
import type { DistributionRequest } from './replica-distribution.ts';

type Records = Pick<StoreView, 'get' | 'range'>;

/** The least time between two moves in a namespace. */
const MOVE_INTERVAL_MS = 60_000;
/** How long a move that does not finish holds up the other Deployments of its namespace. */
const MOVE_TIMEOUT_MS = 600_000;
/** A replica moves only if that saves this fraction of its price. */
const LEAST_SAVING = 0.1;

/** Whether each zone runs exactly its own replicas, all of them current and available. */
const isSettled = (records: Records, name: SpreadName, { copies }: ReplicaDistribution): boolean =>
  Object.entries(copies).every(([zone, count]) => {
    const { replicas = 0, updated = 0, available = 0 } = countsOf(records, zone, name) ?? {};
    return [replicas, updated, available].every((one) => one === count);
  });

/** Whether a replica of the Deployment may start to move now. */
export function mayMove(
  view: ObjectView,
  records: Records,
  { metadata, spec }: Stored<'Deployment'>,
  distribution: ReplicaDistribution,
  nowMs: number,
): boolean {
  const { namespace, name } = metadata;
  const others = [...distributionRecords.list(records, `${namespace}/`)];
  const isMoving = others.some(([path, other]) => {
    const ageMs = Math.abs(nowMs - (other.movedMs ?? -Infinity));
    if (ageMs >= MOVE_TIMEOUT_MS) return false;
    return (
      ageMs < MOVE_INTERVAL_MS ||
      !isSettled(records, spreadNameOf(`${distributionPrefix}${namespace}/${path}`)!, other)
    );
  });
  return (
    !isMoving &&
    distribution.claims === undefined &&
    spec?.paused !== true &&
    isSettled(records, { resource: 'deployments', namespace, name }, distribution) &&
    ![...absencesOf(records, Object.keys(distribution.copies)).values()].some(
      ({ state }) => state !== 'drained',
    ) &&
    view
      .listSelecting('PodDisruptionBudget', namespace, spec?.template.metadata?.labels)
      .every(({ status }) => (status?.disruptionsAllowed ?? 0) > 0)
  );
}

export interface ReplicaMove {
  readonly from: string;
  readonly to: string;
}

export const afterMove = (copies: ReplicaCounts, { from, to }: ReplicaMove): ReplicaCounts => ({
  ...copies,
  [from]: copies[from]! - 1,
  [to]: copies[to]! + 1,
});

/** The move that gains most; undefined if none gains enough. */
export function bestMove(
  copies: ReplicaCounts,
  { market, atLeast, money }: DistributionRequest,
): ReplicaMove | undefined {
  const zones = market.zones.filter((zone) => market.offers?.has(zone) === true);
  const having = (counts: ReplicaCounts): number =>
    market.zones.filter((zone) => counts[zone]! > 0).length;
  const gainOf = (move: ReplicaMove): number => {
    const { from, to } = move;
    const before = market.offers?.get(from)?.runs.at(-1)?.price ?? 0;
    const after = priceIn(market, to) ?? 0;
    if (copies[from] === 0 || capacityIn(market, to, RESERVED_FRACTION) === 0) return 0;
    if (having(afterMove(copies, move)) < Math.min(atLeast, having(copies))) return 0;
    if (after - before > Math.max(0, money)) return 0;
    if (isEven(market)) return copies[from]! - copies[to]! - 1;
    if (market.prefer === 'order') return zones.indexOf(from) - zones.indexOf(to);
    return after <= before * (1 - LEAST_SAVING) ? before - after : 0;
  };
  return zones
    .flatMap((from) => zones.filter((to) => to !== from).map((to) => ({ from, to })))
    .filter((move) => gainOf(move) > 0)
    .sort((a, b) => gainOf(b) - gainOf(a))[0];
}

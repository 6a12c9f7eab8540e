// Forecasts what the other zones would run if one zone were lost or drained, and whether they have the capacity. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import { podRequests } from '../../../kinds/pod/pod-requests.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { movableWorkloads } from '../../../objects/federation/writer-status.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import { charterOf, ownZone } from '../../../objects/federation/charter.ts';
import { divideReplicas, withoutReturning } from '../../../objects/federation/local-replicas.ts';
import { distributionOf } from '../../../objects/federation/zone-records.ts';
import type { ReplicaDistribution } from '../../../objects/federation/zone-records.ts';
import { freeCapacity } from './free-capacity.ts';

type Records = Pick<StoreView, 'get'>;

export interface MovedWorkload {
  readonly namespace: string;
  readonly name: string;
  readonly copies: number;
  /** How many more replicas each other zone runs. */
  readonly to: Readonly<Record<string, number>>;
  /** Set if no other zone runs a replica, so that the workload is down until it has failed over. */
  readonly isOnlyZone?: true;
  /** The additional hourly cost; undefined if no price is set. */
  readonly addedPrice?: number;
}

export interface ZoneLoss {
  readonly workloads: readonly MovedWorkload[];
  /** The CPU shortfall in millicores, by zone. */
  readonly missingMillis: Readonly<Record<string, number>>;
}

/** Where a zone's replicas fail over to; undefined if it runs none. */
export function moveOf(
  records: Records,
  distribution: ReplicaDistribution,
  zone: string,
): Omit<MovedWorkload, 'namespace' | 'name'> | undefined {
  const self = ownZone(records) ?? '';
  const absences = withoutReturning(absencesOf(records, Object.keys(distribution.copies)));
  const now = divideReplicas(distribution, self, absences);
  const then = divideReplicas(
    distribution,
    self,
    new Map(absences).set(zone, { state: 'drained', covered: 1 }),
  );
  const replicas = now.get(zone) ?? 0;
  const to = Object.fromEntries(
    [...then]
      .map(([other, count]) => [other, count - (now.get(other) ?? 0)] as const)
      .filter(([, more]) => more > 0),
  );
  if (replicas === 0 || (then.get(zone) ?? 0) > 0) return undefined;
  const { prices } = distribution;
  const move = { copies: replicas, to, ...(now.size === 1 && { isOnlyZone: true as const }) };
  if (prices === undefined) return move;
  const before = replicas * (prices[zone] ?? 0);
  const after = Object.entries(to).reduce((sum, [one, n]) => sum + n * (prices[one] ?? 0), 0);
  return { ...move, addedPrice: after - before };
}

const cpuMillisOf = ({ spec }: Stored<'Deployment'>): number =>
  podRequests({ ...spec?.template }).cpuMillis;

/** `freeIn` returns a zone's free CPU in millicores, if known. */
export function lossOf(
  view: ObjectView,
  records: Records,
  zone: string,
  freeIn: (zone: string) => number | undefined,
): ZoneLoss {
  const needed = new Map<string, number>();
  const workloads = Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) =>
    view.list('Deployment', namespace).flatMap((deployment): MovedWorkload[] => {
      const { name } = deployment.metadata;
      const distribution = distributionOf(records, { resource: 'deployments', namespace, name });
      const move = distribution && moveOf(records, distribution, zone);
      if (move === undefined) return [];
      for (const [other, more] of Object.entries(move.to)) {
        needed.set(other, (needed.get(other) ?? 0) + more * cpuMillisOf(deployment));
      }
      return [{ namespace, name, ...move }];
    }),
  );
  const missing = [...needed].map(([other, millis]) => {
    return [other, millis - (freeIn(other) ?? Infinity)] as const;
  });
  return {
    workloads,
    missingMillis: Object.fromEntries(missing.filter(([, millis]) => millis > 0)),
  };
}

export interface PinnedWorkload {
  readonly namespace: string;
  readonly name: string;
  readonly claims: readonly string[];
}

/** The Deployments that cannot fail over from a zone because their claims have their data there. */
export const pinnedTo = (
  view: ObjectView,
  records: Records,
  zone: string,
): readonly PinnedWorkload[] =>
  Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) =>
    view.list('Deployment', namespace).flatMap(({ metadata }) => {
      const { name } = metadata;
      const { copies, claims } =
        distributionOf(records, { resource: 'deployments', namespace, name }) ?? {};
      const isPinned = claims !== undefined && copies?.[zone] !== undefined;
      const isMovable = (): boolean =>
        movableWorkloads(view, records, zone, namespace).some(
          (one) => one.kind === 'Deployment' && one.name === name,
        );
      return isPinned && !isMovable() ? [{ namespace, name, claims: Object.keys(claims) }] : [];
    }),
  );

/** Every single-zone loss for which some other zone currently lacks capacity. */
export function lossesExceedingCapacity(
  view: ObjectView,
  records: Records,
  links: Pick<FederationLinks, 'zones'>,
) {
  const zones = Object.keys(charterOf(records)?.zones ?? {});
  const capacity = freeCapacity(view, records, links);
  return zones.flatMap((zone) =>
    Object.entries(lossOf(view, records, zone, capacity).missingMillis).map(
      ([other, missingMillis]) => ({ zone, other, missingMillis }),
    ),
  );
}

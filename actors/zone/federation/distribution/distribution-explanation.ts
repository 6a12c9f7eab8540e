// Explains to users where a Deployment's replicas run, what they cost, and what the loss of each zone would do. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import { ownZone, sharingOf } from '../../../objects/federation/charter.ts';
import { divideReplicas } from '../../../objects/federation/local-replicas.ts';
import { countsOf, distributionOf } from '../../../objects/federation/zone-records.ts';
import type { ReplicaDistribution } from '../../../objects/federation/zone-records.ts';
import { growEvenly } from './even-distribution.ts';
import type { ReplicaCounts } from './even-distribution.ts';
import { moveOf } from './zone-loss-forecast.ts';

export interface ZoneShare {
  readonly zone: string;
  /** How many replicas the zone should run now, including those failed over from unreachable zones. */
  readonly copies: number;
  readonly ready: number;
  /** The hourly price of one replica. */
  readonly price?: number;
  /** How many more replicas each other zone runs if this zone is lost. */
  readonly ifLost: ReplicaCounts;
}

export interface DistributionExplanation {
  readonly summary: string;
  readonly zones: readonly ZoneShare[];
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
const priceText = (price: number): string => String(Number(price.toPrecision(2)));

function costText({ copies, prices = {} }: ReplicaDistribution): string {
  const costOf = (all: ReplicaCounts): number =>
    sum(Object.entries(all).map(([zone, count]) => count * (prices[zone] ?? 0)));
  const even = growEvenly({}, Object.keys(copies), sum(Object.values(copies)));
  return `, for ${priceText(costOf(copies))} an hour; an even distribution would cost ${priceText(costOf(even))}`;
}

/** Undefined for a Deployment that only this zone has. */
export function explainDistribution(
  records: Pick<StoreView, 'get'>,
  { metadata, spec }: Stored<'Deployment'>,
): DistributionExplanation | undefined {
  const { namespace = '', name = '' } = metadata ?? {};
  const sharing = sharingOf(records, namespace);
  if (sharing === undefined) return undefined;
  const shared = { resource: 'deployments', namespace, name } as const;
  const distribution = distributionOf(records, shared);
  if (distribution === undefined) {
    const summary = `Waiting for the namespace's home zone, ${sharing.home}, to distribute the replicas.`;
    return { summary, zones: [] };
  }
  const names = Object.keys(distribution.copies);
  const absences = absencesOf(records, names);
  const division = divideReplicas(distribution, ownZone(records) ?? '', absences);
  const zones = names.map((zone): ZoneShare => {
    const price = distribution.prices?.[zone];
    return {
      zone,
      copies: division.get(zone) ?? 0,
      ready:
        absences.get(zone)?.state === 'silent' ? 0 : (countsOf(records, zone, shared)?.ready ?? 0),
      ...(price !== undefined && { price }),
      ifLost: moveOf(records, distribution, zone)?.to ?? {},
    };
  });
  const running = zones.filter(({ copies }) => copies > 0).length;
  const count = sum(Object.values(distribution.copies));
  const unpaid = (spec?.replicas ?? 1) - count;
  const cost = distribution.prices === undefined ? '' : costText(distribution);
  const less = unpaid > 0 ? ` ${unpaid} more would exceed budgetPerHour of the Placement.` : '';
  const claims = Object.keys(distribution.claims ?? {}).join(', ');
  const pinned =
    claims === '' ? '' : ` They stay with the data of the claim ${claims}, and do not fail over.`;
  return { summary: `${count} replicas in ${running} zones${cost}.${less}${pinned}`, zones };
}

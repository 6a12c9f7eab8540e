// Explains to users where a Deployment's replicas run, what they cost, and what the loss of each zone would do. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import { countOf } from '../../../objects/federation/capacity-offers.ts';
import { spreadOf } from '../../../objects/federation/charter.ts';
import { countsOf, distributionOf } from '../../../objects/federation/zone-records.ts';
import { growEvenly, type ReplicaCounts } from './even-distribution.ts';
import type { Offers } from './offer-cache.ts';
import { moveOf } from './zone-loss-forecast.ts';

export interface ZoneShare {
  readonly zone: string;
  /** How many replicas the zone runs, including failover replicas. None count in a lost zone. */
  readonly copies: number;
  readonly ready: number;
  /** Set if the zone is unreachable or has no quorum. */
  readonly isLost?: true;
  /** The hourly price of one replica: the average of those that run, or else the price of the next. */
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

function costText(zones: readonly ZoneShare[], replicas: number): string {
  if (zones.every(({ price }) => price === undefined)) return '';
  const costOf = (count: (share: ZoneShare) => number): string =>
    priceText(sum(zones.map((share) => count(share) * (share.price ?? 0))));
  const names = zones.filter(({ isLost }) => isLost !== true).map(({ zone }) => zone);
  const even = growEvenly({}, names, replicas);
  return `, for ${costOf(({ copies }) => copies)} an hour; an even distribution would cost ${costOf(({ zone }) => even[zone] ?? 0)}`;
}

/** Undefined if the zone has made no offer, or no offer has a price. */
function currentPrice(offers: Offers, zone: string): number | undefined {
  const offer = offers.get(zone);
  if (offer === undefined || ![...offers.values()].some(({ isPriced }) => isPriced))
    return undefined;
  const { runs, fits } = offer;
  const cost = sum(runs.map(({ count, price }) => count * price));
  return countOf(runs) > 0 ? cost / countOf(runs) : fits[0]?.price;
}

/** Undefined for a Deployment that only this zone has. `offers` give the current prices. */
export function explainDistribution(
  records: Pick<StoreView, 'get'>,
  { metadata, spec }: Stored<'Deployment'>,
  offers: Offers = new Map(),
): DistributionExplanation | undefined {
  const { namespace, name } = metadata;
  const spread = spreadOf(records, namespace);
  if (spread === undefined) return undefined;
  const shared = { resource: 'deployments', namespace, name } as const;
  const distribution = distributionOf(records, shared);
  if (distribution === undefined) {
    const summary = `Waiting for the namespace's home zone, ${spread.home}, to distribute the replicas.`;
    return { summary, zones: [] };
  }
  const hasPods = (zone: string): boolean => (countsOf(records, zone, shared)?.replicas ?? 0) > 0;
  const names = [
    ...new Set([...Object.keys(distribution.copies), ...spread.among.filter(hasPods)]),
  ];
  const absences = absencesOf(records, names);
  const zones = names.map((zone): ZoneShare => {
    const price = currentPrice(offers, zone) ?? distribution.prices?.[zone];
    const isLost = absences.get(zone)?.state === 'silent';
    const counts = isLost ? undefined : countsOf(records, zone, shared);
    return {
      zone,
      copies: counts?.replicas ?? 0,
      ready: counts?.ready ?? 0,
      ...(isLost && { isLost }),
      ...(price !== undefined && { price }),
      ifLost: moveOf(records, distribution, zone)?.to ?? {},
    };
  });
  const running = zones.filter(({ copies }) => copies > 0).length;
  const count = sum(zones.map(({ copies }) => copies));
  const assigned = sum(Object.values(distribution.copies));
  const unpaid = (spec?.replicas ?? 1) - assigned;
  const cost = costText(zones, assigned);
  const returning = names.filter((zone) => absences.get(zone)?.state === 'returning').join(', ');
  const until =
    returning === ''
      ? 'a failover, move or rollout has finished'
      : `${returning} has been stable for a while`;
  const extra =
    count > assigned ? ` ${count - assigned} of them are extra, and run until ${until}.` : '';
  const less = unpaid > 0 ? ` ${unpaid} more would exceed budgetPerHour of the Placement.` : '';
  const claims = Object.keys(distribution.claims ?? {}).join(', ');
  const pinned =
    claims === '' ? '' : ` They stay with the data of the claim ${claims}, and do not fail over.`;
  return {
    summary: `${count} replicas in ${running} zones${cost}.${extra}${less}${pinned}`,
    zones,
  };
}

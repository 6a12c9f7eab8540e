// Chooses the zone for a Job from capacity offers: the cheapest zone in which all its parallel pods fit. Pure.

import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import { podRequests } from '../../../kinds/pod/pod-requests.ts';
import { countOf, OFFER_REPLICAS_LIMIT } from '../../../objects/federation/capacity-offers.ts';
import type { Offer } from '../../../objects/federation/capacity-offers.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** How many pods the Job runs at once. */
export const podsAtOnce = ({ spec }: Stored<'Job'>): number =>
  Math.max(
    1,
    Math.min(spec?.parallelism ?? 1, spec?.completions ?? Infinity, OFFER_REPLICAS_LIMIT),
  );

/** The pod template to ask offers for. A pod without requests would cost nothing anywhere, so it gets the smallest. */
export function pricedTemplate({ spec }: Stored<'Job'>): PodTemplateSpec {
  const { template = {} } = spec ?? {};
  const { cpuMillis, memoryBytes } = podRequests(template);
  if (template.spec === undefined || cpuMillis + memoryBytes > 0) return template;
  return { ...template, spec: { ...template.spec, overhead: { cpu: '1m' } } };
}

export interface ZoneChoice {
  /** The candidates. Among equals, the earlier zone wins. */
  readonly zones: readonly string[];
  /** The offers for `count` pods, from the zones that responded. */
  readonly offers: ReadonlyMap<string, Offer>;
  readonly count: number;
  readonly ignoresPrices: boolean;
}

/** If the Job fits nowhere whole, the zone that fits most of its pods; undefined if no pod fits anywhere. */
export function chooseZone({
  zones,
  offers,
  count,
  ignoresPrices,
}: ZoneChoice): string | undefined {
  return zones
    .map((zone) => {
      const fits = offers.get(zone)?.fits ?? [];
      const cost = fits.reduce((sum, tranche) => sum + tranche.count * tranche.price, 0);
      return { zone, pods: Math.min(count, countOf(fits)), cost: ignoresPrices ? 0 : cost };
    })
    .filter(({ pods }) => pods > 0)
    .sort((a, b) => b.pods - a.pods || a.cost - b.cost)[0]?.zone;
}

// Warns when a member is started with flags for other address ranges than its zone has.

import type { StoreView } from '../../../consensus/index.ts';
import type { RangeRequest } from '../../objects/routing/range-choice.ts';
import { familyOf } from '../../objects/routing/range-rules.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import type { HostOptions } from './host-options.ts';

/** A service is always started with the same flags, so the ranges that the zone was created with cause no warning. */
export function warnOfOtherRanges(
  { ranges: requested, log }: Pick<HostOptions, 'ranges' | 'log'>,
  records: Pick<StoreView, 'get'>,
): void {
  const { services, pods } = networkOf(records);
  // The zone may have added pod ranges since.
  const first = pods.slice(0, requested?.pods?.length);
  const present = { services, pods: first, families: services.map(familyOf) };
  const others = (Object.keys(present) as (keyof RangeRequest)[]).filter(
    (key) => requested?.[key] !== undefined && requested[key].join() !== present[key].join(),
  );
  if (others.length === 0) return;
  log.warn('ignoring the address range flags: ranges are chosen when a zone is created', {
    services: services.join(),
    pods: pods.join(),
  });
}

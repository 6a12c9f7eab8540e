// Reads from this zone's records which zones have currently failed over.

import type { StoreView } from '../../../consensus/index.ts';
import { charterOf } from './charter.ts';
import type { Absence, Absences } from './local-replicas.ts';
import { failoverStateOf } from './zone-records.ts';

type Records = Pick<StoreView, 'get'>;

/**
 * The zones among `zones` whose replicas currently run in other zones. A zone that is no longer in the charter never
 * returns. If `order` gives a workload's position in the failover order, its replicas do not fail over until their
 * stage has begun.
 */
export const absencesOf = (view: Records, zones: readonly string[], order = ''): Absences =>
  new Map(
    zones.flatMap((zone) => {
      const absence = absenceOf(view, zone, order);
      return absence === undefined ? [] : [[zone, absence]];
    }),
  );

/** Whether the zone has failed over because it is unreachable or has no quorum. What it last reported is outdated. */
export const isZoneLost = (view: Records, zone: string): boolean =>
  absenceOf(view, zone, '')?.state === 'silent';

function absenceOf(view: Records, zone: string, order: string): Absence | undefined {
  const entry = charterOf(view)?.zones[zone];
  if (entry === undefined) return { state: 'silent', covered: 1 };
  const state = failoverStateOf(view, zone);
  const isLater = state?.wave !== undefined && order > state.wave.upTo;
  const failedOver = isLater ? 0 : (state?.covered ?? 0);
  if (state?.state === 'silent') return { state: 'silent', covered: failedOver };
  if (entry.isDrained === true) return { state: 'drained', covered: 1 };
  return failedOver === 0 ? undefined : { state: 'returning', covered: failedOver };
}

/** A lost zone, as alerts and the doctor describe it. */
export interface ZoneOutage {
  readonly zone: string;
  /** When the zone failed over; undefined if it has not yet. */
  readonly sinceMs: number | undefined;
  /** False for a witness or an evacuated zone with which nothing stopped. */
  readonly isCritical: boolean;
  /** What happened to the zone. */
  readonly title: string;
  /** What stopped with it. */
  readonly effect: string;
  readonly remedy: string;
}

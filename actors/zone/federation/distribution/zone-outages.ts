// Describes the zones that are unreachable or have no quorum, and what stopped with them, for alerts and the doctor. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { ZoneObservation } from '../../../../mesh/index.ts';
import { charterOf, ownZone } from '../../../objects/federation/charter.ts';
import type { ZoneOutage } from '../../../objects/federation/failover-records.ts';
import { failoverStateOf } from '../../../objects/federation/zone-records.ts';
import { describeOldZone } from '../../../objects/federation/old-zones.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { stoppingWith } from './stopping-workloads.ts';

type Records = Pick<StoreView, 'get'>;

/** The most workloads that a description names. */
const NAMED_LIMIT = 20;

/** Whether the other zones have removed this zone: it has learned so, or they refuse its links. */
export function isRemoved(records: Records, zones: readonly ZoneObservation[]): boolean {
  const charter = charterOf(records);
  const self = ownZone(records);
  if (charter === undefined || self === undefined) return false;
  if (!Object.hasOwn(charter.zones, self)) return true;
  return (
    zones.some(({ isRefused }) => isRefused === true) &&
    !zones.some(({ isReachable }) => isReachable)
  );
}

export const REMOVED =
  'this zone was removed from the federation, or the other zones were reinstalled';

export const REJOIN =
  'to join again, create a token there with `skein token create --new-zone NAME` and run `skein zones join` here; ' +
  'to continue alone, run `skein zones recover`, then `skein zones remove` for each other zone';

function causeOf({ name, isReachable, isRefused, isTooOld }: ZoneObservation, wasRemoved: boolean) {
  if (isTooOld === true) return describeOldZone(name);
  const remove = `\`skein zones remove ${name}\``;
  if (wasRemoved) {
    const title = `zone ${name} is unreachable: ${REMOVED}`;
    return { title, remedy: REJOIN };
  }
  if (isRefused === true) {
    const title = `zone ${name} is unreachable: the peers at its addresses belong to another cluster`;
    return { title, remedy: `if it was reinstalled, run ${remove} and let it join again` };
  }
  if (isReachable) {
    const remedy = `start the voters of ${name}; if they are lost, run skein recover on one of its peers`;
    return { title: `zone ${name} has no quorum`, remedy };
  }
  const remedy = `check its machines and links with \`skein zones\`; if it will not return, run \`skein zones lost ${name}\``;
  return { title: `zone ${name} is unreachable`, remedy };
}

/** `isLate` selects the zones that count as lost although this zone has not recorded their failover. */
export function zoneOutages(
  view: ObjectView,
  records: Records,
  zones: readonly ZoneObservation[],
  isLate: (zone: ZoneObservation) => boolean = () => false,
): readonly ZoneOutage[] {
  const wasRemoved = isRemoved(records, zones);
  return zones.flatMap((observation) => {
    const { name: zone, isReachable, report } = observation;
    const state = failoverStateOf(records, zone);
    const isLost = state?.state === 'silent' && (!isReachable || report?.hasQuorum === false);
    if (!isLost && !isLate(observation)) return [];
    const stopped = stoppingWith(view, records, zone).map(
      ({ kind, namespace, name }) => `${kind} ${namespace}/${name}`,
    );
    const more = stopped.length > NAMED_LIMIT ? ` and ${stopped.length - NAMED_LIMIT} more` : '';
    const { isWitness, isDrained } = charterOf(records)?.zones[zone] ?? {};
    return {
      zone,
      sinceMs: isLost ? state.sinceMs : undefined,
      isCritical: stopped.length > 0 || (isWitness !== true && isDrained !== true),
      ...causeOf(observation, wasRemoved),
      effect:
        stopped.length === 0
          ? 'no workload of a spread namespace stopped with it'
          : `stopped with it: ${stopped.slice(0, NAMED_LIMIT).join(', ')}${more}`,
    };
  });
}

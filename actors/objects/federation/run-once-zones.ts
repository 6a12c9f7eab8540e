// In which zone a run-once workload of a spread namespace runs, and the condition that says that this zone is lost.

import type { StoreView } from '../../../consensus/index.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { storeKey } from '../store/object-keys.ts';
import { charterOf, spreadOf } from './charter.ts';
import { readOrigin, runsElsewhere } from './mirror-origins.ts';
import { isMirrorable } from './mirrored-kinds.ts';
import { primaryOfWorkload } from './primary-record.ts';
import { assignmentOf, HOME_ZONE } from './job-assignments.ts';

/** The annotation in which the home zone names the zone that runs the workload. It outlasts a move of the home zone. */
export const RUNS_IN = 'skein.dev/runs-in';

/** The type of the condition of a workload whose pods are all in a zone that is unreachable or has no quorum. */
export const ZONE_UNREACHABLE = 'ZoneUnreachable';

export const zoneUnreachableCondition = (zone: string) => ({
  type: ZONE_UNREACHABLE,
  status: 'True',
  reason: 'ZoneLost',
  message: `its pods run only in zone ${zone}, which is unreachable or has no quorum`,
});

/** Undefined for a workload that no other zone has. */
export function runningZone(
  records: Pick<StoreView, 'get'>,
  kind: KindId,
  workload: KubernetesObject,
): string | undefined {
  const { namespace = '', name = '', annotations } = workload.metadata ?? {};
  const self = spreadOf(records, namespace)?.self;
  if (self === undefined || !isMirrorable(kind, workload)) return undefined;
  const assigned = assignmentOf(records, kind, workload)?.zone;
  if (assigned !== undefined)
    return assigned === HOME_ZONE ? spreadOf(records, namespace)!.home : assigned;
  const key = { kind, namespace, name };
  const primary = primaryOfWorkload(records, key)?.zone;
  if (primary !== undefined) return primary;
  if (!runsElsewhere(records, key)) return self;
  const named = annotations?.[RUNS_IN] ?? '';
  const isKnown = named !== self && Object.hasOwn(charterOf(records)!.zones, named);
  return isKnown ? named : readOrigin(records, storeKey(key))!.home;
}

/** The zone that such a condition names. A condition has no field for it, so its message is a stored format. */
export const unreachableZoneOf = ({ message = '' }: { readonly message?: string }): string =>
  /in zone (\S+),/.exec(message)?.[1] ?? '';

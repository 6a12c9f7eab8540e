// The findings of `skein doctor` about lost zones, the removal of this zone, Placements and replicated volumes. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { ZoneObservation } from '../../../mesh/index.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import { inactiveValues } from '../../kinds/skein/placement-confirmation.ts';
import type { FederationProblem } from '../../node/health/examination.ts';
import {
  charterOf,
  entryIn,
  ownZone,
  refusingZones,
  spreadOf,
} from '../../objects/federation/charter.ts';
import { describeRefusal } from '../../objects/federation/private-namespaces.ts';
import {
  protectionOf,
  takeoverText,
  unreplicatedClaims,
} from '../../objects/federation/writer-status.ts';
import { conflictOf, listed } from '../../zone/federation/mirroring/mirror-conflict.ts';
import { compareCharters } from '../../zone/federation/charter/lineage.ts';
import { primaryOf } from '../../objects/federation/primary-record.ts';
import type { ObjectView } from '../../objects/objects.ts';
import {
  isRemoved,
  REJOIN,
  REMOVED,
  zoneOutages,
} from '../../zone/federation/distribution/zone-outages.ts';

/** The doctor reports an unreachable zone before it fails over, but not a link that is just being dialled again. */
const UNREACHABLE_AFTER_MS = 15_000;

/** How long a takeover that lost data counts as a fault, and therefore as an alert. */
const RECENT_TAKEOVER_MS = 3_600_000;

function replicationFindings(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  namespace: string,
  wallMs: number,
): readonly FederationProblem[] {
  const { zone = '', takeover } = primaryOf(records, namespace) ?? {};
  const protection = protectionOf(view, records, namespace);
  const about = { about: namespace, remedy: `skein move ${namespace} shows the details` };
  const found: FederationProblem[] = unreplicatedClaims(records, namespace).map(
    ({ zone: at, claim }) => ({
      check: 'replication',
      severity: 'note',
      sentence: `the claim ${namespace}/${claim} in zone ${at} keeps data that was not replicated before a takeover`,
      remedy: `mount it in a pod there to inspect it, then delete it`,
    }),
  );
  if (protection?.status === 'False') {
    const sentence = `in namespace ${namespace}, ${protection.message}`;
    // An idle setting endangers no data.
    found.push(
      protection.reason === 'NoClaims'
        ? { check: 'replication', severity: 'note', sentence }
        : {
            ...about,
            check: 'replication',
            severity: 'fault',
            sentence,
            ...(protection.remedy && { remedy: protection.remedy }),
          },
    );
  }
  if (takeover?.lostSinceMs !== undefined && wallMs - takeover.fencedMs < RECENT_TAKEOVER_MS) {
    const sentence = `in namespace ${namespace}, ${takeoverText(zone, takeover)}`;
    const remedy = `check what the lost writes mean for the application; this finding ends at ${timestamp(takeover.fencedMs + RECENT_TAKEOVER_MS)}`;
    found.push({ ...about, check: 'takeover', severity: 'fault', sentence, remedy });
  }
  return found;
}

/** The refusal is a fault of the spread. The zone that refuses has lost nothing. */
function refusalFindings(
  records: Pick<StoreView, 'get'>,
  namespace: string,
): readonly FederationProblem[] {
  const { home = '' } = entryIn(charterOf(records), namespace) ?? {};
  const isAffected = home === ownZone(records) || spreadOf(records, namespace) !== undefined;
  return refusingZones(records, namespace).map((zone) => ({
    check: 'zones',
    severity: isAffected ? 'fault' : 'note',
    about: namespace,
    ...describeRefusal(namespace, zone, home),
  }));
}

/** A rollback after a restore has a check of its own. */
function heldObjectFindings(
  records: Pick<StoreView, 'get'>,
  namespace: string,
): readonly FederationProblem[] {
  const { among = [], home } = spreadOf(records, namespace) ?? {};
  return among.flatMap((zone) => {
    const { conflicts, lacking, isRollback } = conflictOf(records, zone, namespace) ?? {};
    const fault = { check: 'zones', severity: 'fault', about: namespace } as const;
    if (conflicts !== undefined)
      return {
        ...fault,
        sentence: `in namespace ${namespace}, ${zone} mirrors nothing, because it has its own ${listed(conflicts)}`,
        remedy: `\`skein spread ${namespace} --adopt\` replaces them with those of ${home}`,
      };
    if (lacking === undefined || isRollback === true) return [];
    return {
      ...fault,
      sentence: `in namespace ${namespace}, ${zone} still has ${listed(lacking)}, which the home zone ${home} lacks without a record of a deletion`,
      remedy: `create them again, or delete them with \`skein zones accept ${namespace}\` in ${zone}`,
    };
  });
}

/** A zone that was recovered without another, which had decided something meanwhile, never agrees with it again. */
function divergenceFindings(
  records: Pick<StoreView, 'get'>,
  zones: readonly ZoneObservation[],
): readonly FederationProblem[] {
  const own = charterOf(records);
  return zones.flatMap(({ name, isReachable, report }) => {
    if (own === undefined || report === undefined || !isReachable) return [];
    const other = { version: report.charter, recoveries: report.recoveries };
    if (compareCharters(own, other) !== 'parted') return [];
    return {
      check: 'zones',
      severity: 'fault',
      about: name,
      sentence: `this zone and ${name} have diverged: one of them was recovered without the other, so their spread namespaces may run twice or not at all`,
      remedy:
        'run `skein token create --new-zone NAME` in the zone that was recovered, with the name of the other zone, and then `skein zones join` in the other zone',
    };
  });
}

export function federationFindings(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  zones: readonly ZoneObservation[],
  monotonicMs: number,
  wallMs: number,
): readonly FederationProblem[] {
  const fault = { check: 'zone unreachable', severity: 'fault' } as const;
  const inactive = view.list('Placement').flatMap((placement) =>
    inactiveValues(placement).map(({ message }): FederationProblem => ({
      check: 'zones',
      severity: 'note',
      sentence: `in the Placement of ${placement.metadata.namespace}, ${message}`,
    })),
  );
  if (isRemoved(records, zones)) {
    const sentence = `${REMOVED}; its spread namespaces keep running here, and get no more updates`;
    return [{ ...fault, sentence, remedy: REJOIN }, ...inactive];
  }
  const isLate = ({ isReachable, isTooOld, sinceMs }: ZoneObservation): boolean =>
    isTooOld === true || (!isReachable && monotonicMs - sinceMs >= UNREACHABLE_AFTER_MS);
  const outages = zoneOutages(view, records, zones, isLate).map(
    ({ zone, title, effect, remedy }) => ({
      ...fault,
      about: zone,
      sentence: `${title}; ${effect}`,
      remedy,
    }),
  );
  const spread = Object.keys(charterOf(records)?.namespaces ?? {});
  return [
    ...outages,
    ...divergenceFindings(records, zones),
    ...inactive,
    ...spread.flatMap((one) => refusalFindings(records, one)),
    ...spread.flatMap((one) => heldObjectFindings(records, one)),
    ...spread.flatMap((one) => replicationFindings(view, records, one, wallMs)),
  ];
}

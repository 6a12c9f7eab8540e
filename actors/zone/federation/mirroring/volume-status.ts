// The condition `Volumes` of a Placement: which zone has the data of each claim, and what needs a decision. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import {
  chooseZoneCommand,
  chosenZones,
  CLAIM_ZONES,
  zonesWithVolume,
} from '../../../objects/federation/claim-zones.ts';
import { isEphemeral } from '../../../objects/federation/volume-reports.ts';
import { hasGeoClass } from '../../../objects/federation/writer-workloads.ts';
import { UNREPLICATED_FROM } from '../../../objects/federation/primary-record.ts';
import { isAuxiliaryClaim } from '../../../objects/storage/volume-moves.ts';
import { listed, named } from './mirror-conflict.ts';

type Records = Pick<StoreView, 'get' | 'range'>;
type Claim = Stored<'PersistentVolumeClaim'>;

export interface VolumeCondition {
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

function zonesOf(records: Records, claim: Claim): readonly string[] {
  const chosen = chosenZones(records, claim);
  return chosen.length > 0 ? chosen : zonesWithVolume(records, claim);
}

function problemOf(records: Records, claim: Claim): VolumeCondition | undefined {
  const { name, annotations } = claim.metadata;
  const problem = (reason: string, text: string): VolumeCondition => ({
    status: 'False',
    reason,
    message: `the claim ${name} ${text}`,
  });
  const choose = `\`${chooseZoneCommand(claim, 'ZONE')}\``;
  const isChosen = chosenZones(records, claim).length > 0;
  if (!isChosen && annotations?.[CLAIM_ZONES] !== undefined) {
    return problem('UnknownZone', `names no known zone in ${CLAIM_ZONES}, which is ignored`);
  }
  const zones = zonesOf(records, claim);
  const where = zones.join(', ');
  if (!isChosen && zones.length > 1) {
    return problem('Diverged', `has separate volumes in ${where}: choose one with ${choose}`);
  }
  if (zones.length === 0 || zones.includes(ownZone(records) ?? '')) return undefined;
  const absences = absencesOf(records, zones);
  if (zones.every((zone) => absences.get(zone)?.state === 'silent')) {
    const remedy = `to start with an empty volume in another zone, run ${choose}`;
    return problem('ZoneUnreachable', `has its data in ${where}, which is unreachable: ${remedy}`);
  }
  return undefined;
}

/** The condition `Protected` and the doctor describe these claims. */
const isReplicationClaim = (view: ObjectView, claim: Claim): boolean =>
  hasGeoClass(view, claim) || claim.metadata.annotations?.[UNREPLICATED_FROM] !== undefined;

/** Undefined while no claim of the namespace has a zone. */
export function volumeCondition(
  view: ObjectView,
  records: Records,
  namespace: string,
): VolumeCondition | undefined {
  const claims = view
    .list('PersistentVolumeClaim', namespace)
    .filter((one) => !isEphemeral(one) && !isAuxiliaryClaim(one) && !isReplicationClaim(view, one));
  for (const claim of claims) {
    const problem = problemOf(records, claim);
    if (problem !== undefined) return problem;
  }
  const locations = named(
    claims.flatMap((claim) => {
      const zones = zonesOf(records, claim);
      return zones.length === 0 ? [] : `${claim.metadata.name} in ${zones.join(' and ')}`;
    }),
  );
  if (locations === undefined) return undefined;
  const message = `pods with claims stay with their data, and do not fail over: ${listed(locations)}`;
  return { status: 'True', reason: 'Pinned', message };
}

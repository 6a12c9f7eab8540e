// Where the data of a claim is now, and which loss it would survive. Pure.

import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import {
  lacksData,
  primaryOf,
  replicatedClaim,
  UNREPLICATED_FROM,
} from '../../objects/federation/primary-record.ts';
import { isEphemeral } from '../../objects/federation/volume-reports.ts';
import { failoverOutlook } from '../../objects/federation/writer-status.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { isLocal } from '../../objects/storage/local-claims.ts';
import { currentNodes, isReplicated } from '../../objects/storage/replicated-volumes.ts';
import { isAuxiliaryClaim } from '../../objects/storage/volume-moves.ts';
import { matchesNodeSelector } from '../../kinds/pod/node-affinity.ts';
import { nodeOfLocalVolume } from '../../objects/storage/volume-claims.ts';
import type { ForecastFacts } from './forecast-facts.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type Volume = Stored<'PersistentVolume'>;

/** Whether an application needs the claim's data: not if Skein has set it aside, or if it ends with its pod. */
export const isApplicationClaim = (claim: Claim): boolean =>
  (claim.metadata.deletionTimestamp ?? claim.metadata.annotations?.[UNREPLICATED_FROM]) ===
    undefined &&
  !isAuxiliaryClaim(claim) &&
  !isEphemeral(claim);

/** Of a claim that only another zone has, this zone knows just the name. Skein has named those that it sets aside. */
export function isApplicationClaimNamed(
  view: Pick<ObjectView, 'get'>,
  namespace: string,
  name: string,
): boolean {
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  return claim === undefined
    ? !/-(unreplicated-\d+|(old|new)-[\da-f]{6})$/.test(name)
    : isApplicationClaim(claim);
}

export const applicationClaims = (view: ObjectView, namespace: string): readonly Claim[] =>
  view.list('PersistentVolumeClaim', namespace).filter(isApplicationClaim);

export const volumeOf = (
  view: Pick<ObjectView, 'get'>,
  claim: Claim | undefined,
): Volume | undefined => view.get('PersistentVolume', '', claim?.spec?.volumeName ?? '');

/** The machines whose disks have the volume's current data; none for a storage system's volume. */
export function machinesOf(
  view: Pick<ObjectView, 'list'>,
  volume: Volume | undefined,
): readonly string[] {
  if (volume === undefined || isReplicated(volume))
    return volume === undefined ? [] : currentNodes(volume);
  const node = nodeOfLocalVolume(volume);
  if (node !== undefined || !isLocal(volume)) return node === undefined ? [] : [node];
  return view
    .list('Node')
    .filter(({ metadata: { name, labels = {} } }) =>
      matchesNodeSelector(volume.spec?.nodeAffinity?.required, { name, labels }),
    )
    .map(({ metadata }) => metadata.name);
}

export interface ClaimProtection {
  /** `storage` means that it depends on a storage system of which Skein knows nothing. */
  readonly survives: 'nothing' | 'machine' | 'zone' | 'storage';
  readonly message: string;
}

/** Undefined for a claim without a volume. */
export function protectionOfClaim(
  { view, records }: Pick<ForecastFacts, 'view' | 'records'>,
  claim: Claim,
): ClaimProtection | undefined {
  const { namespace, name } = claim.metadata;
  const primary = primaryOf(records, namespace);
  const listed = replicatedClaim(primary, name);
  if (listed !== undefined) {
    const { to, copied, obstacle } = failoverOutlook(view, records, namespace, primary!);
    if (lacksData(listed))
      return { survives: 'nothing', message: 'no data since the last failover' };
    if (!copied.includes(name))
      return { survives: 'nothing', message: 'no standby has a snapshot yet' };
    return {
      survives: 'zone',
      message: `standby in ${to}, ${obstacle === undefined ? 'automatic' : 'manual'} failover`,
    };
  }
  const volume = volumeOf(view, claim);
  if (volume === undefined) return undefined;
  const machines = machinesOf(view, volume);
  if (machines.length === 0 && volume.spec?.hostPath === undefined)
    return { survives: 'storage', message: 'as its storage system' };
  const ready = machines.filter((node) => isNodeReady(view.get('Node', '', node) ?? {}));
  if (!isReplicated(volume)) return { survives: 'nothing', message: 'one copy' };
  return ready.length > 1
    ? { survives: 'machine', message: 'two replicas' }
    : { survives: 'nothing', message: 'one of two replicas is current' };
}

// What the primary and the standby side of a volume share: their dependencies, and the volume's entry in the charter.

import type { Store } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Clock, Logger, Spawn } from '../../../../runtime/index.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import type { ReplicatedClaim, PrimaryRecord } from '../../../objects/federation/charter.ts';
import { replicatedClaim, primaryOf } from '../../../objects/federation/primary-record.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { SnapshotStore } from '../../../objects/storage/snapshot-store.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import type { ZoneFence } from '../../containers/fencing/zone-fence.ts';

export interface GeoDependencies extends Pick<ZoneFence, 'proof'> {
  readonly node: string;
  readonly volumes: SnapshotStore;
  readonly store: Pick<Store, 'view' | 'watch' | 'barrier'>;
  readonly view: ObjectView;
  readonly federation: Pick<FederationLinks, 'open'>;
  /** Whether a pod on this node may still have the claim mounted. */
  readonly isClaimUsed: (namespace: string, name: string) => Promise<boolean>;
  readonly sinceBootMs: () => number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly spawn: Spawn;
}

export interface LocalVolume {
  readonly id: string;
  readonly namespace: string;
  readonly claim: string;
}

/** Undefined for a volume that the charter does not list. */
export function replicationOf(
  { store }: Pick<GeoDependencies, 'store'>,
  { id, namespace, claim: name }: LocalVolume,
): { readonly writers: PrimaryRecord; readonly claim: ReplicatedClaim } | undefined {
  const primary = primaryOf(store.view, namespace);
  const claim = replicatedClaim(primary, name);
  return primary !== undefined && claim?.id === id ? { writers: primary, claim } : undefined;
}

export async function isInUse(
  { view, node, isClaimUsed }: GeoDependencies,
  { namespace, claim }: LocalVolume,
): Promise<boolean> {
  const pods = view.podsOnNode(node).filter((pod) => pod.metadata.namespace === namespace);
  const users = pods.filter((pod) => claimNamesOf(pod).includes(claim));
  return !users.every(isPodTerminal) || (await isClaimUsed(namespace, claim));
}

/** Whether the volume's claim was deleted in this zone. A move then waits until the charter no longer lists it. */
export function hasLostClaim(
  { view }: Pick<GeoDependencies, 'view'>,
  { id, namespace, claim: name }: LocalVolume,
): boolean {
  const { uid } = view.get('PersistentVolume', '', id)?.spec?.claimRef ?? {};
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  return uid !== undefined && (claim?.metadata.uid !== uid || isEnding(claim));
}

// The API objects of the storage class `replicated`: their names, what claims may request, and what nodes report. Pure.

import type {
  PersistentVolume,
  PersistentVolumeClaim,
  VolumeNodeAffinity,
} from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import type { ObjectView } from '../objects.ts';
import { dataSourceOf, PROVISIONED_BY, storageClassOf } from './volume-claims.ts';

export const REPLICATED_CLASS = 'replicated';
export const REPLICATED_PROVISIONER = 'skein.dev/replicated';
/** The finalizer that keeps a PersistentVolume until its replicas may be deleted. */
export const REPLICAS_FINALIZER = 'skein.dev/copies';

/** The Node annotation with the address at which its volume replicas are reached. Present if the node can host any. */
export const REPLICAS_ADDRESS_KEY = 'skein.dev/copies-address';
/** The Node annotation that lists what the node lacks to host volume replicas. */
export const REPLICAS_MISSING_KEY = 'skein.dev/copies-missing';
/** The Node annotation that is `"true"` if the node can make a point-in-time clone of a volume. */
export const REPLICAS_CLONE_KEY = 'skein.dev/copies-clone';
/** The volume annotation that lists the nodes with a replica, current or not. */
export const REPLICAS_ON_KEY = 'skein.dev/copies-on';
/** The condition of a claim: whether its data is on two machines. */
export const REPLICATED = 'skein.dev/Replicated';

/** Where machines mount replicated volumes. The directory disappears on reboot, as the mounts do. */
export const REPLICATED_MOUNTS = '/run/skein/replicated';

/** Pods get a subdirectory of the volume, because its root contains the file system's own entries. */
export const replicatedPath = (volume: string): string => `${REPLICATED_MOUNTS}/${volume}/data`;

const SOURCES = ['PersistentVolumeClaim', 'VolumeSnapshot'];

export const isReplicated = ({ metadata }: Readonly<PersistentVolume>): boolean =>
  metadata?.annotations?.[PROVISIONED_BY] === REPLICATED_PROVISIONER;

/** The nodes that have a replica, or are creating one. */
export const nodesWithReplicas = ({ metadata }: Stored<'PersistentVolume'>): readonly string[] =>
  metadata.annotations?.[REPLICAS_ON_KEY]?.split(',') ?? [];

export const replicationAddress = ({ metadata }: Stored<'Node'>): string | undefined =>
  metadata.annotations?.[REPLICAS_ADDRESS_KEY];

export const makesClones = ({ metadata }: Stored<'Node'>): boolean =>
  metadata.annotations?.[REPLICAS_CLONE_KEY] === 'true';

/**
 * Why no replicated volume can be created for the claim, regardless of the available machines; undefined if the claim
 * is acceptable.
 */
export function replicatedRefusal(claim: Readonly<PersistentVolumeClaim>): string | undefined {
  const { accessModes = [], volumeMode } = claim.spec ?? {};
  const name = storageClassOf(claim);
  const shared = accessModes.find((mode) => mode.endsWith('Many'));
  if (shared !== undefined) {
    return `volumes of class "${name}" are used on one machine at a time: ask for ReadWriteOnce instead of ${shared}`;
  }
  if (volumeMode === 'Block') {
    return `class "${name}" does not support block devices: leave volumeMode out`;
  }
  const { kind } = claim.spec?.dataSourceRef ?? claim.spec?.dataSource ?? {};
  return kind === undefined || SOURCES.includes(kind)
    ? undefined
    : `volumes of class "${name}" can be populated only from a claim or a VolumeSnapshot, not from ${dataSourceOf(claim)}`;
}

/** A claim whose data is on one machine only, with the reason. */
export interface DegradedClaim {
  readonly claim: string;
  readonly why: string;
}

export const degradedClaims = (view: Pick<ObjectView, 'list'>): readonly DegradedClaim[] =>
  view.list('PersistentVolumeClaim').flatMap((claim) => {
    const condition = findCondition(claim.status?.conditions, REPLICATED);
    if (condition?.status !== 'False') return [];
    return [{ claim: qualifiedName(claim), why: condition.message ?? '' }];
  });

export interface UnfitNode {
  readonly node: string;
  readonly missing: string;
}

/**
 * The nodes that cannot host volume replicas, with their missing prerequisites. Empty while no claim needs a replicated
 * volume.
 */
export function unfitForReplicas(view: Pick<ObjectView, 'list'>): readonly UnfitNode[] {
  const classes = view
    .list('StorageClass')
    .filter(({ provisioner }) => provisioner === REPLICATED_PROVISIONER);
  const names = new Set(classes.map(({ metadata }) => metadata.name));
  const isWanted = view
    .list('PersistentVolumeClaim')
    .some((claim) => names.has(storageClassOf(claim)));
  if (!isWanted) return [];
  return view.list('Node').flatMap(({ metadata }) => {
    const missing = metadata.annotations?.[REPLICAS_MISSING_KEY];
    return missing === undefined ? [] : [{ node: metadata.name, missing }];
  });
}

/** Why the machine may not be removed yet: it has the only current replica of these volumes. Undefined if it may. */
export function soleReplicaRefusal(
  volumes: readonly Stored<'PersistentVolume'>[],
  node: string,
): string | undefined {
  const only = volumes.filter((volume) => currentNodes(volume).join() === node);
  const names = only.map(({ spec, metadata }) => {
    const { namespace, name } = spec?.claimRef ?? {};
    return name === undefined ? `volume ${metadata.name}` : `claim ${namespace}/${name}`;
  });
  return names.length === 0
    ? undefined
    : `${node} has the only current replica of ${names.join(', ')} until a second replica has caught up`;
}

const HOSTNAME = 'kubernetes.io/hostname';

/** The nodes on which pods can use a replicated volume; none for other volumes. */
export const currentNodes = (volume: Stored<'PersistentVolume'>): readonly string[] =>
  isReplicated(volume)
    ? (volume.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.find(
        ({ key }) => key === HOSTNAME,
      )?.values ?? [])
    : [];

/** The node affinity that schedules pods where the data is current. */
export const affinityTo = (nodes: readonly string[]): VolumeNodeAffinity => ({
  required: {
    nodeSelectorTerms: [
      { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [...nodes] }] },
    ],
  },
});

/** Two nodes between which DRBD sends the data of a volume. */
export interface ReplicaPair {
  readonly nodes: readonly string[];
  readonly addresses: readonly string[];
}

export function replicaPairs(view: Pick<ObjectView, 'list'>): readonly ReplicaPair[] {
  const all = view.list('PersistentVolume').map((volume) => nodesWithReplicas(volume).toSorted());
  const pairs = new Map(all.filter(({ length }) => length === 2).map((two) => [two.join(), two]));
  const nodes = pairs.size === 0 ? [] : view.list('Node');
  const addresses = new Map(nodes.map((node) => [node.metadata.name, replicationAddress(node)]));
  return [...pairs.values()].map((two) => ({
    nodes: two,
    addresses: two.flatMap((name) => addresses.get(name) ?? []),
  }));
}

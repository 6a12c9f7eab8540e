// Volumes of the class `replicated` as objects: their names, what claims may ask for, and what nodes say of themselves. Pure.

import type { PersistentVolume, VolumeNodeAffinity } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import type { ObjectView } from '../objects.ts';
import { dataSourceOf, PROVISIONED_BY, storageClassOf } from './volume-claims.ts';

export const REPLICATED_CLASS = 'replicated';
export const REPLICATED_PROVISIONER = 'skein.dev/replicated';
/** Keeps a volume until its copies may go. */
export const COPIES_FINALIZER = 'skein.dev/copies';

/** The annotation of a Node with the address at which its copies are reached. Present if it can keep any. */
export const COPIES_ADDRESS_KEY = 'skein.dev/copies-address';
/** The annotation of a Node with what it lacks to keep copies. */
export const COPIES_MISSING_KEY = 'skein.dev/copies-missing';
/** The annotation of a Node that is `"true"` if it can make a copy of a volume's data at one moment. */
export const COPIES_CLONE_KEY = 'skein.dev/copies-clone';
/** The annotation of a volume with the nodes that have a copy, current or not. */
export const COPIES_ON_KEY = 'skein.dev/copies-on';
/** The condition of a claim: whether its data is on two machines. */
export const REPLICATED = 'skein.dev/Replicated';

/** Where machines mount replicated volumes. It goes with a restart, as mounts do. */
export const REPLICATED_MOUNTS = '/run/skein/replicated';

/** Pods get a directory of the volume, not its root, where the file system has something of its own. */
export const replicatedPath = (volume: string): string => `${REPLICATED_MOUNTS}/${volume}/data`;

type Claim = Stored<'PersistentVolumeClaim'>;

const SOURCES = ['PersistentVolumeClaim', 'VolumeSnapshot'];

export const isReplicated = ({ metadata }: Readonly<PersistentVolume>): boolean =>
  metadata?.annotations?.[PROVISIONED_BY] === REPLICATED_PROVISIONER;

/** The nodes that have a copy, or make one. */
export const nodesWithCopies = ({ metadata }: Readonly<PersistentVolume>): readonly string[] =>
  metadata?.annotations?.[COPIES_ON_KEY]?.split(',') ?? [];

export const copiesAddress = ({ metadata }: Stored<'Node'>): string | undefined =>
  metadata?.annotations?.[COPIES_ADDRESS_KEY];

export const makesClones = ({ metadata }: Stored<'Node'>): boolean =>
  metadata?.annotations?.[COPIES_CLONE_KEY] === 'true';

/** Why no replicated volume can be made for the claim, whatever machines there are; undefined when one can. */
export function replicatedRefusal(claim: Claim): string | undefined {
  const { accessModes = [], volumeMode } = claim.spec ?? {};
  const name = storageClassOf(claim);
  const shared = accessModes.find((mode) => mode.endsWith('Many'));
  if (shared !== undefined) {
    return `volumes of class "${name}" are used on one machine at a time: ask for ReadWriteOnce instead of ${shared}`;
  }
  if (volumeMode === 'Block') {
    return `class "${name}" makes file systems, no devices: leave volumeMode out`;
  }
  const { kind } = claim.spec?.dataSourceRef ?? claim.spec?.dataSource ?? {};
  return kind === undefined || SOURCES.includes(kind)
    ? undefined
    : `volumes of class "${name}" begin empty, or with the data of a claim or a VolumeSnapshot, and not of ${dataSourceOf(claim)}`;
}

/** A claim whose data is on one machine only, with the reason. */
export interface LonelyClaim {
  readonly claim: string;
  readonly why: string;
}

export const lonelyClaims = (view: Pick<ObjectView, 'list'>): readonly LonelyClaim[] =>
  view.list('PersistentVolumeClaim').flatMap((claim) => {
    const condition = findCondition(claim.status?.conditions, REPLICATED);
    if (condition?.status !== 'False') return [];
    return [{ claim: qualifiedName(claim), why: condition.message ?? '' }];
  });

export interface UnfitNode {
  readonly node: string;
  readonly missing: string;
}

/** What machines lack to keep copies. Empty as long as no claim wants any. */
export function unfitForCopies(view: Pick<ObjectView, 'list'>): readonly UnfitNode[] {
  const classes = view
    .list('StorageClass')
    .filter(({ provisioner }) => provisioner === REPLICATED_PROVISIONER);
  const names = new Set(classes.map(({ metadata }) => metadata?.name));
  const isWanted = view
    .list('PersistentVolumeClaim')
    .some((claim) => names.has(storageClassOf(claim)));
  if (!isWanted) return [];
  return view.list('Node').flatMap(({ metadata }) => {
    const missing = metadata?.annotations?.[COPIES_MISSING_KEY];
    return missing === undefined ? [] : [{ node: metadata?.name ?? '', missing }];
  });
}

/** Why the machine may not go yet: it has the only current copy of these volumes. Undefined when it may. */
export function onlyCopies(
  volumes: readonly Readonly<PersistentVolume>[],
  node: string,
): string | undefined {
  const only = volumes.filter((volume) => currentNodes(volume).join() === node);
  const names = only.map(({ spec, metadata }) => {
    const { namespace, name } = spec?.claimRef ?? {};
    return name === undefined ? `volume ${metadata?.name}` : `claim ${namespace}/${name}`;
  });
  return names.length === 0
    ? undefined
    : `all data of ${names.join(', ')} is on ${node} alone, until a second copy has caught up`;
}

const HOSTNAME = 'kubernetes.io/hostname';

/** The nodes on which pods can use a replicated volume; none for other volumes. */
export const currentNodes = (volume: Readonly<PersistentVolume>): readonly string[] =>
  isReplicated(volume)
    ? (volume.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.find(
        ({ key }) => key === HOSTNAME,
      )?.values ?? [])
    : [];

/** Pods go where the data is current. */
export const affinityTo = (nodes: readonly string[]): VolumeNodeAffinity => ({
  required: {
    nodeSelectorTerms: [
      { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [...nodes] }] },
    ],
  },
});

// Decides whether a node can take a pod's CSI volumes: it needs the driver, and must stay within its volume limit.

import type { Stored } from '../../kinds/kinds.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { matchesLabels, selectorOf } from '../../kinds/values/label-selectors.ts';
import { quantityUnits } from '../../values/quantity.ts';
import { isForManyNodes } from '../../objects/storage/volume-holders.ts';
import { claimNamesOf, storageBytes, storageClassOf } from '../../objects/storage/volume-claims.ts';
import type { NodeView } from './cluster-view.ts';
import type { PendingPod } from './demand.ts';
import type { StorageView } from './storage-view.ts';

type Claim = Stored<'PersistentVolumeClaim'>;

export interface DriverVolumes {
  /** Why the node cannot take the pod's CSI volumes; undefined if it can. */
  readonly refuses: (pending: PendingPod, node: NodeView) => string | undefined;
  /** Why no volume that the node can reach can be provisioned for the claim; undefined if no obstacle is known. */
  readonly refusesNew: (
    claim: Claim,
    storageClass: Stored<'StorageClass'>,
    node: NodeView,
  ) => string | undefined;
  readonly take: (pending: PendingPod, node: NodeView) => void;
}

const TOO_MANY = 'node(s) exceed max volume count';
const ELSEWHERE = 'node(s) cannot attach a volume that is in use on another node';

interface Wanted {
  readonly driver: string;
  readonly volume: string;
}

export function createDriverVolumes(storage: StorageView): DriverVolumes {
  /** The volumes on each node, with those of this batch, by driver and node. */
  const known = new Map<string, Set<string>>();

  const wantedBy = (pod: Stored<'Pod'>): readonly Wanted[] =>
    claimNamesOf(pod).flatMap((name): readonly Wanted[] => {
      const claim = storage.claim(pod.metadata.namespace, name);
      const volume = claim && storage.volume(claim.spec?.volumeName ?? '');
      if (volume?.spec?.csi !== undefined) {
        return [{ driver: volume.spec.csi.driver, volume: volume.metadata.name }];
      }
      if (claim === undefined || volume !== undefined) return [];
      const provisioner = storage.storageClass(storageClassOf(claim))?.provisioner ?? '';
      const isDriver = storage.csiDriver(provisioner) !== undefined;
      return isDriver ? [{ driver: provisioner, volume: `pvc-${claim.metadata.uid}` }] : [];
    });

  const volumesOn = (driver: string, node: string): Set<string> => {
    const key = `${driver}/${node}`;
    return known.getOrInsertComputed(key, () => {
      const used = storage
        .podsOn(node)
        .filter((pod) => !isPodTerminal(pod))
        .flatMap(wantedBy)
        .filter((one) => one.driver === driver)
        .map(({ volume }) => volume);
      return new Set([...used, ...storage.attachedTo(driver, node)]);
    });
  };

  /** In a rolling update, the new pod runs beside the old one. On another node it would wait for the old pod to end. */
  const isUsedElsewhere = (pod: Stored<'Pod'>, node: string): boolean => {
    const namespace = pod.metadata.namespace;
    const single = claimNamesOf(pod).filter((name) => {
      const volume = storage.volume(storage.claim(namespace, name)?.spec?.volumeName ?? '');
      return volume?.spec?.csi !== undefined && !isForManyNodes(volume);
    });
    return (
      single.length > 0 &&
      storage
        .boundPods(namespace)
        .some(
          (other) =>
            other.spec?.nodeName !== node &&
            other.metadata.deletionTimestamp === undefined &&
            !isPodTerminal(other) &&
            claimNamesOf(other).some((name) => single.includes(name)),
        )
    );
  };

  return {
    refuses: ({ pod, claims, demand: { volumeDrivers } }, { traits }) => {
      if (claims.length + volumeDrivers.length === 0) return undefined;
      const wanted = wantedBy(pod);
      if (wanted.length + volumeDrivers.length === 0) return undefined;
      const { drivers = [] } = storage.csiNode(traits.name)?.spec ?? {};
      for (const name of new Set([...volumeDrivers, ...wanted.map(({ driver }) => driver)])) {
        const driver = drivers.find((one) => one.name === name);
        if (driver === undefined) return `node(s) did not have the storage driver ${name}`;
        const limit = driver.allocatable?.count ?? 0;
        const here = volumesOn(name, traits.name);
        const more = new Set(
          wanted
            .filter((one) => one.driver === name && !here.has(one.volume))
            .map((one) => one.volume),
        );
        if (limit > 0 && more.size > 0 && here.size + more.size > limit) return TOO_MANY;
      }
      return isUsedElsewhere(pod, traits.name) ? ELSEWHERE : undefined;
    },
    refusesNew: (claim, { metadata, provisioner }, { traits }) => {
      if (storage.csiDriver(provisioner)?.spec?.storageCapacity !== true) return undefined;
      const wantedBytes = storageBytes(claim.spec?.resources?.requests);
      const isEnough = storage
        .capacities()
        .some(
          ({ storageClassName, nodeTopology, capacity, maximumVolumeSize }) =>
            storageClassName === metadata.name &&
            nodeTopology !== undefined &&
            matchesLabels(selectorOf(nodeTopology), traits.labels) &&
            quantityUnits(maximumVolumeSize ?? capacity) >= wantedBytes,
        );
      return isEnough ? undefined : 'node(s) did not have enough free storage';
    },
    take: ({ pod, claims }, { traits }) => {
      if (claims.length === 0) return;
      for (const { driver, volume } of wantedBy(pod)) volumesOn(driver, traits.name).add(volume);
    },
  };
}

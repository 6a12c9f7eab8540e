// A zone whose nodes make volumes: every controller, the scheduler, and a provisioner for each node, in virtual time.

import type {
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
  Pod,
} from 'kubernetes-types/core/v1.d.ts';
import { localProvisioner } from '../../../../actors/node/storage/local/local-provisioner.ts';
import { directoryBackend } from '../../../../actors/node/storage/local/volume-backend.ts';
import { createNodeVolumes } from '../../../../actors/node/containers/volumes/node-volumes.ts';
import type { NodeVolumes } from '../../../../actors/node/containers/volumes/node-volumes.ts';
import type { VolumeDisk } from '../../../../actors/node/containers/volumes/volume-disk.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { LOCAL_STORAGE_KEY } from '../../../../actors/objects/storage/volume-claims.ts';
import { storageDuties } from '../../../../actors/zone/storage/storage-duties.ts';
import { ok, spawnQueue } from '../../../../runtime/index.ts';
import { createSimulatedVolumeHost } from '../../../simulation/simulated-volume-disk.ts';
import type { SimulatedVolumeHost } from '../../../simulation/simulated-volume-disk.ts';
import type { ZonePeer } from '../duties/zone.ts';
import { createCluster, testNode, type Cluster } from '../replication/cluster.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

export interface StorageCluster extends Cluster {
  readonly host: (node: string) => SimulatedVolumeHost;
  readonly volumes: (node: string) => NodeVolumes;
  /** The work of `node` by another process, as after the restart of its peer. */
  readonly takeOver: (node: string, by: ZonePeer) => void;
  readonly claim: (name: string) => Stored<'PersistentVolumeClaim'> | undefined;
  readonly volumeOf: (name: string) => Stored<'PersistentVolume'> | undefined;
  readonly pod: (name: string) => Stored<'Pod'> | undefined;
  /** Marks it for deletion as the API does, or deletes it where nothing keeps it. */
  readonly erase: (
    kind: 'Pod' | 'PersistentVolumeClaim' | 'PersistentVolume',
    name: string,
  ) => Promise<void>;
  readonly events: () => readonly string[];
}

export interface StorageClusterOptions {
  /** Room for volumes on each node. */
  readonly storage?: string;
  /** What the disk of a node is for its first peer. */
  readonly disk?: (node: string, disk: VolumeDisk, peer: ZonePeer) => VolumeDisk;
}

export async function createStorageCluster(
  seed: number,
  names: readonly string[],
  { storage = '10Gi', disk: change = (_node, disk) => disk }: StorageClusterOptions = {},
): Promise<StorageCluster> {
  const cluster = await createCluster(seed, names, {
    node: (name) =>
      testNode(name, {
        metadata: {
          labels: { 'kubernetes.io/hostname': name },
          annotations: { [LOCAL_STORAGE_KEY]: storage },
        },
      }),
  });
  const hosts = new Map(names.map((name) => [name, createSimulatedVolumeHost()]));
  const volumes = new Map<string, NodeVolumes>();
  const work = (nodeName: string, peer: ZonePeer, disk: VolumeDisk): void => {
    const { objects, simulated, store } = peer;
    const own = createNodeVolumes({
      nodeName,
      hostIP: () => '127.0.0.1',
      objects: objects.view,
      disk,
      signToken: () => Promise.resolve(ok('')),
      clock: simulated.clock,
      random: simulated.random,
      log: createRingLogger(simulated.clock),
    });
    volumes.set(nodeName, own);
    const args = { nodeName, objects, store, backend: directoryBackend(disk), volumes: own };
    spawnQueue(peer.system.spawn, `provisioner-${nodeName}`, localProvisioner(args));
  };
  for (const peer of cluster.peers) {
    peer.sit(storageDuties(peer.store, peer.objects));
    work(peer.name, peer, change(peer.name, hosts.get(peer.name)!.disk(), peer));
  }
  const view = () => cluster.eye().objects.view;
  const claim = (name: string) => view().get('PersistentVolumeClaim', 'default', name);
  await cluster.until(
    'there is a class',
    () => view().get('StorageClass', '', 'skein-local') !== undefined,
  );
  return {
    ...cluster,
    host: (node) => hosts.get(node)!,
    volumes: (node) => volumes.get(node)!,
    takeOver: (node, by) => work(node, by, hosts.get(node)!.disk()),
    claim,
    volumeOf: (name) => view().get('PersistentVolume', '', claim(name)?.spec?.volumeName ?? ''),
    pod: (name) => view().get('Pod', 'default', name),
    erase: async (kind, name) => {
      const namespace = kind === 'PersistentVolume' ? '' : 'default';
      const object = view().get(kind, namespace, name)!;
      const metadata = { ...object.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
      const next = { ...object, metadata } as Pod;
      const written = cluster.eye().objects.write([{ type: 'update', kind, object: next }]);
      let isDone = false;
      void written.then(() => (isDone = true));
      await cluster.until('it is marked', () => isDone);
      const result = await written;
      if (!result.ok) throw result.error;
    },
    events: () =>
      view()
        .list('Event')
        .map(({ reason, message }) => `${reason}: ${message}`),
  };
}

export const testClaim = (
  name: string,
  storage = '1Gi',
  spec: PersistentVolumeClaimSpec = {},
): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name, namespace: 'default', uid: `claim-${name}` },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...spec },
  status: { phase: 'Pending' },
});

/** A pod that mounts these claims. */
export const claimingPod = (name: string, ...claims: readonly string[]): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', uid: `pod-${name}` },
  spec: {
    containers: [{ name: 'main' }],
    volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
  },
  status: { phase: 'Pending' },
});

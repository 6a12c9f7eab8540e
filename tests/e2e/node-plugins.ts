// A CSI driver and a DRA driver on a machine of a test zone, and a pod that uses a volume and a device of them.

import { join } from 'node:path';
import type { ResourceClaim } from '../../actors/kinds/resource/device-kinds.ts';
import { startFakeDriver } from '../actors/node/containers/devices/fake-driver.ts';
import { startDriver } from '../storage-driver/driver-server.ts';
import { createDriverStore } from '../storage-driver/driver-store.ts';
import { pluginRegistryOf, type MachineZone } from './machine-zone.ts';
import { insist } from './small-zone.ts';

const STORAGE_DRIVER = 'disks.skein.dev';
const DEVICE_DRIVER = 'devices.skein.dev';

export interface NodePlugins {
  /** The calls that released a volume or a device, without repetitions. */
  readonly releases: () => readonly string[];
  readonly stop: () => Promise<void>;
}

/** The container does not refer to the device, because containerd 1.6 lacks CDI. The node prepares it anyway. */
const manifestsOf = (node: string, image: string, volumeId: string): string => `
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: { name: ${STORAGE_DRIVER} }
spec: { attachRequired: false }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: disk-${node} }
spec:
  accessModes: [ReadWriteOnce]
  capacity: { storage: 1Mi }
  csi: { driver: ${STORAGE_DRIVER}, volumeHandle: ${volumeId} }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: disk-${node} }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: ""
  volumeName: disk-${node}
  resources: { requests: { storage: 1Mi } }
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: { name: any }
spec: {}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: { name: device-${node} }
spec: { devices: { requests: [{ name: device, exactly: { deviceClassName: any } }] } }
---
apiVersion: v1
kind: Pod
metadata: { name: plugins-${node} }
spec:
  nodeSelector: { kubernetes.io/hostname: ${node} }
  terminationGracePeriodSeconds: 1
  resourceClaims: [{ name: device, resourceClaimName: device-${node} }]
  containers: [{ name: main, image: ${image}, volumeMounts: [{ name: disk, mountPath: /disk }] }]
  volumes: [{ name: disk, persistentVolumeClaim: { claimName: disk-${node} } }]`;

/** Starts both drivers, and creates the pod `plugins-NODE`. The zone must have been started with `hasPlugins`. */
export async function startNodePlugins(zone: MachineZone, node: string): Promise<NodePlugins> {
  const machine = zone.machineOf(node);
  const registry = pluginRegistryOf(machine);
  const apply = async (text: string): Promise<void> => {
    await insist(() => zone.skein(node, ['apply', '-f', '-'], text));
  };
  const store = createDriverStore(join(machine.directory, 'disks'));
  // Volumes of different nodes must have different handles.
  const volume = { ...store.makeVolume(node, 2 ** 20, false), id: `disk-${node}` };
  store.volumes.set(volume.id, volume);
  const storage = await startDriver(
    { name: STORAGE_DRIVER, store, nodeId: node, nodeIds: [node] },
    join(machine.directory, 'csi.sock'),
    registry,
  );
  const devices = await startFakeDriver({
    name: DEVICE_DRIVER,
    node,
    devices: ['device-0'],
    registry,
    cdi: join(machine.directory, 'cdi'),
    publish: (slice) => apply(JSON.stringify(slice)),
    claim: (namespace, name) =>
      zone.at(node).json<ResourceClaim>({
        path: `/apis/resource.k8s.io/v1/namespaces/${namespace}/resourceclaims/${name}`,
      }),
  });
  await apply(manifestsOf(node, machine.image('web:1'), volume.id));
  return {
    releases: () => [
      ...new Set([...storage.calls, ...devices.calls].filter((call) => /^(NodeUn|un)/.test(call))),
    ],
    stop: async () => {
      storage.stop();
      await devices.stop();
    },
  };
}

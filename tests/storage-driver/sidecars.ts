// Stand-ins for the CSI sidecars, which provision volumes for claims, attach them and expand them.
//
// Published drivers bring them as containers. Here they are a few lines each, called by the test.

import type {
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeSpec,
} from 'kubernetes-types/core/v1.d.ts';
import type { VolumeAttachment } from 'kubernetes-types/storage/v1.d.ts';
import { openCsiSocket, type CsiSocket } from '../../actors/node/storage/csi/csi-socket.ts';
import { storageBytes } from '../../actors/objects/storage/volume-claims.ts';
import { valueOf } from '../actors/node/containers/driver-compliance.ts';

export interface Sidecars {
  /** The volume for a claim, as external-provisioner makes it. */
  readonly provision: (claim: PersistentVolumeClaim) => Promise<PersistentVolume>;
  /** The attachment once it is attached, as external-attacher leaves it. */
  readonly attach: (
    attachment: VolumeAttachment,
    volume: PersistentVolume,
    nodeId: string,
  ) => Promise<VolumeAttachment>;
  readonly detach: (volume: PersistentVolume, nodeId: string) => Promise<void>;
  /** Volume and claim after external-resizer has done its part. */
  readonly expand: (
    volume: PersistentVolume,
    claim: PersistentVolumeClaim,
  ) => Promise<{ readonly volume: PersistentVolume; readonly claim: PersistentVolumeClaim }>;
  readonly close: () => void;
}

const capabilityOf = ({ volumeMode, accessModes = [] }: PersistentVolumeSpec) => ({
  accessMode: {
    mode: accessModes.includes('ReadWriteMany')
      ? ('MULTI_NODE_MULTI_WRITER' as const)
      : ('SINGLE_NODE_WRITER' as const),
  },
  ...(volumeMode === 'Block' ? { block: {} } : { mount: {} }),
});

export function startSidecars(driver: string, socket: string): Sidecars {
  const { call, close }: CsiSocket = openCsiSocket(socket);
  return {
    close,
    provision: async (claim) => {
      const { accessModes = [], volumeMode = 'Filesystem', resources } = claim.spec ?? {};
      const name = `pvc-${claim.metadata?.uid}`;
      const made = valueOf(
        await call('CreateVolume', {
          name,
          capacityRange: { requiredBytes: storageBytes(resources?.requests) },
          volumeCapabilities: [capabilityOf({ accessModes, volumeMode })],
        }),
      );
      const { volumeId = '', volumeContext = {} } = made.volume ?? {};
      const { namespace = '', uid = '' } = claim.metadata ?? {};
      return {
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: { name, annotations: { 'pv.kubernetes.io/provisioned-by': driver } },
        spec: {
          accessModes,
          volumeMode,
          capacity: { storage: resources?.requests?.['storage'] ?? '0' },
          storageClassName: claim.spec?.storageClassName ?? '',
          persistentVolumeReclaimPolicy: 'Delete',
          csi: { driver, volumeHandle: volumeId, volumeAttributes: volumeContext },
          claimRef: {
            apiVersion: 'v1',
            kind: 'PersistentVolumeClaim',
            namespace,
            name: claim.metadata?.name ?? '',
            uid,
          },
        },
      };
    },
    attach: async (attachment, { spec }, nodeId) => {
      const request = {
        volumeId: spec?.csi?.volumeHandle,
        nodeId,
        volumeCapability: capabilityOf(spec ?? {}),
      };
      const { publishContext } = valueOf(await call('ControllerPublishVolume', request));
      return { ...attachment, status: { attached: true, attachmentMetadata: publishContext } };
    },
    detach: async ({ spec }, nodeId) => {
      const request = { volumeId: spec?.csi?.volumeHandle, nodeId };
      valueOf(await call('ControllerUnpublishVolume', request));
    },
    expand: async (volume, claim) => {
      const storage = claim.spec?.resources?.requests?.['storage'] ?? '0';
      const requiredBytes = storageBytes({ storage });
      const volumeId = volume.spec?.csi?.volumeHandle;
      valueOf(await call('ControllerExpandVolume', { volumeId, capacityRange: { requiredBytes } }));
      const pending = { type: 'FileSystemResizePending', status: 'True' };
      return {
        volume: { ...volume, spec: { ...volume.spec, capacity: { storage } } },
        claim: { ...claim, status: { ...claim.status, conditions: [pending] } },
      };
    },
  };
}

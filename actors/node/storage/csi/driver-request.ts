// Builds the fields of CSI requests: volume capability and pod information. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type { RequestedVolume } from '../../../objects/storage/volume-attacher.ts';
import type { Given } from '../../containers/cri/cri-client.ts';
import type { CsiDriver } from './csi-driver.ts';
import type { VolumeCapability, VolumeCapabilityAccessModeMode } from './messages.generated.ts';

type Texts = Readonly<Record<string, string>>;

/** The first access mode of the volume decides, as on Kubernetes. */
function accessMode(
  { volume }: RequestedVolume,
  { can }: Pick<CsiDriver, 'can'>,
): VolumeCapabilityAccessModeMode {
  const isExact = can.has('SINGLE_NODE_MULTI_WRITER');
  switch (volume?.spec?.accessModes?.[0]) {
    case 'ReadWriteMany':
      return 'MULTI_NODE_MULTI_WRITER';
    case 'ReadOnlyMany':
      return 'MULTI_NODE_READER_ONLY';
    case 'ReadWriteOncePod':
      return isExact ? 'SINGLE_NODE_SINGLE_WRITER' : 'SINGLE_NODE_WRITER';
    default:
      return isExact ? 'SINGLE_NODE_MULTI_WRITER' : 'SINGLE_NODE_WRITER';
  }
}

export function capabilityOf(
  asked: RequestedVolume,
  driver: Pick<CsiDriver, 'can'>,
): Given<VolumeCapability> {
  const mode = { accessMode: { mode: accessMode(asked, driver) } };
  const { spec } = asked.volume ?? {};
  if (spec?.volumeMode === 'Block') return { ...mode, block: {} };
  const group = asked.pod.spec?.securityContext?.fsGroup;
  const takesGroup = group !== undefined && driver.can.has('VOLUME_MOUNT_GROUP');
  return {
    ...mode,
    mount: {
      fsType: asked.source.csi?.fsType ?? '',
      mountFlags: spec?.mountOptions ?? [],
      ...(takesGroup && { volumeMountGroup: String(group) }),
    },
  };
}

/** The pod information that is passed to a CSI driver with `podInfoOnMount`. */
export const podInfo = ({ pod, volume }: RequestedVolume): Texts => ({
  'csi.storage.k8s.io/pod.name': pod.metadata.name,
  'csi.storage.k8s.io/pod.namespace': pod.metadata.namespace,
  'csi.storage.k8s.io/pod.uid': pod.metadata.uid,
  'csi.storage.k8s.io/serviceAccount.name': pod.spec?.serviceAccountName ?? '',
  'csi.storage.k8s.io/ephemeral': String(volume === undefined),
});

/**
 * Whether the pod's fsGroup is applied to the files, by the driver's `fsGroupPolicy`: `disk` for a file system on a
 * disk that only this machine has, and `elsewhere` for one whose server may not answer.
 */
export function groupPolicy(
  asked: RequestedVolume,
  driver: Stored<'CSIDriver'> | undefined,
  { can }: Pick<CsiDriver, 'can'>,
): 'disk' | 'elsewhere' | 'none' {
  const policy = driver?.spec?.fsGroupPolicy ?? 'ReadWriteOnceWithFSType';
  if (can.has('VOLUME_MOUNT_GROUP') || policy === 'None') return 'none';
  const modes = asked.volume?.spec?.accessModes ?? [];
  const isForOne = modes.includes('ReadWriteOnce') || modes.includes('ReadWriteOncePod');
  if (isForOne && (asked.source.csi?.fsType ?? '') !== '') return 'disk';
  return policy === 'File' ? 'elsewhere' : 'none';
}

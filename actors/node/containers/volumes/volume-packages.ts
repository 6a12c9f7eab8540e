// What machines must have installed for types of volumes. Pure.

interface VolumePackage {
  readonly name: string;
  /** By which one knows that it is there. */
  readonly program: string;
  /** What the kernel needs. */
  readonly module: string;
}

export const VOLUME_PACKAGES: Readonly<Record<string, VolumePackage>> = {
  nfs: {
    name: 'nfs-common (nfs-utils on Fedora and its likes)',
    program: 'mount.nfs',
    module: 'nfs',
  },
  iscsi: {
    name: 'open-iscsi (iscsi-initiator-utils on Fedora and its likes)',
    program: 'iscsiadm',
    module: 'iscsi_tcp',
  },
};

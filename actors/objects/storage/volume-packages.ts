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

const PLACES = ['/sbin', '/usr/sbin', '/usr/bin'];

/** The types whose program is missing. */
export const unmountableTypes = (isThere: (path: string) => boolean): string[] =>
  Object.entries(VOLUME_PACKAGES).flatMap(([type, { program }]) =>
    PLACES.some((place) => isThere(`${place}/${program}`)) ? [] : [type],
  );

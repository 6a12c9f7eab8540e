// The packages that machines must have installed for each volume type. Pure.

interface VolumePackage {
  readonly name: string;
  /** The program whose presence shows that the package is installed. */
  readonly program: string;
  /** The required kernel module. */
  readonly module: string;
}

export const VOLUME_PACKAGES: Readonly<Record<string, VolumePackage>> = {
  nfs: {
    name: 'nfs-common (nfs-utils on Fedora and similar)',
    program: 'mount.nfs',
    module: 'nfs',
  },
  iscsi: {
    name: 'open-iscsi (iscsi-initiator-utils on Fedora and similar)',
    program: 'iscsiadm',
    module: 'iscsi_tcp',
  },
};

const PROGRAM_DIRECTORIES = ['/sbin', '/usr/sbin', '/usr/bin'];

/** The volume types whose mount program is not installed. */
export const unmountableTypes = (isThere: (path: string) => boolean): string[] =>
  Object.entries(VOLUME_PACKAGES).flatMap(([type, { program }]) =>
    PROGRAM_DIRECTORIES.some((directory) => isThere(`${directory}/${program}`)) ? [] : [type],
  );

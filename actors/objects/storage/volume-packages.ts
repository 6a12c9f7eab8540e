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

/** How a machine gets a kernel module for volumes. `system` is the content of /etc/os-release, `release` that of `uname -r`. */
export function missingModuleRemedy(
  module: 'drbd' | 'btrfs',
  system: string,
  release: string,
  architecture: string,
): string {
  const names = [...system.matchAll(/^ID(?:_LIKE)?="?([^"\n]*)/gm)].flatMap(([, ids]) =>
    ids!.split(' '),
  );
  if (names.includes('ubuntu')) return `install the package linux-modules-extra-${release}`;
  const debian = `linux-image-${architecture === 'x64' ? 'amd64' : architecture}`;
  if (names.includes('debian')) return `install the package ${debian}, and boot its kernel`;
  if (names.includes('rhel'))
    return `install the package ${module === 'drbd' ? 'kmod-drbd84' : 'kernel-ml'} from ELRepo`;
  return `use a kernel that has it, such as Debian's ${debian}`;
}

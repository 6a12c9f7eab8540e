// The packages that machines must have installed for each volume type. Pure.

import { kernelFlavour } from './next-kernel.ts';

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

/** The kernel with which each LTS release came. Later ones have metapackages of their own. */
const FIRST_KERNELS: Readonly<Record<string, string>> = {
  '20.04': '5.4.',
  '22.04': '5.15.',
  '24.04': '6.8.',
};

/** The metapackage that brings the extra modules of each later kernel. */
function ubuntuMetapackage(version: string, release: string): string {
  const flavour = kernelFlavour(release);
  if (['aws', 'azure', 'gcp'].includes(flavour)) return `linux-modules-extra-${flavour}`;
  if (flavour !== 'generic') return `linux-${flavour}`;
  const isEnablement = !release.startsWith(FIRST_KERNELS[version] ?? '');
  return isEnablement ? `linux-image-generic-hwe-${version}` : 'linux-image-generic';
}

/** From 25.10 on, and for kernels from 7.0 on, all modules are in one package. */
function ubuntuRemedy(system: string, release: string): string {
  const version = /^VERSION_ID="?([\d.]+)/m.exec(system)?.[1] ?? '';
  return Number(version) >= 25.1 || Number.parseInt(release) >= 7
    ? `run apt-get install --reinstall linux-modules-${release}`
    : `run apt-get install linux-modules-extra-${release} ${ubuntuMetapackage(version, release)}`;
}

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
  if (names.includes('ubuntu')) return ubuntuRemedy(system, release);
  const debian = `linux-image-${architecture === 'x64' ? 'amd64' : architecture}`;
  // GRUB prefers the cloud kernel for as long as it is installed.
  const cloud = release.includes('-cloud-') ? ', remove the packages linux-image-*cloud*' : '';
  if (names.includes('debian')) return `install the package ${debian}${cloud}, and boot its kernel`;
  if (names.includes('rhel'))
    return `install the package ${module === 'drbd' ? 'kmod-drbd84' : 'kernel-ml'} from ELRepo`;
  return `use a kernel that has it, such as Debian's ${debian}`;
}

// The packages that a node needs, and the consequence of each missing package. Pure.

import type { PackageManagerName } from './package-installer.ts';

export interface NeededPackage {
  /** Debian's name. */
  readonly name: string;
  /** The names for other package managers, where they differ. */
  readonly otherNames?: Readonly<Partial<Record<PackageManagerName, string>>>;
  /** Where to get the package on RHEL and its rebuilds, whose own repositories may lack it. */
  readonly rhelSource?: string;
  /** Without this package, no pod with an image starts although the engine works. */
  readonly isEssential?: boolean;
  /** The package is not needed if the machine has one of these programs or files. */
  readonly provides: readonly string[];
  /** Completes "Without it, …". */
  readonly consequence: string;
  /** The kernel module without which the package is of no use. */
  readonly module?: 'drbd' | 'btrfs';
  readonly minimum?: { readonly version: string; readonly flag: string };
}

export const ENGINE_PACKAGE: NeededPackage = {
  name: 'containerd',
  provides: ['containerd'],
  consequence: 'no image runs',
  rhelSource: "EPEL, or containerd.io from Docker's repository",
  minimum: { version: '1.6', flag: '--version' },
};

export const PROXY_PACKAGE: NeededPackage = {
  name: 'haproxy',
  provides: ['haproxy'],
  consequence: 'Ingresses and Gateways are not served',
  minimum: { version: '2.6', flag: '-v' },
};

/** The packages that are needed to run pods in a container engine. */
export const CONTAINER_PACKAGES: readonly NeededPackage[] = [
  {
    name: 'ca-certificates',
    provides: [
      '/etc/ssl/certs/ca-certificates.crt',
      '/etc/pki/tls/certs/ca-bundle.crt',
      '/etc/ssl/ca-bundle.pem',
    ],
    consequence: 'the container engine trusts no registry',
  },
  {
    name: 'containernetworking-plugins',
    otherNames: { zypper: 'cni-plugins' },
    provides: ['ptp'],
    consequence: 'pods get no address',
    isEssential: true,
    rhelSource: 'the release of github.com/containernetworking/plugins, unpacked to /opt/cni/bin',
  },
  {
    name: 'iproute2',
    otherNames: { dnf: 'iproute' },
    provides: ['ip'],
    consequence: 'pods get no network',
  },
  { name: 'nftables', provides: ['nft'], consequence: 'pods get no network' },
  {
    name: 'conntrack',
    otherNames: { dnf: 'conntrack-tools', zypper: 'conntrack-tools' },
    provides: ['conntrack'],
    consequence: 'UDP clients of a Service keep sending to pods that are gone',
  },
  {
    name: 'wireguard-tools',
    provides: ['wg'],
    consequence: 'peers encrypt pod traffic in user space, which takes much more CPU',
  },
];

/** The packages for volumes that move, or that survive the loss of a machine or zone. */
export const VOLUME_PACKAGES: readonly NeededPackage[] = [
  {
    name: 'rsync',
    provides: ['rsync'],
    consequence: 'volumes cannot move to or from this machine',
  },
  {
    name: 'attr',
    provides: ['getfattr'],
    consequence: 'backups of its volumes lack extended attributes and ACLs',
  },
  {
    name: 'btrfs-progs',
    otherNames: { zypper: 'btrfsprogs' },
    provides: ['mkfs.btrfs'],
    consequence: 'this machine holds no volumes that survive the loss of a zone',
    rhelSource: 'ELRepo',
    module: 'btrfs',
  },
  {
    name: 'drbd-utils',
    provides: ['/lib/drbd/drbdsetup-84', '/usr/lib/drbd/drbdsetup-84'],
    consequence: 'this machine holds no volumes that survive the loss of a machine',
    rhelSource: 'drbd84-utils from ELRepo',
    module: 'drbd',
  },
  {
    name: 'e2fsprogs',
    provides: ['mkfs.ext4'],
    consequence: 'new replicated volumes cannot be formatted here',
  },
];

export const nameFor = (manager: PackageManagerName | undefined, one: NeededPackage): string =>
  (manager && one.otherNames?.[manager]) ?? one.name;

const isOlder = (version: string, minimum: string): boolean =>
  version.localeCompare(minimum, 'en', { numeric: true }) < 0;

/** An installed package with its version, if known; undefined if the package is missing. */
export type FoundPackage = { readonly version: string | undefined } | undefined;

/** A sentence with the remedy; undefined if the package is there and new enough. */
export function packageProblem(
  manager: PackageManagerName | undefined,
  needed: NeededPackage,
  found: FoundPackage,
): string | undefined {
  const { consequence, minimum, rhelSource } = needed;
  const name = nameFor(manager, needed);
  if (found === undefined) {
    const source =
      manager === 'dnf' && rhelSource
        ? ` On RHEL, Rocky Linux and AlmaLinux, use ${rhelSource}.`
        : '';
    return `The package ${name} is missing. Without it, ${consequence}. Install it, then run \`skein install\` again.${source}`;
  }
  const { version } = found;
  if (minimum === undefined || version === undefined || !isOlder(version, minimum.version)) {
    return undefined;
  }
  return (
    `${name} ${version} is too old: Skein needs ${minimum.version} or later, and until then ${consequence}. ` +
    "Upgrade the package, or install a newer one from your distribution's backports or from its maintainers, " +
    'then run `skein install` again.'
  );
}

/** The verdict on a node whose engine may answer, although an essential package is missing. */
export function imagesProblem(
  manager: PackageManagerName | undefined,
  missing: readonly NeededPackage[],
): string | undefined {
  const names = missing
    .filter(({ isEssential }) => isEssential)
    .map((one) => nameFor(manager, one));
  if (names.length === 0) return undefined;
  return `This node cannot run images without ${names.join(' and ')}. Fix that, then run \`skein install\` again.`;
}

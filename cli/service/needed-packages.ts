// The packages that a node needs, and the consequence of each missing package. Pure.

import type { PackageManagerName } from './package-installer.ts';

export interface NeededPackage {
  /** Debian's name. */
  readonly name: string;
  /** The name for dnf, where it differs. */
  readonly dnfName?: string;
  /** The package is not needed if the machine has one of these programs or files. */
  readonly provides: readonly string[];
  /** Completes "Without it, …". */
  readonly consequence: string;
  readonly minimum?: { readonly version: string; readonly flag: string };
}

export const ENGINE_PACKAGE: NeededPackage = {
  name: 'containerd',
  provides: ['containerd'],
  consequence: 'no image runs',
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
  { name: 'containernetworking-plugins', provides: ['ptp'], consequence: 'pods get no address' },
  { name: 'iproute2', dnfName: 'iproute', provides: ['ip'], consequence: 'pods get no network' },
  { name: 'nftables', provides: ['nft'], consequence: 'pods get no network' },
  {
    name: 'conntrack',
    dnfName: 'conntrack-tools',
    provides: ['conntrack'],
    consequence: 'UDP clients of a Service keep sending to pods that are gone',
  },
  {
    name: 'wireguard-tools',
    provides: ['wg'],
    consequence: 'peers encrypt pod traffic in user space, which takes much more CPU',
  },
];

export const nameFor = (manager: PackageManagerName | undefined, one: NeededPackage): string =>
  manager === 'dnf' ? (one.dnfName ?? one.name) : one.name;

const isOlder = (version: string, minimum: string): boolean =>
  version.localeCompare(minimum, 'en', { numeric: true }) < 0;

/** An installed package with its version, if known; undefined if the package is missing. */
export type FoundPackage = { readonly version: string | undefined } | undefined;

/** A sentence with the remedy; undefined if the package is there and new enough. */
export function packageProblem(
  name: string,
  { consequence, minimum }: NeededPackage,
  found: FoundPackage,
): string | undefined {
  if (found === undefined) {
    return `The package ${name} is missing. Without it, ${consequence}. Install it, then run \`skein install\` again.`;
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

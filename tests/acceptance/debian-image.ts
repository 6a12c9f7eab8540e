// Builds a minimal Debian with systemd, and a repository with the packages that Skein or a tutorial may install there.

import { join } from 'node:path';
import {
  CONTAINER_PACKAGES,
  ENGINE_PACKAGE,
  PROXY_PACKAGE,
  VOLUME_PACKAGES,
} from '../../cli/machines/service/needed-packages.ts';
import { cachedDirectory } from './cached-directory.ts';
import { shell } from './shell.ts';

/** `unstable` is Debian 13 with the newest versions of a node's programs. Its own systemd would need cgroups v2. */
export type Release = 'debian-12' | 'debian-13' | 'unstable';

export const SUITES: Readonly<Record<Release, string>> = {
  'debian-12': 'bookworm',
  'debian-13': 'trixie',
  unstable: 'trixie',
};
export const FROM_UNSTABLE = ['containerd', 'runc', 'nftables', 'haproxy'];
/** The packages that `skein install` installs. */
export const NODE_PACKAGES = [
  ENGINE_PACKAGE,
  ...CONTAINER_PACKAGES,
  PROXY_PACKAGE,
  ...VOLUME_PACKAGES,
].map(({ name }) => name);
const INSTALLED = ['systemd-sysv', 'dbus', 'openssh-server', 'sudo'];
/** With their dependencies. `apt-get` on a test machine finds no other package. */
const AVAILABLE = [
  'attr',
  'btrfs-progs',
  'ca-certificates',
  'conntrack',
  'containerd',
  'containernetworking-plugins',
  'drbd-utils',
  'e2fsprogs',
  'haproxy',
  'iproute2',
  'iptables',
  'libatomic1',
  'nftables',
  'python3-psycopg2',
  'python3-redis',
  'rsync',
  'wireguard-tools',
];

export interface DebianImage {
  /** The root directory of a machine. Its package lists are empty, as on cloud images. */
  readonly root: string;
  readonly repository: string;
}

const buildScript = (hooks: string): string => `
mkdir repository
mmdebstrap --quiet --variant=minbase --include="$INSTALLED" \\
  --dpkgopt='force-unsafe-io' \\
  --customize-hook='APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qq --download-only install $AVAILABLE' \\
  --customize-hook='cp "$1"/var/cache/apt/archives/*.deb repository' \\
  ${hooks}"$SUITE" root
cd repository
apt-ftparchive packages . > Packages
apt-ftparchive release . > ../Release
mv ../Release .
`;

/**
 * Adds unstable at the mirror that mmdebstrap chose. Only the packages that are asked for come from there. Its index
 * expires within a week, so the host's setting decides whether a caching mirror's older one is accepted.
 */
const ADD_UNSTABLE = String.raw`--setup-hook='sed -n "1s/ $SUITE / unstable /p" "$1/etc/apt/sources.list" \
    > "$1/etc/apt/sources.list.d/unstable.list"
    apt-config dump Acquire::Check-Valid-Until > "$1/etc/apt/apt.conf.d/as-on-host"
    printf "Package: *\nPin: release a=unstable\nPin-Priority: 100\n" > "$1/etc/apt/preferences.d/unstable"' \
  --customize-hook='rm "$1/etc/apt/sources.list.d/unstable.list" "$1/etc/apt/preferences.d/unstable"' `;

/** `more` are further packages to install. */
export async function debianImage(
  release: Release,
  more: readonly string[] = [],
): Promise<DebianImage> {
  const isUnstable = release === 'unstable';
  const newest = isUnstable ? FROM_UNSTABLE : [];
  const available = [
    ...AVAILABLE.filter((name) => !newest.includes(name)),
    ...newest.map((name) => `${name}/unstable`),
  ];
  const env = {
    SUITE: SUITES[release],
    INSTALLED: [...INSTALLED, ...more].join(),
    AVAILABLE: available.join(' '),
  };
  const script = buildScript(isUnstable ? ADD_UNSTABLE : '');
  // Unstable changes daily, so its image is built again on each day.
  const recipe = [script, env, ...(isUnstable ? [new Date().toDateString()] : [])];
  const home = await cachedDirectory('debian', recipe, (cwd) => shell(script, { cwd, env }));
  return { root: join(home, 'root'), repository: join(home, 'repository') };
}

/** Installs packages as `skein install` does, which also disables HAProxy's own service. */
const INSTALL = `
cp -a "$ROOT" root
unshare --mount --net --pid --fork sh -ec '
  mount -t proc none root/proc; mount --bind "$REPOSITORY" root/mnt; mount -t tmpfs none root/var/lib/apt/lists
  echo "deb [trusted=yes] file:/mnt ./" > root/etc/apt/sources.list
  printf "#!/bin/sh\\nexit 101\\n" > root/usr/sbin/policy-rc.d; chmod +x root/usr/sbin/policy-rc.d
  env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive chroot root sh -ec "apt-get -qq update
    apt-get -qqy --no-install-recommends install $PACKAGES; systemctl disable haproxy"'
rm -f root/usr/sbin/policy-rc.d root/var/cache/apt/*.bin
`;

/** The root directory of a machine that already has the packages which `skein install` would install. */
export async function rootWithPackages({ root, repository }: DebianImage): Promise<string> {
  const env = { ROOT: root, REPOSITORY: repository, PACKAGES: NODE_PACKAGES.join(' ') };
  const home = await cachedDirectory('node', [INSTALL, env], (cwd) => shell(INSTALL, { cwd, env }));
  return join(home, 'root');
}

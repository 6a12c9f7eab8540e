// Builds a minimal Debian with systemd, and a repository with the packages that Skein or a tutorial may install there.

import { join } from 'node:path';
import { cachedDirectory } from './cached-directory.ts';
import { shell } from './shell.ts';

const SUITE = 'bookworm';
const INSTALLED = ['systemd-sysv', 'dbus'];
/** With their dependencies. `apt-get` on a test machine finds no other package. */
const AVAILABLE = [
  'btrfs-progs',
  'ca-certificates',
  'conntrack',
  'containerd',
  'containernetworking-plugins',
  'haproxy',
  'iproute2',
  'iptables',
  'libatomic1',
  'nftables',
  'python3-psycopg2',
  'python3-redis',
  'wireguard-tools',
];

export interface DebianImage {
  /** The root directory of a machine. Its package lists are empty, as on cloud images. */
  readonly root: string;
  readonly repository: string;
}

const BUILD = `
mkdir repository
mmdebstrap --quiet --variant=minbase --include="$INSTALLED" \\
  --dpkgopt='force-unsafe-io' \\
  --customize-hook='APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qq --download-only install $AVAILABLE' \\
  --customize-hook='cp "$1"/var/cache/apt/archives/*.deb repository' \\
  "$SUITE" root
cd repository
apt-ftparchive packages . > Packages
apt-ftparchive release . > ../Release
mv ../Release .
`;

export async function debianImage(): Promise<DebianImage> {
  const env = { SUITE, INSTALLED: INSTALLED.join(), AVAILABLE: AVAILABLE.join(' ') };
  const home = await cachedDirectory('debian', [BUILD, env], (cwd) => shell(BUILD, { cwd, env }));
  return { root: join(home, 'root'), repository: join(home, 'repository') };
}

// Builds stand-ins for the public images that the tutorials name, from Debian's builds of the same programs.

import { join } from 'node:path';
import { createRegistry } from '../containerd/image-registry.ts';
import { somePorts } from '../some-ports.ts';
import { cachedDirectory } from './cached-directory.ts';
import { shell } from './shell.ts';

const POSTGRES = '/usr/lib/postgresql/15';

interface Recipe {
  /** Copied with their shared libraries. */
  readonly programs?: readonly string[];
  /** Runs in the image's root directory. */
  readonly setUp?: string;
  /** Flags of `umoci config`. */
  readonly config: string;
}

/** As the official image does: needs a password, creates the database once, and runs as its own user. */
const POSTGRES_ENTRYPOINT = `#!/bin/sh -e
: "\${POSTGRES_PASSWORD:?}"
mkdir -p "$PGDATA"; chown postgres "$PGDATA"; chmod 700 "$PGDATA"
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" > /tmp/password
  su postgres -c "${POSTGRES}/bin/initdb --auth=trust --pwfile=/tmp/password"
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  for script in /docker-entrypoint-initdb.d/*.sql; do
    [ ! -f "$script" ] || su postgres -c "${POSTGRES}/bin/postgres --single postgres" < "$script"
  done
fi
exec su postgres -c "exec ${POSTGRES}/bin/postgres -c listen_addresses='*' -c jit=off"`;

const NGINX_CONFIGURATION = `daemon off; pid /tmp/nginx.pid; error_log stderr; user nobody nogroup;
events {}
http { access_log off; server { listen 80; root /www; } }`;

/** The sandbox images of containerd in Debian 12, 13 and unstable. */
const PAUSE_TAGS = ['3.6', '3.8', '3.10', '3.10.1', '3.10.2'];
const PAUSE: Recipe = { config: '--config.cmd=sleep --config.cmd=2147483647' };

const RECIPES: Readonly<Record<string, Recipe>> = {
  ...Object.fromEntries(PAUSE_TAGS.map((tag) => [`pause:${tag}`, PAUSE])),
  'library/busybox:uclibc': { config: '--config.cmd=sh' },
  'library/nginx:latest': {
    programs: ['/usr/sbin/nginx'],
    setUp: `mkdir -p etc/nginx var/lib/nginx var/log/nginx www
      echo '<title>Welcome to nginx!</title>' > www/index.html
      echo "$NGINX_CONFIGURATION" > etc/nginx/nginx.conf`,
    config: '--config.cmd=nginx --config.stopsignal=SIGQUIT',
  },
  'library/redis:7': {
    programs: ['/usr/bin/redis-server', '/usr/bin/redis-cli'],
    setUp: 'mkdir data',
    config:
      '--config.workingdir=/data --config.cmd=/usr/bin/redis-server --config.cmd=--protected-mode --config.cmd=no',
  },
  'library/postgres:15': {
    programs: ['postgres', 'initdb', 'psql', 'pg_isready', 'pg_amcheck'].map(
      (name) => `${POSTGRES}/bin/${name}`,
    ),
    setUp: `cp -rL --parents /usr/share/postgresql /usr/share/zoneinfo/UTC \\
        ${POSTGRES}/lib/plpgsql.so ${POSTGRES}/lib/amcheck.so ${POSTGRES}/lib/dict_snowball.so .
      mkdir -p var/run; mkdir -m 1777 var/run/postgresql
      echo "$POSTGRES_ENTRYPOINT" > bin/entrypoint; chmod +x bin/entrypoint`,
    config:
      '--config.cmd=entrypoint --config.env=PGDATA=/var/lib/postgresql/data --config.stopsignal=SIGINT',
  },
};

const buildScript = ({ programs = [], setUp = '', config }: Recipe): string => String.raw`
mkdir -p root/bin root/etc; mkdir -m 1777 root/tmp; cd root
cp /usr/bin/busybox bin/
for applet in $(busybox --list); do [ -e "bin/$applet" ] || ln -s busybox "bin/$applet"; done
printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:999:999::/tmp:/bin/sh nobody:x:65534:65534::/:/bin/sh > etc/passwd
printf '%s\n' root:x:0: postgres:x:999: nogroup:x:65534: > etc/group
for program in ${programs.join(' ')}; do
  cp -L --parents "$program" $(ldd "$program" | grep -o '/[^ ]*') .
done
# It names the libraries outside the standard directories.
cp /etc/ld.so.cache etc/
${setUp}
cd ..
umoci init --layout layout; umoci new --image layout:image
umoci insert --image layout:image root /
umoci config --image layout:image --config.env=PATH=/bin:/usr/sbin:${POSTGRES}/bin ${config}
skopeo copy --quiet --dest-tls-verify=false oci:layout:image "docker://$TARGET"
rm -r root layout`;

/** The system of the Debian 12 test machines, with their package source. */
const DEBIAN_SCRIPT = String.raw`
cp -a "$DEBIAN_ROOT" root; rm -rf root/dev/* root/usr/share/doc root/usr/share/locale root/usr/share/man
echo "$PACKAGE_SOURCE" > root/etc/apt/sources.list
umoci init --layout layout; umoci new --image layout:image
umoci insert --image layout:image root /
umoci config --image layout:image --config.env=PATH=/usr/sbin:/usr/bin:/sbin:/bin --config.cmd=bash
skopeo copy --quiet --dest-tls-verify=false oci:layout:image "docker://$TARGET"
rm -r root layout`;

/** The storage directory of a registry that has them all. */
export async function hubImages(DEBIAN_ROOT: string, PACKAGE_SOURCE: string): Promise<string> {
  const files = { POSTGRES_ENTRYPOINT, NGINX_CONFIGURATION, DEBIAN_ROOT, PACKAGE_SOURCE };
  const scripts = [
    ...Object.entries(RECIPES).map(([name, one]) => [name, buildScript(one)] as const),
    ['library/debian:12-slim', DEBIAN_SCRIPT] as const,
  ];
  const home = await cachedDirectory('images', [scripts, files], async (directory) => {
    const [port] = await somePorts(1);
    const storage = join(directory, 'storage');
    const registry = createRegistry({ port: port!, storage, directory, isReadOnly: false });
    await registry.start();
    try {
      for (const [name, script] of scripts) {
        const env = { ...files, TARGET: `127.0.0.1:${port}/${name}` };
        await shell(script, { cwd: directory, env });
      }
    } finally {
      await registry.kill();
    }
  });
  return join(home, 'storage');
}

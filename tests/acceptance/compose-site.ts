// Prepares a site for `skein deploy`: a cluster with ACME, and a laptop with `skein` and Buildah.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { currentArchive } from '../e2e/released-build.ts';
import { ACME_DIRECTORY, LAPTOP, type Site } from './site.ts';

export const MACHINES = ['m1', 'm2', 'm3'] as const;

/** Buildah with its own storage, and with the site's registry in place of the public one. */
const buildahFiles = (home: string): Readonly<Record<string, string>> => ({
  'containers/storage.conf': `[storage]\ndriver = "overlay"\ngraphroot = "${home}/containers/root"\nrunroot = "${home}/containers/run"\n[storage.options.overlay]\nskip_mount_home = "true"\n`,
  'containers/registries.conf': `[[registry]]\nprefix = "docker.io"\nlocation = "${LAPTOP}"\ninsecure = true\n`,
  // They hide the other builders of this machine.
  'bin/docker': '#!/bin/sh\nexit 1\n',
  'bin/podman': '#!/bin/sh\nexit 1\n',
  'bin/buildah': `#!/bin/sh
export CONTAINERS_STORAGE_CONF=${home}/containers/storage.conf CONTAINERS_REGISTRIES_CONF=${home}/containers/registries.conf
export BUILDAH_ISOLATION=chroot
exec /usr/bin/buildah "$@"\n`,
});

/** Writes files below the laptop's home directory. */
export function writeOnLaptop({ laptopHome }: Site, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(laptopHome, path)), { recursive: true });
    writeFileSync(join(laptopHome, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
}

/** The output of a script that must succeed. */
export async function runOnLaptop(site: Site, script: string): Promise<string> {
  const { code, output } = await site.onLaptop(script);
  assert.equal(code, 0, `${script}\n${output}`);
  return output;
}

export async function prepareComposeSite(site: Site, archive?: string): Promise<void> {
  const [first, ...others] = MACHINES.map((name) => site.machine(name));
  const install = 'tar -xzf skein-*.tar.gz --strip-components=1; ./skein install';
  const [, joining] = /^ +\.\/skein install (.+)$/m.exec(await first!.run(install))!;
  await Promise.all(others.map((machine) => machine.run(`${install} ${joining}`)));
  await first!.run(
    `skein annotate ingressclass skein acme.skein.dev/server=${ACME_DIRECTORY} acme.skein.dev/terms=agreed`,
  );
  await prepareLaptop(site, archive);
}

/** Default: the archive of this checkout. */
export async function prepareLaptop(site: Site, archive?: string): Promise<void> {
  writeOnLaptop(site, buildahFiles(site.laptopHome));
  await runOnLaptop(
    site,
    `tar -xzf ${archive ?? (await currentArchive())} --strip-components=1 -C bin`,
  );
}

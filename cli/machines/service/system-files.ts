// The drop-ins that keep systemd from harming pods: at a shutdown, and when it cleans temporary files.

import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemctl, unitFile } from './systemd.ts';

/** The parent of the pods' slices, with an engine that uses the systemd cgroup driver. */
const PODS_SLICE = 'skein.slice';

const SLICE_DROP_IN = `# At a shutdown, systemd would stop the containers in this slice at once. The peer stops them gracefully.
[Unit]
DefaultDependencies=no
`;

const DROP_INS: Readonly<Record<string, string>> = {
  [unitFile(`${PODS_SLICE}.d/skein.conf`)]: SLICE_DROP_IN,
  // Applies to every slice whose name has this prefix.
  [unitFile('skein-.slice.d/skein.conf')]: SLICE_DROP_IN,
};

/** Where systemd stores the limits that the peer has set on slices. */
const RUNTIME_PROPERTIES = '/run/systemd/system.control';

const TMPFILES = '/etc/tmpfiles.d/skein.conf';
const TMPFILES_RULES = `# Running pods use these files, however old they are.
x /var/tmp/skein
`;

/** The drop-ins take effect with the next `systemctl daemon-reload`. */
export function writeSystemFiles(): void {
  for (const [path, text] of Object.entries({ ...DROP_INS, [TMPFILES]: TMPFILES_RULES })) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `# Written by \`skein install\`.\n${text}`);
  }
}

/** Also stops the pods' slice, which systemd keeps when it is empty. Remove the pods first. */
export async function removeSystemFiles(): Promise<void> {
  await systemctl('stop', PODS_SLICE).catch(() => undefined);
  for (const name of existsSync(RUNTIME_PROPERTIES) ? readdirSync(RUNTIME_PROPERTIES) : []) {
    if (/^skein(-pod.*)?\.slice\.d$/.test(name))
      rmSync(join(RUNTIME_PROPERTIES, name), { recursive: true });
  }
  rmSync(TMPFILES, { force: true });
  for (const path of Object.keys(DROP_INS).filter((one) => existsSync(one))) {
    rmSync(path);
    if (readdirSync(dirname(path)).length === 0) rmdirSync(dirname(path));
  }
  await systemctl('daemon-reload');
}

// The limit of open files for containers, which inherit it from containerd. containerd 2's own unit leaves it at 1,024.

import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { systemctl, unitFile } from './systemd.ts';

export const OPEN_FILES_SETTING = 'LimitNOFILE=1048576';
const DROP_IN = unitFile('containerd.service.d/skein.conf');

/** Only for a containerd that Skein has just installed, since it is restarted. Throws if systemd fails. */
export async function raiseOpenFilesLimit(): Promise<void> {
  mkdirSync(dirname(DROP_IN), { recursive: true });
  writeFileSync(DROP_IN, `# Written by \`skein install\`.\n[Service]\n${OPEN_FILES_SETTING}\n`);
  await systemctl('daemon-reload');
  await systemctl('try-restart', 'containerd');
}

export async function removeOpenFilesLimit(): Promise<void> {
  if (!existsSync(DROP_IN)) return;
  rmSync(DROP_IN);
  if (readdirSync(dirname(DROP_IN)).length === 0) rmdirSync(dirname(DROP_IN));
  await systemctl('daemon-reload');
}

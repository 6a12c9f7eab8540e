// Lets the laptop log in to the machines of a site with OpenSSH, by their names: as root, and as `admin` with sudo.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MachineAddresses } from './network-layouts.ts';
import { shell } from './shell.ts';

/** `image` has the host key, which all machines share. */
export async function equipWithSsh(
  home: string,
  image: string,
  addresses: ReadonlyMap<string, MachineAddresses>,
): Promise<void> {
  for (const folder of ['.ssh', 'bin']) mkdirSync(join(home, folder), { recursive: true });
  await shell('ssh-keygen -q -t ed25519 -N "" -f .ssh/key', { cwd: home });
  const hosts = [...addresses].map(
    ([
      name,
      {
        public: [address],
      },
    ]) => `Host ${name}\n  HostName ${address}\n`,
  );
  const common = `Host *\n  IdentityFile ${home}/.ssh/key\n  UserKnownHostsFile ${home}/.ssh/known_hosts\n  StrictHostKeyChecking yes\n`;
  writeFileSync(join(home, '.ssh/config'), [...hosts, common].join(''));
  writeFileSync(
    join(home, '.ssh/known_hosts'),
    `* ${readFileSync(join(image, 'etc/ssh/ssh_host_ed25519_key.pub'), 'utf8')}`,
  );
  // OpenSSH finds its configuration by the user's entry in /etc/passwd, not by HOME.
  writeFileSync(
    join(home, 'bin/ssh'),
    `#!/bin/sh\nexec /usr/bin/ssh -F ${home}/.ssh/config "$@"\n`,
    { mode: 0o755 },
  );
}

/** The files of a machine that accepts the laptop's key. */
export const sshFiles = (home: string): Readonly<Record<string, string>> => ({
  '/etc/ssh/laptop.pub': readFileSync(join(home, '.ssh/key.pub'), 'utf8'),
  // The shared kernel's audit system would refuse the login's uid.
  '/etc/ssh/sshd_config.d/site.conf': 'AuthorizedKeysFile /etc/ssh/laptop.pub\nUsePAM no\n',
  '/etc/sudoers.d/admin': 'admin ALL=(ALL) NOPASSWD: ALL\n',
});

/** An empty file masks the unit. */
export const WITHOUT_SSH: Readonly<Record<string, string>> = {
  '/etc/systemd/system/ssh.service': '',
};

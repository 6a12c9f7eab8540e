// WireGuard for a test machine whose kernel has none, by wireguard-go.

import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { missingPackages } from '../debian-packages.ts';
import type { Machine } from './machine.ts';

/** Why it cannot run here; undefined if it can. */
export const wireGuardTrouble = (): string | undefined =>
  missingPackages([
    { name: 'wireguard-tools', holds: '/usr/bin/wg' },
    { name: 'wireguard-go', holds: '/usr/bin/wireguard-go' },
  ]);

/**
 * Creates the link `skein-wire`, and returns the machine with an `inside` prefix whose `wg` configures that link.
 *
 * Both programs have a fixed path for the control socket, and test machines share their files. So each program gets a
 * mount namespace with the machine's own directory at that path. The peer cannot have one: the engine must see its
 * mounts.
 */
export async function addWireGuard(machine: Machine): Promise<Machine> {
  const directory = join(machine.directory, 'wireguard');
  mkdirSync(join(directory, 'sockets'), { recursive: true });
  for (const name of ['wg', 'wireguard-go']) {
    // The path in the name of the process makes the machine's teardown end it.
    const script = `mkdir -p /var/run/wireguard && mount --bind ${directory}/sockets /var/run/wireguard &&
exec -a ${directory}/${name} /usr/bin/${name} "$@"`;
    const wrapper = `#!/bin/sh\nexec unshare --mount bash -c '${script}' ${name} "$@"\n`;
    writeFileSync(join(directory, name), wrapper, { mode: 0o755 });
  }
  const inside = [...machine.inside, 'env', `PATH=${directory}:${process.env['PATH']}`];
  const create = `ip link add skein-wire type wireguard 2>/dev/null || {
    wireguard-go --foreground skein-wire >/dev/null 2>&1 &
    until wg show skein-wire >/dev/null 2>&1; do kill -0 $! || exit; sleep 0.05; done
  }`;
  await promisify(execFile)(inside[0]!, [...inside.slice(1), 'sh', '-c', create]);
  return { ...machine, inside };
}

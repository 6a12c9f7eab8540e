// A sandbox of network, mount and PID namespaces for one run. Whatever happens, the kernel cleans up everything in
// them.

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { HANG_MS } from '../timeouts.ts';

const unshare = 'unshare';
const insideVariable = 'SKEIN_TORTURE_INSIDE';

/** With root's rights as they are; else as root of a user namespace, where the machine allows that. */
const flags = (): readonly string[] => [
  ...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']),
  '--net',
  '--mount',
  '--pid',
  '--fork',
  '--mount-proc',
  '--kill-child',
];

/** Probes for everything that the sandbox needs. The probe is invisible outside and leaves nothing behind. */
const probe = [
  'mkdir -p /run/netns',
  'mount -t tmpfs none /run/netns',
  'ip netns add probe',
  'ip link add one type veth peer name two netns probe',
  'tc -n probe qdisc add dev two root blackhole',
  'nsenter --net=/run/netns/probe true',
].join(' && ');

/** Why no sandbox can be created here, as a sentence; undefined if one can. */
export function sandboxTrouble(): string | undefined {
  const tried = spawnSync(unshare, [...flags(), 'sh', '-c', probe], {
    timeout: HANG_MS,
    encoding: 'utf8',
  });
  if (tried.error !== undefined) return `${unshare} cannot be run: ${tried.error.message}`;
  if (tried.status === 0) return undefined;
  const words = tried.stderr.trim().split('\n')[0] ?? '';
  return `no namespaces for network and mounts here: ${words} (it takes Linux, iproute2, and root or user namespaces)`;
}

/** Whether this shell command succeeds as root in a sandbox. Leaves nothing behind. */
export const tryInside = (line: string): boolean =>
  spawnSync(unshare, [...flags(), 'sh', '-c', line], { timeout: HANG_MS }).status === 0;

export const isInside = (): boolean => process.env[insideVariable] === '1';

/**
 * Runs this program again inside the sandbox. The child learns of the parent's exit through its IPC channel. It is the
 * first process of its PID namespace, so killing it kills everything that it started.
 */
export function runInside(file: string, words: readonly string[]): ChildProcess {
  return spawn(unshare, [...flags(), process.execPath, file, ...words], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    env: { ...process.env, [insideVariable]: '1' },
  });
}

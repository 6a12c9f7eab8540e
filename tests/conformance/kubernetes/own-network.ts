// A network namespace with only loopback, for programs that dial made-up addresses.

import { spawnSync } from 'node:child_process';

/** Says to the program that it is inside. */
const mark = 'SKEIN_OWN_NETWORK';

/**
 * True if this program already runs in such a namespace. Otherwise reruns the program there, waits for it, and returns
 * false: the caller has nothing left to do. Needs root or user namespaces.
 */
export function isInOwnNetwork(): boolean {
  if (process.env[mark] === '1') return true;
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const within = ['sh', '-c', 'ip link set lo up && exec "$0" "$@"', ...command];
  const { status, error } = spawnSync('unshare', ['--net', '--map-root-user', ...within], {
    stdio: 'inherit',
    env: { ...process.env, [mark]: '1' },
  });
  if (error !== undefined) process.stderr.write(`unshare: ${error.message}\n`);
  process.exitCode = status ?? 1;
  return false;
}

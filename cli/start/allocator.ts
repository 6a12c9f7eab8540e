// Adapter: gives a peer settings of glibc's malloc, which can only be made in the environment of a new process.
//
// By default, malloc raises its threshold for mmap to the largest block that was freed, and then keeps tens of
// megabytes that a start has used. examples/skein.service has the same settings, so a service need not start twice.

import { isSea } from 'node:sea';

export const MALLOC_SETTINGS = { MALLOC_MMAP_THRESHOLD_: '131072', MALLOC_ARENA_MAX: '2' } as const;

/** File descriptors other than the standard ones do not survive `execve`. */
const usesDescriptors = (): boolean =>
  process.connected || process.argv.some((word) => /\/(dev|proc\/\w+)\/fd\//.test(word));

/** Replaces this process with one that has the settings, if it lacks them. The programs that it starts get none. */
export function tuneAllocator(): void {
  const { env, execPath, argv0, execArgv, argv } = process;
  const settings = Object.entries(MALLOC_SETTINGS);
  const isMissing = settings.some(([name]) => env[name] === undefined);
  if (isMissing && process.platform === 'linux' && !usesDescriptors()) {
    const words = isSea() ? argv.slice(2) : [...execArgv, ...argv.slice(1)];
    process.execve?.(execPath, [argv0, ...words], { ...MALLOC_SETTINGS, ...env });
  }
  for (const [name, value] of settings) if (env[name] === value) Reflect.deleteProperty(env, name);
}

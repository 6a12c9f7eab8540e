// For tests that run programs in a separate network namespace, so that this machine's network is not changed.

import type { Context } from 'mocha';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { missingPackages, type DebianPackage } from './debian-packages.ts';
import { skipBecause } from './skip-because.ts';

const run = promisify(execFile);

/** Skips the calling test, with the reason, if no network namespace can be created or a package is missing. */
export async function ownNetworkOrSkip(
  context: Context,
  packages: readonly DebianPackage[],
): Promise<void> {
  skipBecause(context, 'network of its own', await findTrouble(packages));
}

async function findTrouble(packages: readonly DebianPackage[]): Promise<string | undefined> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'it needs Linux and root';
  const missing = missingPackages(packages);
  return missing ?? (await run('unshare', ['-n', 'true']).then(() => undefined, String));
}

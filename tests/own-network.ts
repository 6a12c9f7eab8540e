// For tests that run programs in a network of their own, so that nothing of this machine's changes.

import type { Context } from 'mocha';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { missingPackages } from './debian-packages.ts';
import type { DebianPackage } from './debian-packages.ts';
import { skipBecause } from './skip-because.ts';

const run = promisify(execFile);

/** Where there can be no such network, or a package is missing, says why and skips what asks. */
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

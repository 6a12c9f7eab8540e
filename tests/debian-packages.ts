// Checks for the Debian packages that a test needs. Tests never install them: scripts/install-test-packages.sh does.

import { existsSync } from 'node:fs';

/** A Debian package, and a file whose presence shows that it is installed. */
export interface DebianPackage {
  readonly name: string;
  readonly holds: string;
}

/** A reason for `skipBecause` that names the missing packages; undefined when all are installed. */
export function missingPackages(packages: readonly DebianPackage[]): string | undefined {
  const names = packages.filter(({ holds }) => !existsSync(holds)).map(({ name }) => name);
  if (names.length === 0) return undefined;
  return `Debian packages are missing: ${names.join(' ')} (see scripts/install-test-packages.sh)`;
}

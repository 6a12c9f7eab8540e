// Installs the missing packages of a node, and reports those that stay missing or are too old.

import type { Terminal } from '../shell/terminal.ts';
import { findProgram, versionOf } from './machine-programs.ts';
import { nameFor, packageProblem } from './needed-packages.ts';
import type { FoundPackage, NeededPackage } from './needed-packages.ts';
import { findPackageManager, installPackages } from './package-installer.ts';

const pathOf = ({ provides }: NeededPackage): string | undefined =>
  provides.map(findProgram).find((path) => path !== undefined);

async function find(needed: NeededPackage): Promise<FoundPackage> {
  const path = pathOf(needed);
  if (path === undefined) return undefined;
  return { version: needed.minimum && (await versionOf(path, needed.minimum.flag)) };
}

/** Resolves with the names of the newly installed packages. */
export async function providePackages(
  needed: readonly NeededPackage[],
  terminal: Terminal,
): Promise<readonly string[]> {
  const manager = findPackageManager();
  const missing = needed.filter((one) => pathOf(one) === undefined);
  if (manager !== undefined && missing.length > 0) {
    const names = missing.map((one) => nameFor(manager, one));
    terminal.out(`Installing ${names.join(', ')}\n`);
    const errors = await installPackages(manager, names, terminal);
    if (errors !== undefined) terminal.out(`${manager} failed:\n${errors.replace(/^/gm, '  ')}\n`);
  }
  for (const one of needed) {
    const problem = packageProblem(nameFor(manager, one), one, await find(one));
    if (problem !== undefined) terminal.out(`${problem}\n`);
  }
  return missing.filter((one) => pathOf(one) !== undefined).map((one) => nameFor(manager, one));
}

// Prepares a machine for pods: installs the packages, and sets up a working container engine.

import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { findEngine, moduleRemedyHere, PRIVATE_ENGINE_SOCKET } from '../../../actors/index.ts';
import type { HostOptions, StoredPeer } from '../../../actors/index.ts';
import { asFailure } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { raiseOpenFilesLimit } from './engine-limits.ts';
import { readRecord, updateRecord } from './installation-record.ts';
import { findProgram, versionOf } from './machine-programs.ts';
import {
  CONTAINER_PACKAGES,
  ENGINE_PACKAGE,
  PROXY_PACKAGE,
  VOLUME_PACKAGES,
  imagesProblem,
  nameFor,
  packageProblem,
  type FoundPackage,
  type NeededPackage,
} from './needed-packages.ts';
import { findPackageManager, installPackages } from './package-installer.ts';
import { PRIVATE_ENGINE_UNIT, startPrivateEngine } from './private-engine.ts';
import { systemctl } from './systemd.ts';
import { runProgram } from '../../../runtime/index.ts';

/** containerd tells systemd that it is ready shortly before its CRI plugin is. */
const ENGINE_START_TIMEOUT_MS = 10_000;
/** How long an engine that accepts connections may take to answer, as on a busy machine. */
const SLOW_ENGINE_TIMEOUT_MS = 60_000;
const ENGINE_RETRY_MS = 250;

type EngineSearch = ReturnType<typeof findEngine>;

/** An existing peer keeps its container driver unless a flag names another driver. */
function needsEngine({ drivers, criSocket }: HostOptions, { choice }: StoredPeer): boolean {
  if (drivers !== undefined) return drivers.includes('cri');
  if (criSocket !== undefined || choice === undefined) return true;
  return choice.drivers.includes('cri') || choice.awaitsEngine === true;
}

const pathOf = ({ provides }: NeededPackage): string | undefined =>
  provides.map(findProgram).find((path) => path !== undefined);

async function find(needed: NeededPackage): Promise<FoundPackage> {
  const path = pathOf(needed);
  if (path === undefined) return undefined;
  return { version: needed.minimum && (await versionOf(path, needed.minimum.flag)) };
}

const hasModule = async (name: string): Promise<boolean> =>
  existsSync(`/sys/module/${name}`) ||
  existsSync(`/sys/fs/${name}`) ||
  (await runProgram(findProgram('modprobe') ?? 'modprobe', ['--dry-run', name])).ok;

/** Resolves with the names of the newly installed packages. */
async function providePackages(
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
    const problem = packageProblem(manager, one, await find(one));
    const { module, consequence } = one;
    if (problem !== undefined) terminal.out(`${problem}\n`);
    else if (module !== undefined && !(await hasModule(module)))
      terminal.out(
        `The kernel lacks the module ${module}, so ${consequence}: ${moduleRemedyHere(module)}.\n`,
      );
  }
  return missing.filter((one) => pathOf(one) !== undefined).map((one) => nameFor(manager, one));
}

/** Reports failed steps and continues: a peer without a container engine still votes and serves the API. */
export async function setUpNode(
  options: HostOptions,
  stored: StoredPeer,
  terminal: Terminal,
): Promise<void> {
  const socket = options.criSocket ?? stored.choice?.socket;
  const wantsEngine = needsEngine(options, stored);
  const mayStartEngine = socket === undefined || socket === PRIVATE_ENGINE_SOCKET;
  const needsContainerd =
    mayStartEngine && findProgram('crio') === undefined && !(await findEngine()).ok;
  const installed = await providePackages(
    [
      ...(wantsEngine && needsContainerd ? [ENGINE_PACKAGE] : []),
      ...(wantsEngine ? CONTAINER_PACKAGES : []),
      PROXY_PACKAGE,
      ...VOLUME_PACKAGES,
    ],
    terminal,
  );
  updateRecord({ packages: [...new Set([...readRecord().packages, ...installed])] });
  // Debian starts the package's own service, which Skein does not use.
  if (installed.includes(PROXY_PACKAGE.name)) await trySystemctl('disable', '--now', 'haproxy');
  if (!wantsEngine) return;
  if (installed.includes(ENGINE_PACKAGE.name)) {
    await raiseOpenFilesLimit().catch((error: unknown) =>
      terminal.out(`${asFailure(error).message}\n`),
    );
  }

  const sockets = socket === undefined ? undefined : [socket];
  // dnf starts no services.
  const unit = installed.includes(ENGINE_PACKAGE.name)
    ? 'containerd'
    : findProgram('crio') && 'crio';
  let found = await untilEngineAnswers(sockets, 0);
  if (!found.ok && mayStartEngine && unit && (await trySystemctl('enable', '--now', unit))) {
    found = await untilEngineAnswers(sockets);
  }
  const containerd = findProgram('containerd');
  if (!found.ok && !isSlow(found) && mayStartEngine && containerd !== undefined) {
    terminal.out(
      `Starting ${PRIVATE_ENGINE_UNIT}, because the machine's own containerd does not run pods\n`,
    );
    await startPrivateEngine(containerd).catch((error: unknown) =>
      terminal.out(`${asFailure(error).message}\n`),
    );
    found = await untilEngineAnswers([PRIVATE_ENGINE_SOCKET]);
  }
  terminal.out(
    found.ok
      ? `Container engine: ${found.value.name} at ${found.value.socket}\n`
      : `No container engine works here, so this node cannot run images: ${found.error.message}. ` +
          'Fix that, then run `skein install` again.\n',
  );
  const missing = CONTAINER_PACKAGES.filter((one) => pathOf(one) === undefined);
  const problem = found.ok ? imagesProblem(findPackageManager(), missing) : undefined;
  if (problem !== undefined) terminal.out(`${problem}\n`);
}

const trySystemctl = (...args: readonly string[]): Promise<boolean> =>
  systemctl(...args).then(
    () => true,
    () => false,
  );

const isSlow = (found: Awaited<EngineSearch>): boolean =>
  !found.ok && found.error.details['isSlow'] === true;

async function untilEngineAnswers(
  sockets: readonly string[] | undefined,
  startTimeoutMs = ENGINE_START_TIMEOUT_MS,
): EngineSearch {
  const startMs = performance.now();
  for (;;) {
    const found = await findEngine(sockets);
    const timeoutMs = isSlow(found) ? SLOW_ENGINE_TIMEOUT_MS : startTimeoutMs;
    if (found.ok || performance.now() - startMs >= timeoutMs) return found;
    await delay(ENGINE_RETRY_MS);
  }
}

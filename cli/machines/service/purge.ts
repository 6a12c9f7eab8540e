// `skein uninstall --purge`: removes all that Skein has put on this machine, except the distribution's packages.

import { existsSync, lstatSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  peersOnMachine,
  readStoredPeer,
  removeDirectory,
  removeEngineImages,
  removePeerWork,
  removeVolumes,
} from '../../../actors/index.ts';
import { createStreamLogger, createSystemClock } from '../../../runtime/index.ts';
import { confirm } from '../../shell/confirmation.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { defaultDataDirectory } from '../../client/kubeconfig/kubeconfig.ts';
import { ownPaths } from './data-directory.ts';
import { removeOpenFilesLimit } from './engine-limits.ts';
import { closeOpenedPorts } from './firewall-ports.ts';
import { CONFIGURATION_DIRECTORY, readRecord } from './installation-record.ts';
import { handOverOwnImages } from './own-images.ts';
import { ENGINE_PACKAGE } from './needed-packages.ts';
import { hasPrivateEngine, PRIVATE_ENGINE_UNIT, removePrivateEngine } from './private-engine.ts';
import { DEVICE_DRIVERS } from './service-flags.ts';
import { FOUNDER_MARK, PROGRAM } from './service-program.ts';
import { removeUpgrade } from './supervised-upgrade.ts';
import { removeSystemFiles } from './system-files.ts';
import { readUnit, removeUnit, systemctl, UNIT } from './systemd.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { SYSTEM_CACHE } from '../../start/machine-caches.ts';

/** Directories that hold only the runtime files of running peers and their pods. */
const RUNTIME_DIRECTORIES = ['/run/skein', '/dev/shm/skein', '/var/tmp/skein'];
/** Directories in which other peers, a kubelet and other users of CNI may have files. */
const SHARED_DIRECTORIES = [
  '/var/lib/skein-volumes',
  '/var/lib/cni/results',
  '/var/lib/cni',
  '/var/log/pods',
  '/var/log/containers',
];
/** The arguments of a peer, as /proc has them. */
const PEER_COMMAND = /(^|\/)skein(\.js|-linux-\w+)?\0(up|join)\0/;

/**
 * Finds a peer that runs outside the service, such as in a terminal or by `npm start`. After a purge it would lose its
 * pods and recreate its network.
 */
function otherPeerPid(servicePid: string): string | undefined {
  const isPeer = (pid: string): boolean => {
    try {
      return (
        PEER_COMMAND.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8')) &&
        lstatSync(`/proc/${pid}`).uid === 0
      );
    } catch {
      // The process has exited, or the /proc entry is not a process.
      return false;
    }
  };
  return readdirSync('/proc').find((pid) => pid !== servicePid && isPeer(pid));
}

/** Removes a directory that holds only directories and sockets, which device drivers leave behind. */
function removeIfUnused(directory: string): void {
  if (!existsSync(directory)) return;
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  const isUnused = entries.every(
    (entry) => entry.isDirectory() || entry.isSocket() || entry.name === 'kubelet.sock',
  );
  if (isUnused) rmSync(directory, { recursive: true });
}

function removeIfEmpty(directory: string): void {
  try {
    rmdirSync(directory);
  } catch {
    // The directory is missing, is a mount point, or holds files of other programs.
  }
}

export interface PurgeOptions {
  /** The data directory in the systemd unit, if a unit exists. */
  readonly unitDirectory: string | undefined;
  readonly isConfirmed: boolean;
}

export async function purge(
  terminal: Terminal,
  { unitDirectory, isConfirmed }: PurgeOptions,
): Promise<void> {
  const record = readRecord();
  const dataDirectory =
    unitDirectory ?? record.peer?.dataDirectory ?? defaultDataDirectory(terminal);
  // Damaged data is a common reason to start over.
  const stored = await readStoredPeer(dataDirectory).catch(() => undefined);
  const other = otherPeerPid(
    (await systemctl('show', '--property=MainPID', '--value', UNIT)).trim(),
  );
  if (other !== undefined) {
    throw refused(`A peer that is not the service runs here as process ${other}: stop it first.`);
  }
  const member = stored?.state === 'member' ? stored.membership : undefined;
  if (!isConfirmed) {
    if (!terminal.isInteractive) {
      throw wrongUsage(
        'Cannot ask for confirmation without a terminal: add --yes to delete all pods and data.',
      );
    }
    const leave =
      member && `If its cluster keeps running, run \`skein leave --peer ${member.name}\` first.\n`;
    await confirm(
      terminal,
      `This deletes all pods of Skein on this machine, the data of their volumes, ${dataDirectory} and ${CONFIGURATION_DIRECTORY}.\n` +
        `${leave ?? ''}Type yes to continue: `,
    );
  }

  await handOverOwnImages(dataDirectory, terminal);

  const log = createStreamLogger({
    stream: terminal.errStream,
    clock: createSystemClock(),
    level: 'warn',
  });
  const scope = { dataDirectory, socket: stored?.choice?.socket, log };
  if (hasPrivateEngine()) await systemctl('start', PRIVATE_ENGINE_UNIT).catch(() => undefined);
  const own = [...new Set([stored?.id, record.peer?.id])].filter((id) => id !== undefined);
  const peers = [...new Set([...own, ...(await peersOnMachine(scope))])];
  await removeUpgrade();
  if (readUnit() !== undefined) await systemctl('disable', '--now', UNIT);
  await removePeerWork(peers, scope);
  // Earlier releases left their proxies in the service's cgroup.
  await systemctl('kill', '--signal=KILL', UNIT).catch(() => undefined);
  await removeVolumes(own, scope);
  await removeEngineImages(scope, record.packages.includes(ENGINE_PACKAGE.name));
  await removePrivateEngine();
  await removeOpenFilesLimit();
  await removeSystemFiles();
  for (const path of [...ownPaths(dataDirectory), ...RUNTIME_DIRECTORIES])
    await removeDirectory(path);
  for (const directory of [dataDirectory, ...SHARED_DIRECTORIES]) removeIfEmpty(directory);
  removeIfUnused(dirname(DEVICE_DRIVERS));
  for (const command of await closeOpenedPorts()) {
    terminal.out(`Ports of Skein stay open in the firewall, because this failed: ${command}\n`);
  }
  // The unit and the configuration are removed last, so that the command can be repeated after a failure.
  await removeUnit(UNIT);
  await removeDirectory(CONFIGURATION_DIRECTORY);
  rmSync(FOUNDER_MARK, { force: true });
  rmSync(SYSTEM_CACHE, { recursive: true, force: true });
  // A symbolic link at this path belongs to npm, and stays.
  if (lstatSync(PROGRAM, { throwIfNoEntry: false })?.isFile() === true) rmSync(PROGRAM);

  terminal.out('Skein is removed from this machine.\n');
  if (existsSync(dataDirectory)) {
    terminal.out(`${dataDirectory} stays, because it is a mount point or holds other files.\n`);
  }
  if (record.packages.length > 0) {
    terminal.out(
      `The packages that it installed stay, because other programs may use them by now: ${record.packages.join(' ')}\n`,
    );
  }
  if (member !== undefined) {
    terminal.out(
      `If its cluster keeps running, run \`skein peers remove ${member.name}\` on another machine.\n`,
    );
  }
}

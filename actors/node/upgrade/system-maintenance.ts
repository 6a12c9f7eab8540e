// Adapter: maintenance of a machine on which the peer is a systemd service. cli/machines/service/supervised-upgrade.ts does the rest.

import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, readFileSync } from 'node:fs';
import { readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isSea } from 'node:sea';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { asSkeinError, failed, runProgram, SkeinError, unwrap } from '../../../runtime/index.ts';
import { createDiskLoadedBlobs } from '../images/disk-loaded-blobs.ts';
import type { LocalUpgrade, MachineMaintenance } from './machine-maintenance.ts';

/** In the data directory. */
export const UPGRADE_FILE = 'upgrade.json';
const PROGRAM_TIMEOUT_MS = 60_000;

export async function fileDigest(path: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  return `sha256:${hash.digest('hex')}`;
}

/** A machine that is a container shares the kernel's boot id, so the start time of its first process counts too. */
function readBoot(): string {
  const first = readFileSync('/proc/1/stat', 'utf8').split(') ').at(-1)!.split(' ')[19];
  return `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').slice(0, 8)}-${first}`;
}

export interface SystemMaintenanceOptions extends Pick<MachineMaintenance, 'lostModules'> {
  readonly dataDirectory: string;
  readonly isService: boolean;
  readonly isForbidden: boolean;
}

const LIST_INHIBITORS = [
  '--json=short',
  'call',
  'org.freedesktop.login1',
  '/org/freedesktop/login1',
  'org.freedesktop.login1.Manager',
  'ListInhibitors',
];
const INHIBITOR_TEXT_LIMIT = 200;
type Inhibitor = readonly [what: string, who: string, why: string, mode: string];

/** Before version 257, systemd would let root reboot in the middle of a package installation. */
async function shutdownInhibitor(): Promise<string | undefined> {
  const listed = await runProgram('busctl', LIST_INHIBITORS, { timeoutMs: PROGRAM_TIMEOUT_MS });
  // Without logind there are no inhibitors.
  if (!listed.ok) return undefined;
  const { data } = JSON.parse(listed.value) as { readonly data: readonly [readonly Inhibitor[]] };
  const found = data[0].find(([what, , , mode]) => mode === 'block' && what.includes('shutdown'));
  return found && `${found[1]} (${found[2]})`.slice(0, INHIBITOR_TEXT_LIMIT);
}

export function createSystemMaintenance({
  dataDirectory,
  isService,
  isForbidden,
  lostModules,
}: SystemMaintenanceOptions): MachineMaintenance {
  const blobs = createDiskLoadedBlobs(join(dataDirectory, 'releases'));
  const rebootRefusal = isForbidden
    ? 'it has the flag --no-remote-maintenance'
    : isService
      ? undefined
      : 'its peer is not a service of `skein install`';
  let digest: Promise<string> | undefined;
  return {
    rebootRefusal,
    lostModules,
    upgradeRefusal:
      rebootRefusal ?? (isSea() ? undefined : 'it runs the npm package, not the single executable'),
    architecture: process.arch,
    boot: isService ? readBoot() : '',
    blobs,
    // The path may lead to a newer file by now.
    executable: async () => ({
      digest: await (digest ??= fileDigest('/proc/self/exe')),
      installedAtMs: (await stat('/proc/self/exe')).mtimeMs,
    }),
    readExecutable: () => (isSea() ? createReadStream('/proc/self/exe') : undefined),
    lastUpgrade: () =>
      readFile(join(dataDirectory, UPGRADE_FILE), 'utf8')
        .then((text) => JSON.parse(text) as LocalUpgrade)
        .catch(() => undefined),
    install: async (id, release) => {
      const file = join(dataDirectory, 'releases', 'executable');
      try {
        const { bytes } = unwrap(await blobs.open(release.blob, 0));
        await pipeline(bytes, createGunzip(), createWriteStream(file, { mode: 0o600 }));
        if ((await fileDigest(file)) !== release.digest)
          return failed(
            new SkeinError('corrupt', `the executable does not have the hash ${release.digest}`),
          );
        return await runProgram(
          process.execPath,
          ['upgrade', 'local', file, `--id=${id}`, '--detach'],
          { timeoutMs: PROGRAM_TIMEOUT_MS },
        );
      } catch (error) {
        return failed(asSkeinError(error));
      } finally {
        await rm(file, { force: true });
      }
    },
    shutdownInhibitor,
    reboot: () =>
      runProgram('systemctl', ['reboot', '--no-block'], { timeoutMs: PROGRAM_TIMEOUT_MS }),
  };
}

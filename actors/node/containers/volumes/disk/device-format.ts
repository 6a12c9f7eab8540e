// Detects the file system of a device, and formats the device only if it is certainly empty.

import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { asSkeinError, failed, failedWith, ok, type Result } from '../../../../../runtime/index.ts';
import type { BlockDevices } from '../block-devices.ts';
import { runSystemTool } from './system-tool.ts';

const PROBE_TIMEOUT_MS = 10_000;
const FORMAT_TIMEOUT_MS = 45_000;
/** The exit code of blkid if it finds nothing, but also if it cannot read the device. */
const NOTHING_FOUND = 2;

/** Without discarding all blocks first, which takes minutes on large network disks. */
const EXT = ['-F', '-m', '0', '-E', 'nodiscard'];
const FORMAT_ARGUMENTS = new Map([
  ['ext2', EXT],
  ['ext3', EXT],
  ['ext4', EXT],
  ['xfs', ['-K']],
  ['btrfs', ['-K']],
]);

const refuse = (message: string): Result<never> => failedWith('invalid', message);

export const nodeBlockDevices: BlockDevices = {
  fileSystem: (...args) =>
    fileSystemOn(...args).catch((error: unknown) => failed(asSkeinError(error))),
  isDirectory: (path) =>
    stat(path).then(
      (found) => found.isDirectory(),
      () => false,
    ),
};

/** Returns the file system type, by the name that mount(8) uses. */
export async function fileSystemOn(
  device: string,
  forEmpty: string | undefined,
  mustBeZeroed = false,
): Promise<Result<string>> {
  for (const probe of [signatureOf, signatureAtStart]) {
    const found = await probe(device, mustBeZeroed);
    if (!found.ok) return found;
    if (found.value !== undefined) return ok(found.value);
  }
  if (forEmpty === undefined)
    return refuse('the disk is empty and read-only, so it has no file system to mount');
  const args = FORMAT_ARGUMENTS.get(forEmpty);
  if (args === undefined) {
    const known = [...FORMAT_ARGUMENTS.keys()].join(', ');
    return refuse(
      `the disk is empty and cannot be formatted as fsType ${forEmpty}: use one of ${known}`,
    );
  }
  const made = await runSystemTool(FORMAT_TIMEOUT_MS, `mkfs.${forEmpty}`, [...args, device]);
  return made.ok ? ok(forEmpty) : made;
}

/** Undefined if blkid finds nothing. Any other signature than a file system, such as a partition table, is an error. */
async function signatureOf(path: string): Promise<Result<string | undefined>> {
  const output = await runSystemTool(PROBE_TIMEOUT_MS, 'blkid', [
    '--probe',
    '--output',
    'export',
    path,
  ]);
  if (!output.ok)
    return output.error.details['exitCode'] === NOTHING_FOUND ? ok(undefined) : output;
  const field = (name: string): string | undefined =>
    new RegExp(`^${name}=(.*)$`, 'm').exec(output.value)?.[1];
  if (field('USAGE') === 'filesystem') return ok(field('TYPE'));
  const what = field('TYPE') ?? 'partitions';
  return refuse(`the disk holds ${what} and no file system: empty it, or use volumeMode Block`);
}

/**
 * Probes a copy of the device's first bytes, which were certainly read. Otherwise a brief failure of the storage server
 * could make a disk with data look empty and get it formatted.
 */
async function signatureAtStart(
  device: string,
  mustBeZeroed: boolean,
): Promise<Result<string | undefined>> {
  const directory = await mkdtemp(join(tmpdir(), 'skein-disk-'));
  try {
    const start = join(directory, 'start');
    const args = [`if=${device}`, `of=${start}`, 'bs=1M', 'count=4', 'status=none'];
    const read = await runSystemTool(PROBE_TIMEOUT_MS, 'dd', args);
    const found = read.ok ? await signatureOf(start) : read;
    if (!found.ok || found.value !== undefined || !mustBeZeroed) return found;
    const bytes = await readFile(start);
    if (bytes.equals(Buffer.alloc(bytes.length))) return found;
    return refuse(
      `the disk holds data of an unknown kind: if that may be erased, run \`mkfs.ext4 ${device}\` on its machine; otherwise use volumeMode Block`,
    );
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

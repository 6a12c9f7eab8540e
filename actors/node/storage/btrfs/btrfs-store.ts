// Adapter: the snapshot store on Btrfs, with one preallocated file for each volume.
//
//   FILES/ID.btrfs          the file system, mounted at MOUNTS/ID
//     live-TERM             writable subvolumes
//     snapshots/NAME        read-only subvolumes
//     staging/N/            subvolumes that are not complete yet; emptied at the first use after a start of the peer
//   FILES/.trash            the files of removed volumes

import { existsSync } from 'node:fs';
import { chmod, mkdir, readdir, rename, rmdir, stat, statfs } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { createTurns, failed, ok, SkeinError, unwrap } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { contentOf, leadingSnapshot, termOf } from '../../../objects/storage/geo-protocol.ts';
import { GEO_PROVISIONER, reservedBytes } from '../../../objects/storage/geo-volumes.ts';
import type { SnapshotStore, StoredVolume } from '../../../objects/storage/snapshot-store.ts';
import {
  makeTraversableDirectory,
  TRAVERSE_MODE,
} from '../../containers/volumes/disk/pod-directories.ts';
import { runSystemTool } from '../../containers/volumes/disk/system-tool.ts';
import { createTrashDirectory } from '../../containers/volumes/disk/trash-directory.ts';
import type { TrashDirectory } from '../../containers/volumes/disk/trash-directory.ts';
import { run, showSubvolume, startTransfer, whyNoBtrfs, type Transfer } from './btrfs-program.ts';
import {
  createLoopFile,
  growLoopFile,
  isMounted,
  missingBytes,
  mountLoopFile,
  removeLoopFile,
  unmountLoopFile,
} from './loop-file.ts';
import { readSendStream, writeSendStream } from './send-stream.ts';

export interface BtrfsStoreOptions {
  /** The directory with the volumes' files. */
  readonly files: string;
  /** The directory with their mount points, which the users of pods must be able to traverse. */
  readonly mounts: string;
}

const SUFFIX = '.btrfs';
const COPY_TIMEOUT_MS = 24 * 3_600_000;

/** Names may come from other zones, and become parts of paths. */
function checked(name: string): string {
  if (/^[a-z0-9][a-z0-9.-]*$/.test(name)) return name;
  throw new SkeinError('invalid', `"${name}" is not a valid name for a volume or a snapshot`);
}

const liveIn = (mount: string, term: number): string => join(mount, checked(`live-${term}`));
const snapshotIn = (mount: string, name: string): string => join(mount, 'snapshots', checked(name));

function existing(path: string): string {
  if (existsSync(path)) return path;
  const isSnapshot = basename(dirname(path)) === 'snapshots';
  const volume = basename(isSnapshot ? dirname(dirname(path)) : dirname(path));
  const what = `${isSnapshot ? 'snapshot' : 'tree'} ${basename(path)}`;
  throw new SkeinError('not-found', `volume ${volume} has no ${what}`);
}

async function attempt<T>(act: () => Promise<T>): Promise<Result<T>> {
  try {
    return ok(await act());
  } catch (error) {
    const isKnown = error instanceof SkeinError;
    return failed(isKnown ? error : new SkeinError('unavailable', (error as Error).message));
  }
}

/** Commits the current transaction, and wakes the kernel thread that frees the space of deleted subvolumes. */
const commit = (mount: string): Promise<unknown> => run('btrfs', 'filesystem', 'sync', mount);

/** Flushes the source's dirty pages and commits a transaction, so the snapshot is complete and on disk. */
async function snapshot(source: string, target: string, ...flags: string[]): Promise<void> {
  if (existsSync(target)) return;
  await run('btrfs', 'subvolume', 'snapshot', ...flags, existing(source), target);
}

async function removeSubvolume(mount: string, path: string): Promise<void> {
  if (!existsSync(path)) return;
  await run('btrfs', 'subvolume', 'delete', path);
  await commit(mount);
}

async function removeStaging(mount: string, directory: string): Promise<void> {
  for (const name of await readdir(directory)) await removeSubvolume(mount, join(directory, name));
  await rmdir(directory);
}

/** Within one file system the copies share their extents. A link in the target is replaced, and never followed. */
async function copyFiles(source: string, target: string): Promise<void> {
  const flags = ['--archive', '--reflink=auto', '--remove-destination', '--no-target-directory'];
  unwrap(await runSystemTool(COPY_TIMEOUT_MS, 'cp', [...flags, '--', source, target]));
  unwrap(await runSystemTool(COPY_TIMEOUT_MS, 'sync', ['--file-system', '--', target]));
}

async function prepareLayout(mount: string): Promise<void> {
  const staging = join(mount, 'staging');
  if (!existsSync(staging)) {
    await chmod(mount, TRAVERSE_MODE);
    await mkdir(join(mount, 'snapshots'), { recursive: true, mode: 0o700 });
    await mkdir(staging, { mode: 0o700 });
  }
  for (const name of await readdir(staging)) {
    // Leftovers only take space, so they must not keep the volume from its pods.
    await removeStaging(mount, join(staging, name)).catch(() => undefined);
  }
}

async function inspect(file: string, mount: string): Promise<StoredVolume> {
  const { bavail, bsize } = await statfs(mount);
  const trees = (await readdir(mount)).filter((name) => /^live-\d+$/.test(name));
  return {
    terms: trees.map((name) => Number(name.slice('live-'.length))).sort((a, b) => a - b),
    snapshots: (await readdir(join(mount, 'snapshots'))).sort(),
    sizeBytes: (await stat(file)).size,
    freeBytes: bavail * bsize,
  };
}

async function isEmpty(mount: string): Promise<boolean> {
  for (const name of await readdir(mount)) {
    if ((await readdir(join(mount, name))).length > 0) return false;
  }
  return true;
}

/** Whether no transaction has touched the tree since one of the two subvolumes was created from the other. */
async function isUnchanged(tree: string, snapshotPath: string): Promise<boolean> {
  const live = await showSubvolume(tree);
  const taken = await showSubvolume(snapshotPath);
  if (taken.parentUuid === live.uuid) return live.generation <= taken.created;
  return live.parentUuid === taken.uuid && live.generation <= live.created;
}

/** The volumes' files, their mounts, and the transfers that use them. */
function createVolumeTable({ files, mounts }: BtrfsStoreOptions) {
  const inTurn = createTurns();
  const prepared = new Set<string>();
  /** The paths that each transfer uses. */
  const transfers = new Map<Transfer, readonly string[]>();
  const fileOf = (id: string): string => join(files, checked(id) + SUFFIX);
  const mountOf = (id: string): string => join(mounts, checked(id));
  let lastStaging = 0;
  const open = async (id: string): Promise<string> => {
    const file = fileOf(id);
    const mount = mountOf(id);
    if (!existsSync(file)) throw new SkeinError('not-found', `this machine has no volume ${id}`);
    if (prepared.has(id) && (await isMounted(mount))) return mount;
    await mountLoopFile(file, mount);
    await prepareLayout(mount);
    prepared.add(id);
    return mount;
  };
  return {
    fileOf,
    mountOf,
    open,
    inTurn: <T>(id: string, act: () => Promise<T>) => attempt(() => inTurn(id, act)),
    /** Mounts the volume, and runs `act` while no other call changes it. */
    use: <T>(id: string, act: (mount: string) => Promise<T> | T) =>
      attempt(() => inTurn(id, async () => act(await open(id)))),
    createStaging: async (mount: string): Promise<string> => {
      const directory = join(mount, 'staging', `${process.pid}-${++lastStaging}`);
      await mkdir(directory);
      return directory;
    },
    startTransfer: (args: readonly string[], paths: readonly string[]): Transfer => {
      const transfer = startTransfer(args);
      transfers.set(transfer, paths);
      void transfer.failure.then(() => transfers.delete(transfer));
      return transfer;
    },
    stopTransfers: async (path: string): Promise<void> => {
      for (const [transfer, paths] of transfers) if (paths.includes(path)) await transfer.stop();
    },
  };
}

type VolumeTable = ReturnType<typeof createVolumeTable>;

async function* send(
  table: VolumeTable,
  id: string,
  name: string,
  parent?: string,
): AsyncGenerator<Uint8Array> {
  const sending = await table.use(id, (mount) => {
    const path = existing(snapshotIn(mount, name));
    const base = parent === undefined ? [] : ['-p', existing(snapshotIn(mount, parent))];
    return table.startTransfer(['send', ...base, path], [mount, path, ...base]);
  });
  yield* readSendStream(unwrap(sending));
}

/**
 * A read-only subvolume cannot be moved to another directory, so the staged one is published as a read-only snapshot.
 * That keeps its received UUID, by which streams from any machine name their parent.
 */
async function receive(
  table: VolumeTable,
  id: string,
  name: string,
  stream: AsyncIterable<Uint8Array>,
): Promise<Result<void>> {
  const started = await table.use(id, async (mount) => {
    const target = snapshotIn(mount, name);
    const staging = await table.createStaging(mount);
    const receiving = table.startTransfer(['receive', '--chroot', staging], [mount]);
    return { target, staging, receiving };
  });
  if (!started.ok) return started;
  const { target, staging, receiving } = started.value;
  const written = await attempt(() => writeSendStream(receiving, stream));
  const published = await table.use(id, async (mount) => {
    try {
      if (!written.ok) return;
      const [only, ...others] = await readdir(staging);
      if (only === undefined || others.length > 0) {
        throw new SkeinError('corrupt', `the stream of ${name} does not contain one snapshot`);
      }
      await snapshot(join(staging, only), target, '-r');
    } finally {
      await removeStaging(mount, staging).catch(() => undefined);
    }
  });
  if (!written.ok && written.error.code === 'too-large') {
    // Waits until the space is free, so that the next attempt finds it.
    await attempt(() => run('btrfs', 'subvolume', 'sync', table.mountOf(id)));
    await table.use(id, commit);
  }
  return written.ok ? published : written;
}

/** A volume that cannot be mounted goes into the trash too, since it may still be repaired. */
async function remove(table: VolumeTable, trash: TrashDirectory, id: string): Promise<void> {
  const file = table.fileOf(id);
  const mount = table.mountOf(id);
  await table.stopTransfers(mount);
  const found = await attempt(async () => {
    await table.open(id);
    return (await isEmpty(mount)) ? undefined : contentOf(await inspect(file, mount));
  });
  await unmountLoopFile(mount);
  const content = found.ok ? found.value : {};
  if (content !== undefined) await trash.put(id, file, content);
  await removeLoopFile(file, mount);
  await trash.forget(id);
}

/** Runs while the file is still in the trash, so that the volume appears complete. No standby has its snapshots. */
async function prepareUndeleted(file: string, mount: string): Promise<void> {
  await mountLoopFile(file, mount);
  try {
    const stored = await inspect(file, mount);
    const source = leadingSnapshot(stored);
    if (source !== undefined)
      await snapshot(snapshotIn(mount, source), liveIn(mount, termOf(source)));
    else if (stored.terms.length === 0)
      throw new SkeinError('corrupt', 'the copy has neither files nor a complete snapshot');
    for (const name of stored.snapshots) await removeSubvolume(mount, snapshotIn(mount, name));
  } finally {
    await unmountLoopFile(mount);
  }
}

export function createBtrfsStore(options: BtrfsStoreOptions): SnapshotStore {
  const { files, mounts } = options;
  const table = createVolumeTable(options);
  const { fileOf, mountOf, use } = table;
  const trash = createTrashDirectory(files, GEO_PROVISIONER);
  return {
    whyUnsupported: whyNoBtrfs,
    list: () =>
      attempt(async () =>
        (existsSync(files) ? await readdir(files) : [])
          .flatMap((name) => (name.endsWith(SUFFIX) ? basename(name, SUFFIX) : []))
          .sort(),
      ),
    create: (id, claimBytes) =>
      table.inTurn(id, async () => {
        const file = fileOf(id);
        const bytes = reservedBytes(claimBytes);
        await makeTraversableDirectory(files);
        await trash.makeSpace(await missingBytes(file, bytes));
        if (!existsSync(file)) await createLoopFile(file, bytes);
        await growLoopFile(file, await table.open(id), bytes);
      }),
    inspect: (id) => use(id, (mount) => inspect(fileOf(id), mount)),
    isEmpty: (id) => use(id, isEmpty),
    remove: (id) => table.inTurn(id, () => remove(table, trash, id)),
    undelete: (entry, id) =>
      table.inTurn(id, () =>
        trash.take(entry, id, fileOf(id), (file) => prepareUndeleted(file, mountOf(id))),
      ),
    trash: trash.port,
    unmountAll: () =>
      attempt(async () => {
        for (const id of existsSync(mounts) ? await readdir(mounts) : []) {
          await table.stopTransfers(mountOf(id));
          unwrap(await table.inTurn(id, () => unmountLoopFile(mountOf(id))));
        }
        await rmdir(mounts).catch(() => undefined);
      }),
    createLive: (id, term, from) =>
      use(id, async (mount) => {
        const tree = liveIn(mount, term);
        if (from !== undefined) return snapshot(snapshotIn(mount, from), tree);
        if (existsSync(tree)) return;
        const staged = join(await table.createStaging(mount), 'tree');
        await run('btrfs', 'subvolume', 'create', staged);
        await chmod(staged, 0o777);
        await rename(staged, tree);
        await rmdir(dirname(staged));
        await commit(mount);
      }),
    livePath: (id, term) => liveIn(mountOf(id), term),
    copyLive: (id, term, directory) =>
      attempt(async () => {
        const tree = unwrap(await use(id, (mount) => existing(liveIn(mount, term))));
        await copyFiles(tree, directory);
      }),
    removeLive: (id, term) => use(id, (mount) => removeSubvolume(mount, liveIn(mount, term))),
    takeSnapshot: (id, term, name) =>
      use(id, (mount) => snapshot(liveIn(mount, term), snapshotIn(mount, name), '-r')),
    snapshotPath: (id, name) => snapshotIn(mountOf(id), name),
    copySnapshot: (id, name, term) =>
      use(id, (mount) =>
        copyFiles(existing(snapshotIn(mount, name)), existing(liveIn(mount, term))),
      ),
    hasChanged: (id, term, name) =>
      use(id, async (mount) => {
        const paths = [existing(liveIn(mount, term)), existing(snapshotIn(mount, name))] as const;
        await commit(mount);
        return !(await isUnchanged(...paths));
      }),
    removeSnapshot: (id, name) =>
      use(id, async (mount) => {
        await table.stopTransfers(snapshotIn(mount, name));
        await removeSubvolume(mount, snapshotIn(mount, name));
      }),
    send: (id, name, parent) => send(table, id, name, parent),
    receive: (id, name, stream) => receive(table, id, name, stream),
  };
}

// Adapter: stores volume replicas as files under DRBD 8.4 devices, using Debian's kernel module and drbd-utils.
//
//   file <- loop device <- /dev/drbdN <- ext4 <- pods
//
// All DRBD specifics are in this file, drbd-commands.ts and drbd-connection.ts, because version 9 differs.

import { existsSync, readdirSync, statSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import {
  REPLICATED_PROVISIONER,
  replicatedPath,
} from '../../../objects/storage/replicated-volumes.ts';
import { idOfTrashSource } from '../../../objects/storage/volume-trash.ts';
import { createTrashDirectory } from '../../containers/volumes/disk/trash-directory.ts';
import type {
  ReplicaDevices,
  LocalReplica,
  DeviceStep,
  MachineReplicas,
} from './replica-devices.ts';
import {
  BEGUN,
  claimMachine,
  discardFile,
  listReplicaFiles,
  freeLoops,
  inOrder,
  isMounted,
  loopOf,
  mountedAmong,
  mountOf,
  removeFile,
  resizeFile,
  run,
  preallocate,
  supportsReflinks,
  type ReplicaFile,
} from './replica-files.ts';
import { parseDevices } from './device.ts';
import { DRBDSETUP_PATHS, missingForDrbd, STATE } from './drbd-requirements.ts';
import {
  ALLOWED,
  DISK_OPTIONS,
  endpoint,
  FENCE_PROGRAM,
  fileBytes,
  GROWING,
  minorOf,
  numberOf,
  connectionIn,
  connectionsFrom,
  resourceOf,
  type ConnectionEnds,
} from './drbd-commands.ts';
import { connectMessage, SEND_PROGRAM } from './drbd-connection.ts';
import { runStepCommand } from './step-command.ts';

const HELPER_PARAMETER = '/sys/module/drbd/parameters/usermode_helper';
/** DRBD's error code when there is no resource to take down. */
const UNKNOWN_RESOURCE = '(158)';
/** The timeout to create or grow a file system, or to mount it after a power failure. Large volumes take long. */
const FORMAT_TIMEOUT_MS = 50_000;
const CONNECT_TIMEOUT_MS = 12_000;

const NOTHING: Promise<Result<unknown>> = Promise.resolve(ok(undefined));

export interface DrbdOptions {
  /** The directory for the backing files, on the disk for volumes. */
  readonly directory: string;
  readonly address: () => string;
}

export function createDrbdDevices({ directory, address }: DrbdOptions): ReplicaDevices {
  const helper = join(directory, 'fence-peer');
  /** The connection of each device, as far as this run has read or set it. */
  const connections = new Map<number, ConnectionEnds>();
  const trash = createTrashDirectory(directory, REPLICATED_PROVISIONER);
  let isClaimed = false;

  const setup = (...args: readonly string[]): Promise<Result<string>> =>
    run(DRBDSETUP_PATHS.find(existsSync) ?? DRBDSETUP_PATHS[0]!, ...args);
  const fileOf = ({ number, volume }: LocalReplica, id: string): string =>
    join(directory, `${number}.${id}.${volume}`);
  /** The file that records a replica's size before it began to grow. */
  const growing = (replica: LocalReplica): string =>
    join(directory, `${resourceOf(replica)}${GROWING}`);
  const filesOf = ({ volume }: LocalReplica): readonly ReplicaFile[] =>
    listReplicaFiles(directory).filter((file) => file.volume === volume);

  const down = async (replica: LocalReplica): Promise<Result<unknown>> => {
    connections.delete(replica.number);
    const done = await setup('down', resourceOf(replica));
    const isGone = done.ok || done.error.message.includes(UNKNOWN_RESOURCE);
    return isGone ? ok(undefined) : done;
  };
  const disconnect = async (replica: LocalReplica): Promise<Result<unknown>> => {
    const ends = connections.get(replica.number) ?? (await connectionOf(replica));
    connections.delete(replica.number);
    if (ends === undefined) return ok(undefined);
    // Without `--force`, the remaining replica agrees to become Outdated, and could never take over.
    return setup('disconnect', endpoint(ends.from, replica), endpoint(ends.to, replica), '--force');
  };
  const connectionOf = async ({
    number,
  }: {
    number: number;
  }): Promise<ConnectionEnds | undefined> => {
    const shown = await setup('show', resourceOf({ number }));
    return shown.ok ? connectionIn(shown.value) : undefined;
  };
  /** The kernel asks the fence handler whether this replica may continue alone, which the Raft log has allowed. */
  const aloneAllowed = async (replica: LocalReplica, act: () => Promise<Result<unknown>>) => {
    const allowed = join(directory, `${resourceOf(replica)}${ALLOWED}`);
    await writeFile(allowed, '');
    try {
      return await act();
    } finally {
      await rm(allowed, { force: true });
    }
  };
  /** A killed run may have left permission files that later decisions in the Raft log have overtaken. */
  const forgetAllowed = async (): Promise<void> => {
    const left = readdirSync(directory).filter((name) => name.endsWith(ALLOWED));
    for (const name of left) await rm(join(directory, name), { force: true });
  };
  const unmount = async ({ volume }: LocalReplica): Promise<Result<unknown>> =>
    (await isMounted(volume)) ? run('umount', mountOf(volume)) : ok(undefined);

  /**
   * DRBD stores its metadata at the end of the file, and moves it when the device grows. If the machine lost power just
   * before the move, the metadata is still at the old end.
   */
  const findMetadata = async (replica: LocalReplica, file: string): Promise<Result<unknown>> => {
    const before = growing(replica);
    const loop = await loopOf(file);
    if (!loop.ok) return loop;
    const inspect = () =>
      run('drbdmeta', String(minorOf(replica)), 'v08', loop.value, 'internal', 'apply-al');
    if (!existsSync(before)) return inspect();
    const found = await inOrder(() => resizeFile(file, statSync(file).size), inspect);
    const wasBytes = Number(await readFile(before, 'latin1'));
    const done = found.ok ? found : await inOrder(() => resizeFile(file, wasBytes), inspect);
    if (done.ok) await rm(before);
    return done;
  };

  const attach = async (replica: LocalReplica, id: string): Promise<Result<unknown>> => {
    await writeFile(helper, FENCE_PROGRAM, { mode: 0o755 });
    await writeFile(HELPER_PARAMETER, helper);
    const minor = String(minorOf(replica));
    const resource = resourceOf(replica);
    const loop = await loopOf(fileOf(replica, id));
    if (!loop.ok) return loop;
    const disk = loop.value;
    return inOrder(
      () => down(replica),
      () => findMetadata(replica, fileOf(replica, id)),
      () => setup('new-resource', resource),
      () => setup('new-minor', resource, minor, '0'),
      () => setup('attach', minor, disk, disk, 'internal', ...DISK_OPTIONS),
    );
  };

  const remove = (replica: LocalReplica): Promise<Result<unknown>> => {
    const files = listReplicaFiles(directory).filter(({ number }) => number === replica.number);
    // If this machine was down for long, the device number may now belong to a newer volume.
    const isOurs = files.every(({ volume }) => volume === replica.volume);
    return inOrder(
      () => unmount(replica),
      () => (isOurs ? down(replica) : NOTHING),
      ...filesOf(replica).map((file) => () => discardFile(file, trash)),
      async () => ok(await rm(growing(replica), { force: true })),
    );
  };

  const make = async (replica: LocalReplica, id: string): Promise<Result<unknown>> => {
    // If this step is interrupted, the next reconcile finds the file as an unwanted replica.
    const begun = fileOf(replica, BEGUN);
    const made = await inOrder(
      () => remove(replica),
      async () => ok(await trash.makeSpace(fileBytes(replica.sizeBytes))),
      () => preallocate(begun, fileBytes(replica.sizeBytes)),
      async () => {
        const loop = await loopOf(begun);
        if (!loop.ok) return loop;
        const args = [String(minorOf(replica)), 'v08', loop.value, 'internal', 'create-md'];
        const written = await run('drbdmeta', '--force', ...args);
        const freed = await freeLoops(begun);
        return written.ok ? freed : written;
      },
      () => run('mv', begun, fileOf(replica, id)),
    );
    if (!made.ok) await removeFile(begun);
    return made;
  };

  /** Makes a point-in-time reflink copy of another volume's local file. The two files share unchanged blocks. */
  const clone = async (
    replica: LocalReplica,
    id: string,
    from: string,
  ): Promise<Result<unknown>> => {
    const entry = idOfTrashSource(from);
    if (entry !== undefined)
      return ok(await trash.take(entry, replica.volume, fileOf(replica, id)));
    const [source] = listReplicaFiles(directory).filter(({ volume }) => volume === from);
    if (source === undefined) {
      return failed(new SkeinError('not-found', `this machine has no replica of volume ${from}`));
    }
    const begun = fileOf(replica, BEGUN);
    const done = await inOrder(
      () => remove(replica),
      // The clone must include writes that are still in the page cache.
      async () =>
        (await isMounted(from)) ? run('sync', '-f', mountOf(from)) : run('sync', source.path),
      () => run('cp', '--reflink=always', source.path, begun),
      () => run('mv', begun, fileOf(replica, id)),
    );
    if (!done.ok) await removeFile(begun);
    return done;
  };

  /** Both machines enlarge their replica, and the DRBD device is as large as the smaller replica. */
  const enlarge = async (
    replica: LocalReplica,
    id: string,
    sizeBytes: number,
  ): Promise<Result<unknown>> => {
    const file = fileOf(replica, id);
    await trash.makeSpace(fileBytes(sizeBytes) - statSync(file).size);
    const before = growing(replica);
    // If an earlier attempt recorded a size, keep that one.
    if (!existsSync(before)) await writeFile(before, String(statSync(file).size), { flush: true });
    const done = await inOrder(
      () => resizeFile(file, Math.max(fileBytes(sizeBytes), statSync(file).size)),
      // The new area has not been written yet, so it needs no resync.
      () => setup('resize', String(minorOf(replica)), '--assume-clean'),
    );
    if (done.ok) await rm(before);
    return done;
  };

  const extend = async (device: string, sizeBytes: number): Promise<Result<unknown>> => {
    const size = await run('blockdev', '--getsize64', device);
    if (!size.ok) return size;
    if (Number(size.value) < sizeBytes) {
      return failed(new SkeinError('unavailable', `${device} has not grown yet`));
    }
    return runStepCommand('resize2fs', [device], FORMAT_TIMEOUT_MS);
  };

  const connect = async (
    replica: LocalReplica,
    step: Extract<DeviceStep, { type: 'connect' }>,
  ): Promise<Result<unknown>> => {
    const minor = String(minorOf(replica));
    const device = parseDevices(await readFile(STATE, 'latin1')).get(minorOf(replica));
    const marked = await inOrder(
      () => disconnect(replica),
      // Each promotion without the other replica marks this replica's data as the newer.
      () => (step.isOnly ? aloneAllowed(replica, () => setup('primary', minor)) : NOTHING),
      () => (step.isOnly && device?.role !== 'Primary' ? setup('secondary', minor) : NOTHING),
    );
    if (!marked.ok) return marked;
    const from = address();
    const message = connectMessage(replica, from, step);
    const connected = await runStepCommand(
      'perl',
      ['-e', SEND_PROGRAM],
      CONNECT_TIMEOUT_MS,
      message,
    );
    if (connected.ok) connections.set(replica.number, { from, to: step.to });
    return connected;
  };

  const act = async (replica: LocalReplica, step: DeviceStep): Promise<Result<unknown>> => {
    const minor = String(minorOf(replica));
    const device = `/dev/drbd${minor}`;
    const mount = mountOf(replica.volume);
    switch (step.type) {
      case 'remove':
        return inOrder(
          () => remove(replica),
          async () => ok(await trash.forget(replica.volume)),
        );
      case 'make':
        return make(replica, step.id);
      case 'attach':
        return attach(replica, step.id);
      case 'clone':
        return clone(replica, step.id, step.from);
      case 'enlarge':
        return enlarge(replica, step.id, step.sizeBytes);
      case 'extend':
        return extend(device, step.sizeBytes);
      case 'connect':
        return connect(replica, step);
      case 'break-off':
        return disconnect(replica);
      case 'begin':
        return setup('new-current-uuid', minor, '--clear-bitmap');
      case 'promote':
        return step.isAlone
          ? aloneAllowed(replica, () => setup('primary', minor))
          : setup('primary', minor);
      case 'resume':
        return setup('resume-io', minor);
      case 'cut-off':
        await disconnect(replica);
        await setup('detach', minor, '--force');
        // Suspended writes fail now, so that the processes blocked on them can exit.
        await setup('resume-io', minor);
        return inOrder(
          () => unmount(replica),
          () => setup('secondary', minor),
          () => down(replica),
        );
      case 'format':
        return runStepCommand(
          'mkfs.ext4',
          ['-q', '-F', '-m', '0', '-E', 'nodiscard', device],
          FORMAT_TIMEOUT_MS,
        );
      case 'mount':
        await mkdir(mount, { recursive: true });
        return inOrder(
          async () => {
            const args = ['-t', 'ext4', '-o', 'errors=remount-ro', device, mount];
            const done = await runStepCommand('mount', args, FORMAT_TIMEOUT_MS);
            // The command may have timed out before the kernel finished.
            return (await isMounted(replica.volume)) ? ok(undefined) : done;
          },
          // A subdirectory, because databases dislike `lost+found` in their data directory.
          () => run('mkdir', '-p', '-m', '777', replicatedPath(replica.volume)),
        );
      case 'unmount':
        return unmount(replica);
      default:
        return setup('secondary', minor);
    }
  };

  const missing = async (): Promise<string | undefined> => {
    const lack = await missingForDrbd(address(), helper);
    if (lack !== undefined) return lack;
    isClaimed ||= await claimMachine();
    if (!isClaimed) return 'another peer on the same machine manages its volume replicas';
    await mkdir(directory, { recursive: true, mode: 0o700 });
    await forgetAllowed();
    return undefined;
  };

  return {
    address,
    missing,
    trash: trash.port,
    canClone: () => supportsReflinks(directory),
    inspect: async () => {
      try {
        const devices = new Map(
          [...parseDevices(await readFile(STATE, 'latin1'))].flatMap(([minor, device]) => {
            const number = numberOf(minor);
            return number === undefined ? [] : [[number, device] as const];
          }),
        );
        for (const [number, { connection }] of devices) {
          if (connection === 'StandAlone' || connections.has(number)) continue;
          const ends = await connectionOf({ number });
          if (ends !== undefined) connections.set(number, ends);
        }
        const files = listReplicaFiles(directory);
        return ok<MachineReplicas>({
          files,
          devices,
          connections: connectionsFrom(address(), connections),
          mounted: new Set(await mountedAmong(files.map(({ volume }) => volume))),
        });
      } catch (error) {
        return failed(asSkeinError(error));
      }
    },
    act: async (replica, step) => {
      try {
        const done = await act(replica, step);
        return done.ok ? ok(undefined) : done;
      } catch (error) {
        return failed(asSkeinError(error));
      }
    },
  };
}

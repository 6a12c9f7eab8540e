// Implements the volume disk on this machine: directories, files and mounts.
//
//   pods/UID/VOLUME        emptyDir, ConfigMaps and downward API files; only the pod's user can enter UID
//   pods/UID/.subpaths/    subPaths of volumes, mounted here so that no pod can replace them
//   memory/UID/VOLUME      Secrets and tokens; `memory` is a tmpfs if this peer has one or may mount one
//   claims/NAME            data that outlives pods
//   claims/.trash          that data after its volume was removed

import {
  chmod,
  chown,
  lstat,
  mkdir,
  readdir,
  readFile,
  rm,
  rmdir,
  stat,
  statfs,
  access,
  writeFile,
} from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { asSkeinError, createTurns, failed, ok } from '../../../../../runtime/index.ts';
import type { Logger, Result } from '../../../../../runtime/index.ts';
import { LOCAL_PROVISIONER } from '../../../../objects/storage/volume-claims.ts';
import type { EmptyPlan } from '../empty-plan.ts';
import type { VolumeDisk, VolumeLocation, WrittenFile, PodUser } from '../volume-disk.ts';
import { currentVersion, writeTogether } from './atomic-files.ts';
import { directoryUsage } from './directory-usage.ts';
import { createFileWorker } from './file-worker.ts';
import { mayMount, mountMemory, mountsBelow, unmountBelow } from './mount-table.ts';
import { readableByGroup } from './ownership.ts';
import {
  givePodTo,
  makeTraversableDirectory,
  TRAVERSE_MODE,
  podDirectoryIn,
  rememberUser,
  userOfPod,
} from './pod-directories.ts';
import { createTrashDirectory, TRASH_NAME } from './trash-directory.ts';
import { createHash } from 'node:crypto';
import { blockArchives } from '../blocks/block-archives.ts';
import { tarArchives } from './volume-archive.ts';

export interface NodeVolumeDiskOptions {
  /** Created with mode 0711. If the engine uses links instead of mounts, the pods' users must be able to reach it. */
  readonly directory: string;
  /** An existing directory on a tmpfs; if undefined, a tmpfs is mounted below `directory`. */
  readonly memory?: string | undefined;
  /** Whether the machine has swap now, to which the tmpfs of `memory` could be written. Default: false. */
  readonly hasSwap?: () => boolean;
  /** Names in the `memory` directory that belong to other parts of the peer, and not to pods. */
  readonly reserved?: readonly string[];
  /** Whether the engine mounts volumes: then each subPath has a mount of its own. */
  readonly isMounted: boolean;
  /** How long a volume's disk or server may be unresponsive. Default: 30 s. */
  readonly timeoutMs?: number;
  readonly log: Logger;
}

const SUB_PATHS = '.subpaths';
const PIN = '.version-of-';
const IO_TIMEOUT_MS = 30_000;

/**
 * A marker file records an ownership change of a pod's claim, and outlives a restart of the peer. `owner` names the
 * change, such as `group`. Names of volumes never begin with a dot.
 */
const markerOf = (podDirectory: string, claimPath: string, owner: string): string =>
  join(podDirectory, `.${owner}-${createHash('sha256').update(claimPath).digest('hex')}`);

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

const isLink = (path: string): Promise<boolean> =>
  lstat(path).then(
    (found) => found.isSymbolicLink(),
    () => false,
  );

/** The versions of generated volumes that the pod's subPaths are in. */
async function pinnedVersions(podDirectory: string): Promise<readonly string[]> {
  const pins = (await readdir(podDirectory)).filter((name) => name.startsWith(PIN));
  return Promise.all(pins.map((name) => readFile(join(podDirectory, name), 'utf8')));
}

const mark = (marker: string): Promise<void> => writeFile(marker, '', { mode: 0o600 });

export function createNodeVolumeDisk(options: NodeVolumeDiskOptions): VolumeDisk {
  const { directory, log, timeoutMs = IO_TIMEOUT_MS } = options;
  const pods = join(directory, 'pods');
  const memory = options.memory ?? join(directory, 'memory');
  const claims = join(directory, 'claims');
  const trash = createTrashDirectory(claims, LOCAL_PROVISIONER);
  const workIn = createFileWorker(directory, timeoutMs);
  const turns = createTurns();
  /** A caller that has timed out repeats its call, which must not overlap with the first. */
  const inTurn = <T>(name: string, act: () => Promise<T>): Promise<Result<T>> =>
    attempt(() => turns(name, act));
  let memoryReady: Promise<boolean> | undefined;

  /**
   * Finds or creates the directory for in-memory volumes, once per run of this peer. True when the directory really is
   * on a tmpfs.
   */
  const openMemory = async (): Promise<boolean> => {
    await makeTraversableDirectory(directory, memory);
    if (options.memory !== undefined) return true;
    if ((await mountsBelow(memory)).includes(memory)) return true;
    if (!mayMount()) return false;
    try {
      await mountMemory(memory, undefined);
      await chmod(memory, TRAVERSE_MODE);
      return true;
    } catch (error) {
      log.warn(
        "cannot mount a tmpfs; pods' secrets are stored on disk, readable only by their users",
        {
          why: String(error),
        },
      );
      return false;
    }
  };
  const podIn = async (top: string, podUid: string): Promise<string> => {
    await makeTraversableDirectory(directory, top);
    return podDirectoryIn(top, podUid, await userOfPod(pods, podUid));
  };
  const ownerOf = async ({ podUid, group }: VolumeLocation): Promise<PodUser> => {
    const { uid, gid } = await userOfPod(pods, podUid);
    return { uid, gid: group ?? gid };
  };

  return {
    makeEmpty: (location, plan) =>
      inTurn(location.podUid, async () => {
        const path = join(await podIn(pods, location.podUid), location.volume);
        // The volume's tmpfs is already mounted, or the pod has mounted another file system at this path, whose server
        // may hang.
        if ((await mountsBelow(path)).includes(path)) return path;
        const isNew = (await mkdir(path, { recursive: true })) !== undefined;
        const isMounted = plan.isMemory && mayMount() && (await mountEmpty(path, plan, log));
        if (!isNew && !isMounted) return path;
        const { uid, gid } = await ownerOf(location);
        if (uid !== -1 || gid !== -1) await chown(path, uid, gid);
        // As in Kubernetes, a tmpfs has the sticky bit, which some programs require of a temporary directory.
        await chmod(
          path,
          (location.group === undefined ? 0o777 : 0o2777) | (isMounted ? 0o1000 : 0),
        );
        return path;
      }),
    writeFiles: (location, files, isSecret) =>
      inTurn(location.podUid, async () => {
        await podIn(pods, location.podUid);
        const inMemory = isSecret && (await (memoryReady ??= openMemory()));
        const path = join(await podIn(isSecret ? memory : pods, location.podUid), location.volume);
        const isNew = (await mkdir(path, { recursive: true, mode: 0o755 })) !== undefined;
        // A mount on an existing volume would hide it from the peer, while its containers still use it.
        if (isNew && isSecret && options.memory !== undefined && options.hasSwap?.() === true) {
          await mountUnswapped(path, log);
        }
        const isExposed = isSecret && !inMemory;
        await writeTogether(
          path,
          files.map(withMode(location, isExposed)),
          await ownerOf(location),
          () => pinnedVersions(join(pods, location.podUid)),
        );
        return path;
      }),
    checkHostPath: (path, wanted) =>
      attempt(async () => {
        // A hostPath without a type is not checked.
        if (wanted !== '') await workIn({ type: 'host-path', path, wanted });
      }),
    openClaim: (podUid, { path, isOwned }, access) =>
      inTurn(podUid, async () => {
        const { group, user, isShared, mayBeRecreated = false } = access;
        // The pod's directory is created first, so that this peer knows after a restart that the pod may use the
        // volume.
        const own = await podIn(pods, podUid);
        const mayGive = isOwned && process.getuid?.() === 0;
        const groupMarker = markerOf(own, path, 'group');
        const userMarker = markerOf(own, path, `user-${user?.uid}`);
        const isPrepared = access.hasStarted === true || (await exists(groupMarker));
        const givesGroup = mayGive && group !== undefined && (!isPrepared || mayBeRecreated);
        // If several pods share the volume, their users have no group in common, so access depends on the mode.
        const givesUser = mayGive && user !== undefined && !isShared && !(await exists(userMarker));
        const trustsRoot = access.trustsRoot || isPrepared;
        await workIn({
          type: 'claim',
          path,
          depth: isShared ? 'root-alone' : trustsRoot ? 'if-root-differs' : 'all',
          group: givesGroup ? group : undefined,
          user: givesUser ? { uid: user.uid, gid: group ?? user.gid } : undefined,
        });
        if (givesGroup) await mark(groupMarker);
        if (givesUser) await mark(userMarker);
      }),
    giveTo: (podUid, user) =>
      inTurn(podUid, async () => {
        if (process.getuid?.() !== 0) return;
        if ((await userOfPod(pods, podUid)).uid === user.uid) return;
        await podIn(pods, podUid);
        await givePodTo([memory, pods], podUid, user);
        await rememberUser(pods, podUid, user);
      }),
    subPath: (root, subPath, { podUid, name, isGenerated }) =>
      inTurn(podUid, async () => {
        const canMount = options.isMounted && mayMount();
        const target = canMount ? join(await podIn(pods, podUid), SUB_PATHS, name) : undefined;
        if (target !== undefined) await unmountBelow(target);
        const path = await workIn({ type: 'sub-path', root, subPath, target });
        // A mounted file outlives its directory.
        if (isGenerated === true && (!canMount || (await stat(path)).isDirectory())) {
          const pin = join(await podIn(pods, podUid), `${PIN}${name}`);
          await writeFile(pin, (await currentVersion(root)) ?? '');
        }
        return path;
      }),
    makeMountPoint: (path, source) =>
      attempt(async () => {
        if (!options.isMounted) return;
        const isDirectory = (await workIn({ type: 'file-type', path: source })) === 'directory';
        // A directory replaces the link of a key with the same name.
        if (isDirectory && (await isLink(path))) await rm(path);
        if (await exists(path)) return;
        await mkdir(isDirectory ? path : dirname(path), { recursive: true, mode: 0o755 });
        if (!isDirectory) await writeFile(path, '', { flag: 'a' });
      }),
    usage: (podUid, volume) => attempt(() => directoryUsage(join(pods, podUid, volume))),
    pods: () =>
      attempt(async () => {
        const found = await Promise.all([pods, memory].map((top) => readdir(top).catch(() => [])));
        return [...new Set(found.flat())].filter(
          (name) => options.reserved?.includes(name) !== true,
        );
      }),
    remove: (podUid) =>
      inTurn(podUid, async () => {
        for (const top of [memory, pods]) {
          const path = join(top, podUid);
          await unmountBelow(path);
          await rm(path, { recursive: true, force: true });
        }
      }),
    makeClaim: (volume) =>
      attempt(async () => {
        await makeTraversableDirectory(directory, claims);
        const path = join(claims, volume);
        if ((await mkdir(path, { recursive: true })) !== undefined) await chmod(path, 0o777);
        return path;
      }),
    removeClaim: (volume) =>
      inTurn(volume, async () => {
        const path = join(claims, basename(volume));
        // Succeeds only for an empty directory.
        await rmdir(path).catch(() => trash.put(volume, path));
        await trash.forget(volume);
      }),
    undeleteClaim: (id, volume) =>
      inTurn(volume, () => trash.take(id, volume, join(claims, basename(volume)))),
    trash: trash.port,
    archives: tarArchives,
    blocks: blockArchives(join(directory, 'backup-indexes')),
    removeEmptyClaims: (wanted) =>
      attempt(async () => {
        for (const name of await readdir(claims).catch(() => [])) {
          if (name === TRASH_NAME || wanted.has(name)) continue;
          await rmdir(join(claims, name)).catch(() => undefined);
        }
      }),
    claimCapacityBytes: () => capacityBytes(claims),
    close: async () => {
      const left = await readdir(memory).catch(() => undefined);
      if (left?.length === 0) await unmountBelow(memory).catch(() => undefined);
      for (const path of [memory, pods, join(claims, TRASH_NAME), claims, directory])
        await removeEmpty(path);
    },
  };
}

/** The size of the file system for `path`, even if that does not exist yet. */
async function capacityBytes(path: string): Promise<number> {
  const found = await statfs(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT' || path === dirname(path)) throw error;
    return undefined;
  });
  return found === undefined ? capacityBytes(dirname(path)) : found.blocks * found.bsize;
}

async function attempt<T>(act: () => Promise<T>): Promise<Result<T>> {
  try {
    return ok(await act());
  } catch (error) {
    return failed(asSkeinError(error));
  }
}

const removeEmpty = async (path: string): Promise<void> => {
  const left = await readdir(path).catch(() => undefined);
  if (left?.length === 0) await rm(path, { recursive: true, force: true }).catch(() => undefined);
};

/** If this peer may not mount a tmpfs, a pod that asked for memory gets a directory on the disk. */
async function mountEmpty(path: string, plan: EmptyPlan, log: Logger): Promise<boolean> {
  try {
    await mountMemory(path, plan.sizeLimitBytes);
    return true;
  } catch (error) {
    log.warn('cannot mount a tmpfs; a memory-backed volume is stored on disk', {
      path,
      why: String(error),
    });
    return false;
  }
}

/** Secret files that are stored on disk are readable only by their owner, whatever mode the manifest sets. */
const withMode =
  ({ group }: VolumeLocation, isExposed: boolean) =>
  (file: WrittenFile): WrittenFile => {
    const mode = group === undefined ? file.mode : readableByGroup(file.mode);
    return { ...file, mode: isExposed ? mode & (group === undefined ? 0o700 : 0o770) : mode };
  };

/** Gives a volume a tmpfs of its own, because the option `noswap` cannot be added to the machine's. */
async function mountUnswapped(path: string, log: Logger): Promise<void> {
  try {
    await mountMemory(path, undefined);
  } catch (error) {
    return log.warn("cannot mount a tmpfs; a pod's secrets may be swapped", { why: String(error) });
  }
  await chmod(path, 0o755);
}

// Adapter: the trash of one provisioner, in a directory beside its live volumes, so that a removal is one rename.
//
//   DIRECTORY/.trash/VOLUME.origin    what a live volume is for
//                    ID.json          the record of a deleted volume, written before its data arrives
//                    ID.data          its directory or backing file
//                    ID.erasing       data that is being erased
//
// Earlier releases ignore the directory, because its name is not that of a volume.

import { randomBytes } from 'node:crypto';
import { lstat, mkdir, readdir, readFile, rename, rm, stat, statfs } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  asSkeinError,
  createTurns,
  failed,
  flushPath,
  ok,
  parseJson,
  SkeinError,
  writeFileAtomic,
  type Result,
} from '../../../../../runtime/index.ts';
import { parseOrigin, TRASH_ID, trashRecord } from '../../../../objects/storage/volume-trash.ts';
import type {
  TrashEntry,
  TrashListener,
  TrashRecord,
  VolumeContent,
  VolumeOrigin,
  VolumeTrash,
} from '../../../../objects/storage/volume-trash.ts';
import { directoryUsage } from './directory-usage.ts';

export const TRASH_NAME = '.trash';

/** The side of the trash that the provisioner's adapter uses. Its calls throw. */
export interface TrashDirectory {
  readonly port: VolumeTrash;
  /** Moves a volume's directory or file into the trash, if it exists. The data of an ephemeral volume is erased. */
  readonly put: (volume: string, path: string, content?: VolumeContent) => Promise<void>;
  /** Removes the origin of a volume that has left this machine. */
  readonly forget: (volume: string) => Promise<void>;
  /**
   * Moves an entry's data to `path`, after `prepare` has seen it. Does nothing if the volume has got it before.
   * Errors: not-found, conflict (`path` exists).
   */
  readonly take: (
    id: string,
    volume: string,
    path: string,
    prepare?: (data: string) => Promise<void>,
  ) => Promise<void>;
  /** Resolves when the trash has given up what it must, so that a volume can reserve this much. */
  readonly makeSpace: (bytes: number) => Promise<void>;
}

const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  codes.includes((error as NodeJS.ErrnoException).code ?? '');

const unlessMissing = <T>(call: Promise<T>): Promise<T | undefined> =>
  call.catch((error: unknown) => {
    if (!hasCode(error, 'ENOENT')) throw error;
    return undefined;
  });

const exists = async (path: string): Promise<boolean> =>
  (await unlessMissing(lstat(path))) !== undefined;

/** Undefined for a missing or damaged file. */
async function readJsonFile(path: string): Promise<unknown> {
  const text = await unlessMissing(readFile(path, 'utf8'));
  return parseJson(text ?? '');
}

const attempt = <T>(act: () => Promise<T>): Promise<Result<T>> =>
  act().then(ok, (error: unknown) => failed(asSkeinError(error)));

const eraseTree = (path: string): Promise<void> => rm(path, { recursive: true, force: true });

/** `directory` holds the provisioner's live volumes. */
export function createTrashDirectory(directory: string, provisioner: string): TrashDirectory {
  const trash = join(directory, TRASH_NAME);
  const turns = createTurns();
  /** For changes of the directory. Erasing takes long, so it has the turns of its entry instead. */
  const inTurn = <T>(act: () => Promise<T>): Promise<T> => turns('', act);
  const fileOf = (name: string, suffix: string): string =>
    join(trash, `${basename(name)}.${suffix}`);
  let listener: TrashListener | undefined;

  const write = async (path: string, value: object): Promise<void> => {
    // Not recursive: the provisioner creates its directory, with the mode that it needs.
    await mkdir(trash, { mode: 0o700 }).catch((error: unknown) => {
      if (!hasCode(error, 'EEXIST')) throw error;
    });
    await writeFileAtomic(path, JSON.stringify(value), { flush: true });
  };
  const readOrigin = async (volume: string): Promise<VolumeOrigin | undefined> =>
    parseOrigin(await readJsonFile(fileOf(volume, 'origin')));
  /** Data whose record is lost or damaged is still kept, listed and erased like any other. */
  const readRecord = async (id: string): Promise<TrashRecord | undefined> => {
    const record = trashRecord.safeParse(await readJsonFile(fileOf(id, 'json'))).data;
    if (record !== undefined) return record;
    const data = await unlessMissing(lstat(fileOf(id, 'data')));
    return data && { volume: '', deletedMs: Math.floor(data.ctimeMs), keptMs: 0 };
  };

  const list = async (): Promise<readonly TrashEntry[]> => {
    const names = (await unlessMissing(readdir(trash))) ?? [];
    const ids = new Set(names.map((name) => name.split('.')[0]!).filter((id) => TRASH_ID.test(id)));
    const entries: TrashEntry[] = [];
    for (const id of ids) {
      const record = await readRecord(id);
      const hasData = names.includes(`${id}.data`);
      if (record !== undefined && (hasData || record.undeletedAs !== undefined))
        entries.push({ ...record, id, provisioner, directory, hasData });
      // A crash has interrupted a removal before its rename, or an erasure.
      else void attempt(() => eraseRemains(id));
    }
    return entries;
  };
  const eraseRemains = (id: string): Promise<void> =>
    turns(id, async () => {
      await rm(fileOf(id, 'json'), { force: true });
      await eraseTree(fileOf(id, 'erasing'));
    });
  const erase = async (id: string): Promise<void> => {
    await inTurn(async () => {
      // Without the rename, an interrupted erasure would leave a part of the data to be undeleted.
      await unlessMissing(rename(fileOf(id, 'data'), fileOf(id, 'erasing')));
      await unlessMissing(flushPath(trash));
      await rm(fileOf(id, 'json'), { force: true });
    });
    listener?.changed();
    await eraseRemains(id);
  };

  /** Resolves with false if the data has to be erased instead. */
  const moveIn = async (volume: string, path: string, content: VolumeContent): Promise<boolean> => {
    if (!(await exists(path))) return true;
    const origin = await readOrigin(volume);
    if (origin?.details?.isEphemeral === true) return false;
    const id = randomBytes(5).toString('hex');
    const record: TrashRecord = { ...content, volume, origin, deletedMs: Date.now(), keptMs: 0 };
    try {
      await write(fileOf(id, 'json'), record);
      await rename(path, fileOf(id, 'data'));
    } catch (error) {
      // Deleting a volume must free a disk that is too full even for the record.
      if (hasCode(error, 'ENOSPC', 'EDQUOT')) return false;
      throw error;
    }
    await flushPath(trash);
    await flushPath(directory);
    listener?.changed();
    return true;
  };

  const take: TrashDirectory['take'] = async (id, volume, path, prepare) => {
    const record = await readRecord(id);
    const data = fileOf(id, 'data');
    if (record === undefined || !(await exists(data))) {
      if (record?.undeletedAs === volume) return;
      throw new SkeinError('not-found', `the trash of this machine has no copy ${id}`);
    }
    if (await exists(path)) throw new SkeinError('conflict', `volume ${volume} has data already`);
    await prepare?.(data);
    await write(fileOf(id, 'json'), { ...record, undeletedAs: volume });
    await rename(data, path);
    await flushPath(directory);
    await flushPath(trash);
    listener?.changed();
  };

  const port: VolumeTrash = {
    describe: (volume, origin) =>
      attempt(() =>
        inTurn(async () => {
          const known = await readOrigin(volume);
          const isSameClaim = known?.namespace === origin.namespace && known.claim === origin.claim;
          const next = parseOrigin(isSameClaim ? { ...known, ...origin } : origin);
          if (next !== undefined && JSON.stringify(next) !== JSON.stringify(known))
            await write(fileOf(volume, 'origin'), next);
        }),
      ),
    list: () => attempt(() => inTurn(list)),
    setKept: (id, keptMs) =>
      attempt(() =>
        inTurn(async () => {
          const record = await readRecord(id);
          if (record !== undefined) await write(fileOf(id, 'json'), { ...record, keptMs });
        }),
      ),
    usedBytes: (id) => attempt(async () => (await directoryUsage(fileOf(id, 'data'))).bytes),
    erase: (id) => attempt(() => erase(id)),
    space: () =>
      attempt(async () => {
        const { blocks, bavail, bsize, files, ffree } = await statfs(directory);
        return {
          provisioner,
          device: (await stat(directory)).dev,
          capacityBytes: blocks * bsize,
          availableBytes: bavail * bsize,
          inodes: files,
          freeInodes: ffree,
        };
      }),
    listen: (next) => {
      listener = next;
      return () => {
        if (listener === next) listener = undefined;
      };
    },
  };

  return {
    port,
    put: async (volume, path, content = {}) => {
      if (!(await inTurn(() => moveIn(volume, path, content)))) await eraseTree(path);
    },
    forget: (volume) => inTurn(() => rm(fileOf(volume, 'origin'), { force: true })),
    take: (...args) => inTurn(() => take(...args)),
    makeSpace: async (bytes) => {
      if (bytes > 0) await listener?.needsSpace(bytes);
    },
  };
}

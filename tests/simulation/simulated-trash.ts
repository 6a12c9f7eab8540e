// A simulated trash of volumes, for the simulated disks of all classes. It outlives the peers that use it.

import type {
  TrashEntry,
  TrashListener,
  VolumeContent,
  VolumeOrigin,
  VolumeTrash,
} from '../../actors/objects/storage/volume-trash.ts';
import { ok, SkeinError, type Result } from '../../runtime/index.ts';

const GIB = 2 ** 30;

export interface SimulatedTrash<Data> {
  readonly port: VolumeTrash;
  /** `data` is undefined for a volume that has none. */
  readonly put: (
    volume: string,
    data: Data | undefined,
    content?: VolumeContent & { readonly deletedMs?: number },
  ) => void;
  /** Undefined if the volume has got the data before. Throws if there is no such entry. */
  readonly take: (id: string, volume: string) => Data | undefined;
  readonly entries: () => readonly TrashEntry[];
  /** As an adapter does before it reserves space. */
  readonly makeSpace: (bytes: number) => Promise<void>;
  /** A test may change these at any time. Each entry takes `entryBytes`. */
  readonly disk: { capacityBytes: number; otherBytes: number; entryBytes: number };
}

/** Ids begin with `idPrefix`, a few hexadecimal digits that keep trashes apart. */
export function createSimulatedTrash<Data>(
  provisioner: string,
  directory: string,
  idPrefix: string,
): SimulatedTrash<Data> {
  const origins = new Map<string, VolumeOrigin>();
  const entries = new Map<string, TrashEntry>();
  const contents = new Map<string, Data>();
  const disk = { capacityBytes: 100 * GIB, otherBytes: 0, entryBytes: GIB / 1_024 };
  let listener: TrashListener | undefined;
  let count = 0;
  const done = <T>(value: T): Promise<Result<T>> => Promise.resolve(ok(value));
  return {
    disk,
    entries: () => [...entries.values()],
    makeSpace: async (bytes) => listener?.needsSpace(bytes),
    put: (volume, data, content) => {
      const origin = origins.get(volume);
      origins.delete(volume);
      if (data === undefined || origin?.details?.isEphemeral === true) return;
      const id = idPrefix + String(++count).padStart(10 - idPrefix.length, '0');
      const record = { deletedMs: count, ...content, volume, origin, keptMs: 0 };
      entries.set(id, { ...record, id, provisioner, directory, hasData: true });
      contents.set(id, data);
      listener?.changed();
    },
    take: (id, volume) => {
      const [entry, data] = [entries.get(id), contents.get(id)];
      if (entry?.undeletedAs === volume) return undefined;
      if (entry === undefined || data === undefined)
        throw new SkeinError('not-found', `the trash of this machine has no copy ${id}`);
      entries.set(id, { ...entry, undeletedAs: volume, hasData: false });
      contents.delete(id);
      listener?.changed();
      return data;
    },
    port: {
      describe: (volume, origin) => {
        const known = origins.get(volume);
        const isSameClaim = known?.namespace === origin.namespace && known.claim === origin.claim;
        origins.set(volume, isSameClaim ? { ...known, ...origin } : origin);
        return done(undefined);
      },
      list: () => done([...entries.values()]),
      setKept: (id, keptMs) => {
        if (entries.has(id)) entries.set(id, { ...entries.get(id)!, keptMs });
        return done(undefined);
      },
      usedBytes: (id) => done(contents.has(id) ? disk.entryBytes : 0),
      erase: (id) => {
        entries.delete(id);
        contents.delete(id);
        listener?.changed();
        return done(undefined);
      },
      space: () =>
        done({
          provisioner,
          device: parseInt(idPrefix, 16),
          capacityBytes: disk.capacityBytes,
          availableBytes: disk.capacityBytes - disk.otherBytes - contents.size * disk.entryBytes,
          inodes: 0,
          freeInodes: 0,
        }),
      listen: (next) => {
        listener = next;
        return () => {
          if (listener === next) listener = undefined;
        };
      },
    },
  };
}

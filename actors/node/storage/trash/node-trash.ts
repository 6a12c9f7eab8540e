// The trash of one node, over those of its provisioners: lists it, counts the age of its entries, and empties it.

import type { Store } from '../../../../consensus/index.ts';
import { createTurns, spawnLoop, untilSharedWakeup, unwrap } from '../../../../runtime/index.ts';
import type { Clock, Logger, Random, Spawn } from '../../../../runtime/index.ts';
import { writeEvent } from '../../../objects/event-recording.ts';
import type { Objects } from '../../../objects/objects.ts';
import { keepSecondsOf, trashSettingsRecord } from '../../../objects/storage/trash-settings.ts';
import { undeletedVolumeName } from '../../../objects/storage/volume-trash.ts';
import type { TrashEntry, VolumeTrash } from '../../../objects/storage/volume-trash.ts';
import type { ReplicaDevices } from '../drbd/replica-devices.ts';
import { canFit, isExpired, isShort, oldestFirst } from './trash-plan.ts';

const CHECK_INTERVAL_MS = 5_000;
/** How often the age of an entry is written. A restart of the peer prolongs its stay by at most this time. */
const SAVE_INTERVAL_MS = 600_000;
const BARRIER_TIMEOUT_MS = 2_000;

export interface NodeTrashDependencies {
  readonly nodeName: string;
  readonly trashes: readonly VolumeTrash[];
  readonly replicaDevices?: Pick<ReplicaDevices, 'inspect'> | undefined;
  readonly store: Pick<Store, 'view' | 'watch' | 'barrier'>;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** `list` and `erase` throw a SkeinError if a disk fails. */
export interface NodeTrash {
  /** Oldest first. */
  readonly list: () => Promise<readonly TrashEntry[]>;
  readonly erase: (id: string) => Promise<void>;
  /** The replicated volumes whose files are not in the trash. They get there only after their volume is gone. */
  readonly replicas: () => Promise<readonly string[]>;
  /** The provisioners whose disk is too full to keep a deleted volume. */
  readonly fullProvisioners: () => Promise<readonly string[]>;
}

interface HeldEntry {
  readonly trash: VolumeTrash;
  readonly entry: TrashEntry;
  /** The monotonic time at which the entry's age was 0. */
  readonly sinceMs: number;
  savedKeptMs: number;
  usedBytes?: number;
}

const entryText = ({ id, origin, volume }: TrashEntry): string =>
  `copy ${id} of the deleted ${origin ? `claim ${origin.namespace}/${origin.claim}` : `volume ${volume}`}`;

export function startNodeTrash(deps: NodeTrashDependencies, spawn: Spawn): NodeTrash {
  const { nodeName, trashes, store, objects, clock, log } = deps;
  const inTurn = createTurns();
  let held: readonly HeldEntry[] = [];
  let isStale = true;

  const aged = ({ entry, sinceMs }: HeldEntry): TrashEntry => ({
    ...entry,
    keptMs: Math.floor(clock.monotonicMs() - sinceMs),
  });

  const reload = async (): Promise<void> => {
    const known = new Map(held.map((one) => [one.entry.id, one]));
    const found: HeldEntry[] = [];
    for (const trash of trashes) {
      for (const entry of unwrap(await trash.list())) {
        const sinceMs = clock.monotonicMs() - entry.keptMs;
        found.push({ trash, sinceMs, ...known.get(entry.id), entry, savedKeptMs: entry.keptMs });
      }
    }
    held = found.toSorted((a, b) => oldestFirst(aged(a), aged(b)));
  };
  /** Oldest first. Reads the disks only after a change. */
  const entries = (): Promise<readonly HeldEntry[]> =>
    inTurn('list', async () => {
      if (!isStale) return held;
      isStale = false;
      await reload().catch((error: unknown) => {
        isStale = true;
        throw error;
      });
      return held;
    });

  /** An entry whose undeletion has begun is the data of a volume again. */
  const isErasable = ({ entry }: HeldEntry): boolean => {
    const volume = objects.view.get('PersistentVolume', '', undeletedVolumeName(entry.id));
    return volume === undefined || (!entry.hasData && volume.status?.phase === 'Bound');
  };

  const announce = (entry: TrashEntry, why: string, isEarly: boolean): void => {
    const message = `erased ${entryText(entry)}: ${why}`;
    log.info(message);
    const regarding = objects.view.get('Node', '', nodeName);
    if (regarding === undefined) return;
    const event = isEarly
      ? ({ type: 'Warning', reason: 'TrashEmptied' } as const)
      : ({ type: 'Normal', reason: 'TrashExpired' } as const);
    const source = { component: 'volume-trash', host: nodeName };
    // Not awaited, because space must also be freed without a quorum.
    void writeEvent(objects, { kind: 'Node', regarding, message, ...event, ...source }, deps);
  };

  const trashBytes = async (candidates: readonly HeldEntry[]): Promise<number> => {
    let bytes = 0;
    for (const one of candidates)
      bytes += one.usedBytes ??= unwrap(await one.trash.usedBytes(one.entry.id));
    return bytes;
  };

  /** Erases the oldest entries on the file system of `disk`, until it has enough space beside `neededBytes`. */
  const freeSpace = async (disk: VolumeTrash, neededBytes: number): Promise<void> => {
    const space = unwrap(await disk.space());
    if (!isShort(space, neededBytes)) return;
    const candidates: HeldEntry[] = [];
    for (const one of (await entries()).filter((it) => it.entry.hasData && isErasable(it)))
      if (unwrap(await one.trash.space()).device === space.device) candidates.push(one);
    const mayFit = canFit(space, neededBytes, 0);
    if (!mayFit && !canFit(space, neededBytes, await trashBytes(candidates))) return;
    const why = neededBytes > 0 ? 'a volume needs the space' : 'the disk is getting full';
    for (const { trash, entry } of candidates) {
      if (!isShort(unwrap(await disk.space()), neededBytes)) return;
      unwrap(await trash.erase(entry.id));
      announce(entry, why, true);
    }
  };

  const expire = async (): Promise<void> => {
    const isDue = (one: HeldEntry): boolean =>
      isExpired(aged(one), keepSecondsOf(store.view)) && isErasable(one);
    if (!(await entries()).some(isDue)) return;
    // A stale view may lack a longer period.
    if (!(await store.barrier(BARRIER_TIMEOUT_MS)).ok) return;
    for (const { trash, entry } of (await entries()).filter(isDue)) {
      unwrap(await trash.erase(entry.id));
      if (entry.hasData && keepSecondsOf(store.view) > 0)
        announce(entry, 'its time in the trash is over', false);
    }
  };

  const saveAges = async (): Promise<void> => {
    for (const one of await entries()) {
      const { id, keptMs } = aged(one);
      if (keptMs - one.savedKeptMs < SAVE_INTERVAL_MS) continue;
      unwrap(await one.trash.setKept(id, keptMs));
      one.savedKeptMs = keptMs;
    }
  };

  spawnLoop(spawn, 'volume-trash', {
    watch: ({ wake }) => [
      trashSettingsRecord.watch(store, wake),
      ...trashes.map((trash) =>
        trash.listen({
          changed: () => {
            isStale = true;
            wake();
          },
          // If this fails, the volume's own check reports the lack of space.
          needsSpace: (bytes) =>
            inTurn('space', () => freeSpace(trash, bytes)).catch((error: unknown) =>
              log.warn('failed to empty the trash of volumes', { why: String(error) }),
            ),
        }),
      ),
    ],
    step: async () => {
      for (const trash of new Set((await entries()).map((one) => one.trash)))
        await inTurn('space', () => freeSpace(trash, 0));
      await expire();
      await saveAges();
      return held.length === 0 ? undefined : untilSharedWakeup(clock, CHECK_INTERVAL_MS);
    },
  });

  return {
    list: async () => {
      // Data is in the trash a moment before its adapter reports that.
      isStale = true;
      return (await entries()).map(aged);
    },
    replicas: async () => {
      // It fails on a machine without DRBD.
      const found = await deps.replicaDevices?.inspect();
      return found?.ok === true ? found.value.files.map(({ volume }) => volume) : [];
    },
    fullProvisioners: async () => {
      const full: string[] = [];
      for (const trash of trashes) {
        // It fails for a provisioner that has no directory yet, and so no volume.
        const space = await trash.space();
        if (space.ok && isShort(space.value, 0)) full.push(space.value.provisioner);
      }
      return full;
    },
    erase: async (id) => {
      const found = (await entries()).find(({ entry }) => entry.id === id);
      if (found === undefined) return;
      unwrap(await found.trash.erase(id));
      if (found.entry.hasData) log.info(`erased ${entryText(found.entry)}: it was purged`);
    },
  };
}

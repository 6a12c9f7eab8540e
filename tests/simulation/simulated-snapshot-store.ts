// A simulated snapshot store. The content of a tree is a list of numbered writes. It outlives the peers that use it.

import { createHash } from 'node:crypto';
import { contentOf, leadingSnapshot, termOf } from '../../actors/objects/storage/geo-protocol.ts';
import { GEO_PROVISIONER, reservedBytes } from '../../actors/objects/storage/geo-volumes.ts';
import type { SnapshotStore, StoredVolume } from '../../actors/objects/storage/snapshot-store.ts';
import { asSkeinError, failed, ok, SkeinError, unwrap, wait } from '../../runtime/index.ts';
import type { Clock, ErrorCode, Result } from '../../runtime/index.ts';
import { createSimulatedTrash, type SimulatedTrash } from './simulated-trash.ts';

export interface SimulatedWrite {
  /** The space that the write takes until no tree or snapshot contains it. Default: 4,096. */
  readonly bytes?: number;
  /** Whether the write and all before it survive a power cut. Default: true. A snapshot syncs the tree, too. */
  readonly isSynced?: boolean;
  /** Whether the write replaces all earlier writes of the tree. */
  readonly replaces?: boolean;
}

export interface SimulatedSnapshotHost {
  /** The store for one run of a peer. With the peer's clock, its calls and streams end when it crashes. */
  readonly store: (clock: Clock) => SnapshotStore;
  /** Appends to the tree at a `livePath`. False if there is no such tree, or no space. */
  readonly write: (path: string, value: number, options?: SimulatedWrite) => boolean;
  /** The writes in the tree at a `livePath`, or in a directory of `copyLive`. */
  readonly read: (path: string) => readonly number[] | undefined;
  readonly readSnapshot: (id: string, name: string) => readonly number[] | undefined;
  /** The live volumes, without those in the trash. */
  readonly volumes: () => readonly string[];
  readonly trash: Pick<SimulatedTrash<unknown>, 'entries' | 'disk'>;
  /** Discards the writes that were not synced. */
  readonly cutPower: () => void;
  /** For checkers: each volume's last `livePath`, the content of each sent snapshot, and the writes of `copyLive`. */
  readonly history: {
    readonly mounted: Map<string, string>;
    readonly sent: Set<string>;
    readonly copied: number[];
  };
  /** A test may change these at any time. */
  readonly faults: {
    unsupported: string | undefined;
    /** This many of the next streams of `send` throw before their last chunk. */
    brokenSends: number;
    /** Whether streams without a parent throw too, so that no first transfer ends. */
    breaksFullSends: boolean;
    /** The time of each call, and of each chunk of a stream. */
    delayMs: number;
  };
}

type Write = readonly [value: number, bytes: number];

interface Tree {
  writes: readonly Write[];
  synced: readonly Write[];
}

interface Snapshot {
  /** The same on every machine that has received the snapshot. */
  readonly uuid: string;
  readonly writes: readonly Write[];
}

interface Volume {
  sizeBytes: number;
  readonly trees: Map<number, Tree>;
  readonly snapshots: Map<string, Snapshot>;
}

/** The content of a stream: the first `kept` writes of the parent, and then `added`. */
interface Delta {
  readonly uuid: string;
  readonly parent?: string | undefined;
  readonly kept: number;
  readonly added: readonly Write[];
}

const CHUNKS = 4;

function refuse(code: ErrorCode, message: string): never {
  throw new SkeinError(code, message);
}

const bytesOf = (writes: Iterable<Write>): number =>
  [...writes].reduce((sum, [, bytes]) => sum + bytes, 0);

const freeBytes = ({ sizeBytes, trees, snapshots }: Volume): number =>
  sizeBytes -
  bytesOf(new Set([...trees.values(), ...snapshots.values()].flatMap(({ writes }) => writes)));

const isEmpty = (volume: Volume): boolean =>
  volume.snapshots.size === 0 && freeBytes(volume) === volume.sizeBytes;

const inspect = (volume: Volume): StoredVolume => ({
  terms: [...volume.trees.keys()].sort((a, b) => a - b),
  snapshots: [...volume.snapshots.keys()].sort(),
  sizeBytes: volume.sizeBytes,
  freeBytes: freeBytes(volume),
});

const treeOf = ({ trees }: Volume, term: number): Tree =>
  trees.get(term) ?? refuse('not-found', `the volume has no tree live-${term}`);

const snapshotOf = ({ snapshots }: Volume, name: string): Snapshot =>
  snapshots.get(name) ?? refuse('not-found', `the volume has no snapshot ${name}`);

const checksum = (text: string): number =>
  Buffer.from(text).reduce((sum, byte) => (sum * 31 + byte) % 1_000_000_007, 0);

function encode({ uuid, writes }: Snapshot, parent: Snapshot | undefined): Buffer {
  const differing = writes.findIndex((write, at) => write !== parent?.writes[at]);
  const kept = differing === -1 ? writes.length : differing;
  const delta: Delta = { uuid, parent: parent?.uuid, kept, added: writes.slice(kept) };
  const text = JSON.stringify(delta);
  return Buffer.from(`${text}\n${checksum(text)}`);
}

function decode(volume: Volume, stream: Buffer): Snapshot {
  const [text = '', sum] = stream.toString().split('\n');
  if (sum !== String(checksum(text))) refuse('corrupt', 'the stream is damaged or incomplete');
  const { uuid, parent, kept, added } = JSON.parse(text) as Delta;
  const base = [...volume.snapshots.values()].find((one) => one.uuid === parent);
  if (parent !== undefined && base === undefined) refuse('not-found', 'the parent is missing');
  if (bytesOf(added) > freeBytes(volume)) refuse('too-large', 'no space left on the volume');
  return { uuid, writes: [...(base?.writes.slice(0, kept) ?? []), ...added] };
}

const livePath = (id: string, term: number): string => `/simulated/geo/${id}/live-${term}`;

/** `machine` must be unique among the machines that exchange snapshots. */
export function createSimulatedSnapshotHost(machine: string): SimulatedSnapshotHost {
  const volumes = new Map<string, Volume>();
  const idPrefix = `b${createHash('sha256').update(machine).digest('hex').slice(0, 6)}`;
  const trash = createSimulatedTrash<Volume>(GEO_PROVISIONER, '/simulated/geo', idPrefix);
  const copies = new Map<string, readonly Write[]>();
  const faults: SimulatedSnapshotHost['faults'] = {
    unsupported: undefined,
    brokenSends: 0,
    breaksFullSends: false,
    delayMs: 10,
  };
  const history: SimulatedSnapshotHost['history'] = {
    mounted: new Map(),
    sent: new Set(),
    copied: [],
  };
  const values = (writes: readonly Write[] | undefined) => writes?.map(([value]) => value);
  let taken = 0;
  const volumeOf = (id: string): Volume =>
    volumes.get(id) ?? refuse('not-found', `this machine has no volume ${id}`);
  const find = (path: string): { readonly volume?: Volume; readonly tree?: Tree } => {
    const [, id = '', term] = /^\/simulated\/geo\/(.+)\/live-(\d+)$/.exec(path) ?? [];
    const volume = volumes.get(id);
    const tree = volume?.trees.get(Number(term));
    return volume === undefined || tree === undefined ? {} : { volume, tree };
  };

  const store = (clock: Clock): SnapshotStore => {
    const later = async <T>(act: () => T): Promise<Result<T>> => {
      await wait(clock, faults.delayMs);
      try {
        return ok(act());
      } catch (error) {
        return failed(asSkeinError(error));
      }
    };
    const use = <T>(id: string, act: (volume: Volume) => T) => later(() => act(volumeOf(id)));
    return {
      whyUnsupported: () => Promise.resolve(faults.unsupported),
      list: () => later(() => [...volumes.keys()].sort()),
      create: (id, claimBytes) =>
        later(() => {
          const volume = volumes.get(id) ?? {
            sizeBytes: 0,
            trees: new Map(),
            snapshots: new Map(),
          };
          volume.sizeBytes = Math.max(volume.sizeBytes, reservedBytes(claimBytes));
          volumes.set(id, volume);
        }),
      inspect: (id) => use(id, inspect),
      isEmpty: (id) => use(id, isEmpty),
      remove: (id) =>
        later(() => {
          const volume = volumes.get(id);
          volumes.delete(id);
          if (volume === undefined || isEmpty(volume)) trash.put(id, undefined);
          else trash.put(id, volume, { ...contentOf(inspect(volume)), deletedMs: clock.wallMs() });
        }),
      undelete: (entry, id) =>
        later(() => {
          const volume = trash.take(entry, id);
          if (volume === undefined) return;
          const source = leadingSnapshot(inspect(volume));
          if (source !== undefined) {
            const { writes } = snapshotOf(volume, source);
            volume.trees.set(termOf(source), { writes, synced: writes });
          }
          volume.snapshots.clear();
          volumes.set(id, volume);
        }),
      trash: trash.port,
      unmountAll: () => Promise.resolve(ok(undefined)),
      createLive: (id, term, from) =>
        use(id, (volume) => {
          if (volume.trees.has(term)) return;
          const writes = from === undefined ? [] : snapshotOf(volume, from).writes;
          volume.trees.set(term, { writes, synced: writes });
        }),
      livePath: (id, term) => history.mounted.set(id, livePath(id, term)).get(id)!,
      copyLive: (id, term, directory) =>
        use(id, (volume) => {
          copies.set(directory, treeOf(volume, term).writes);
          history.copied.push(...values(copies.get(directory))!);
        }),
      removeLive: (id, term) => use(id, ({ trees }) => void trees.delete(term)),
      takeSnapshot: (id, term, name) =>
        use(id, (volume) => {
          if (volume.snapshots.has(name)) return;
          const tree = treeOf(volume, term);
          tree.synced = tree.writes;
          volume.snapshots.set(name, { uuid: `${machine}/${++taken}`, writes: tree.writes });
        }),
      snapshotPath: (id, name) => `/simulated/geo/${id}/snapshots/${name}`,
      copySnapshot: (id, name, term) =>
        use(id, (volume) => {
          const tree = treeOf(volume, term);
          tree.writes = [...new Set([...tree.writes, ...snapshotOf(volume, name).writes])];
          tree.synced = tree.writes;
        }),
      hasChanged: (id, term, name) =>
        use(id, (volume) => treeOf(volume, term).writes !== snapshotOf(volume, name).writes),
      removeSnapshot: (id, name) => use(id, ({ snapshots }) => void snapshots.delete(name)),
      async *send(id, name, parent) {
        const read = (volume: Volume): Buffer =>
          encode(
            snapshotOf(volume, name),
            parent === undefined ? undefined : snapshotOf(volume, parent),
          );
        const isBroken = faults.brokenSends > 0 || (faults.breaksFullSends && parent === undefined);
        if (faults.brokenSends > 0) faults.brokenSends--;
        for (let chunk = 0; chunk < CHUNKS; chunk++) {
          // Reading again for each chunk ends the transfer when a snapshot is removed.
          const stream = unwrap(await use(id, read));
          history.sent.add(String(values(volumes.get(id)?.snapshots.get(name)?.writes)));
          if (isBroken && chunk === CHUNKS - 1) refuse('unavailable', 'the stream broke');
          const size = Math.ceil(stream.length / CHUNKS);
          yield stream.subarray(chunk * size, (chunk + 1) * size);
        }
      },
      receive: async (id, name, stream) => {
        const found = await use(id, () => undefined);
        if (!found.ok) return found;
        const chunks: Uint8Array[] = [];
        try {
          for await (const chunk of stream) chunks.push(chunk);
        } catch (error) {
          return failed(new SkeinError('unavailable', asSkeinError(error).message));
        }
        return use(id, (volume) => {
          const received = decode(volume, Buffer.concat(chunks));
          if (!volume.snapshots.has(name)) volume.snapshots.set(name, received);
        });
      },
    };
  };

  return {
    store,
    trash,
    history,
    faults,
    write: (path, value, { bytes = 4_096, isSynced = true, replaces = false } = {}) => {
      const { volume, tree } = find(path);
      if (volume === undefined || tree === undefined || freeBytes(volume) < bytes) return false;
      tree.writes = [...(replaces ? [] : tree.writes), [value, bytes]];
      if (isSynced) tree.synced = tree.writes;
      return true;
    },
    read: (path) => values(find(path).tree?.writes ?? copies.get(path)),
    readSnapshot: (id, name) => values(volumes.get(id)?.snapshots.get(name)?.writes),
    volumes: () => [...volumes.keys()].sort(),
    cutPower: () => {
      for (const { trees } of volumes.values()) {
        for (const tree of trees.values()) tree.writes = tree.synced;
      }
    },
  };
}

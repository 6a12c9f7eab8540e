// The contract of the snapshot store, which the Btrfs adapter and the simulated one both pass.

import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { snapshotName } from '../../../../actors/objects/storage/geo-protocol.ts';
import { reservedBytes } from '../../../../actors/objects/storage/geo-volumes.ts';
import type { SnapshotStore } from '../../../../actors/objects/storage/snapshot-store.ts';
import { unwrap, type Result } from '../../../../runtime/index.ts';
import { trashContract } from './trash/trash-contract.ts';

export interface StoreMachine {
  readonly store: SnapshotStore;
  /** The store of the peer's next run. */
  readonly restart: () => SnapshotStore;
  /** Adds a numbered write of incompressible bytes to a tree, without syncing it. */
  readonly write: (path: string, value: number, bytes?: number) => void;
  readonly read: (path: string) => readonly number[] | undefined;
  /** A path for `copyLive`. */
  readonly directory: string;
}

export const ID = 'pvc-1';
export const MIB = 1024 ** 2;

const codeOf = (result: Result<unknown>): string => (result.ok ? 'ok' : result.error.code);

export async function collect(stream: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return Buffer.concat(chunks);
}

async function* streamOf(bytes: Uint8Array, error?: Error): AsyncGenerator<Uint8Array> {
  yield bytes;
  if (error !== undefined) throw error;
}

export const ship = async (
  from: StoreMachine,
  to: StoreMachine,
  name: string,
  parent?: string,
): Promise<void> => unwrap(await to.store.receive(ID, name, from.store.send(ID, name, parent)));

const snapshotsOf = async ({ store }: StoreMachine) => unwrap(await store.inspect(ID)).snapshots;

async function writeAndSnapshot(on: StoreMachine, term: number, value: number, bytes?: number) {
  on.write(on.store.livePath(ID, term), value, bytes);
  unwrap(await on.store.takeSnapshot(ID, term, `r-${value}`));
}

async function promote({ store, read }: StoreMachine, term: number, snapshot: string) {
  unwrap(await store.createLive(ID, term, snapshot));
  return read(store.livePath(ID, term));
}

export function snapshotStoreContract(createMachine: () => StoreMachine): void {
  const standby = async (claimBytes = MIB): Promise<StoreMachine> => {
    const machine = createMachine();
    unwrap(await machine.store.create(ID, claimBytes));
    return machine;
  };
  const primary = async (claimBytes?: number): Promise<StoreMachine> => {
    const machine = await standby(claimBytes);
    unwrap(await machine.store.createLive(ID, 0));
    return machine;
  };

  it('creates a volume without a tree, grows it but never shrinks it, and removes it', async () => {
    const { store } = await standby(1);
    const small = unwrap(await store.inspect(ID));
    deepEqual([small.terms, small.snapshots, small.sizeBytes], [[], [], reservedBytes(1)]);
    unwrap(await store.create(ID, 100 * MIB));
    unwrap(await store.create(ID, MIB));
    const large = unwrap(await store.inspect(ID));
    equal(large.sizeBytes, reservedBytes(100 * MIB));
    ok(large.freeBytes > small.freeBytes + 90 * MIB);
    deepEqual(unwrap(await store.list()), [ID]);
    for (const _ of [1, 2]) unwrap(await store.remove(ID));
    deepEqual(unwrap(await store.list()), []);
    equal(codeOf(await store.inspect(ID)), 'not-found');
    deepEqual(unwrap(await store.trash.list()), [], 'an empty volume skips the trash');
  });

  trashContract(() => {
    const { restart, write, read } = createMachine();
    const store = restart();
    return {
      trash: () => restart().trash,
      fill: async (id) => {
        unwrap(await store.create(id, MIB));
        unwrap(await store.createLive(id, 0));
        write(store.livePath(id, 0), 1);
      },
      hasData: async (id) =>
        (await store.inspect(id)).ok && String(read(store.livePath(id, 0))) === '1',
      remove: store.remove,
      undelete: store.undelete,
    };
  });

  it("undeletes a primary with its last writes, and a standby with its snapshot's", async () => {
    const one = await primary();
    const two = await standby();
    const name = snapshotName(0, 1_234);
    one.write(one.store.livePath(ID, 0), 1);
    unwrap(await one.store.takeSnapshot(ID, 0, name));
    await ship(one, two, name);
    one.write(one.store.livePath(ID, 0), 2);
    const undeleted = async ({ store, read }: StoreMachine) => {
      unwrap(await store.remove(ID));
      deepEqual(unwrap(await store.list()), []);
      const [entry] = unwrap(await store.trash.list());
      unwrap(await store.undelete(entry!.id, 'pvc-2'));
      const { snapshots } = unwrap(await store.inspect('pvc-2'));
      return [entry?.snapshotMs, snapshots, read(store.livePath('pvc-2', 0))];
    };
    deepEqual(await undeleted(one), [undefined, [], [1, 2]]);
    deepEqual(await undeleted(two), [1_234, [], [1]]);
  });

  it('keeps trees and snapshots over a restart and a repeated call, and copies a tree', async () => {
    const one = await primary();
    equal(unwrap(await one.store.isEmpty(ID)), true);
    await writeAndSnapshot(one, 0, 1);
    const store = one.restart();
    one.write(store.livePath(ID, 0), 2);
    unwrap(await store.createLive(ID, 0));
    unwrap(await store.takeSnapshot(ID, 0, 'r-1'));
    equal(unwrap(await store.isEmpty(ID)), false);
    for (const term of [10, 9]) deepEqual(await promote({ ...one, store }, term, 'r-1'), [1]);
    deepEqual(unwrap(await store.inspect(ID)).terms, [0, 9, 10]);
    unwrap(await store.copyLive(ID, 0, one.directory));
    for (const _ of [1, 2]) unwrap(await store.removeLive(ID, 0));
    deepEqual(one.read(one.directory), [1, 2]);
    equal(codeOf(await store.takeSnapshot(ID, 0, 'r-2')), 'not-found');
    equal(codeOf(await store.createLive(ID, 0, 'r-2')), 'not-found');
  });

  it('copies a snapshot into a tree beside its other files, also after all was unmounted', async () => {
    const one = await primary();
    await writeAndSnapshot(one, 0, 2);
    unwrap(await one.store.createLive(ID, 1));
    one.write(one.store.livePath(ID, 1), 1);
    unwrap(await one.store.unmountAll());
    for (const _ of [1, 2]) unwrap(await one.store.copySnapshot(ID, 'r-2', 1));
    deepEqual(one.read(one.store.livePath(ID, 1)), [1, 2]);
  });

  it('knows whether a tree has changed since a snapshot, even by a write that is not synced', async () => {
    const one = await primary();
    const hasChanged = async (term: number) => unwrap(await one.store.hasChanged(ID, term, 'r-1'));
    await writeAndSnapshot(one, 0, 1);
    await promote(one, 1, 'r-1');
    for (const term of [0, 1]) {
      equal(await hasChanged(term), false);
      one.write(one.store.livePath(ID, term), 2);
      equal(await hasChanged(term), true);
    }
  });

  it('sends differences in both directions after a failover and a return', async () => {
    const [paris, office] = [await primary(), await standby()];
    await writeAndSnapshot(paris, 0, 1, MIB);
    await ship(paris, office, 'r-1');
    await writeAndSnapshot(paris, 0, 2);
    await ship(paris, office, 'r-2', 'r-1');
    await writeAndSnapshot(paris, 0, 3);
    deepEqual(await promote(office, 1, 'r-2'), [1, 2]);
    await writeAndSnapshot(office, 1, 4);
    ok((await collect(office.store.send(ID, 'r-4', 'r-2'))).length < MIB / 10);
    await ship(office, paris, 'r-4', 'r-2');
    deepEqual(await promote(paris, 2, 'r-4'), [1, 2, 4]);
    await writeAndSnapshot(paris, 2, 5);
    ok((await collect(paris.store.send(ID, 'r-5', 'r-4'))).length < MIB / 10);
    await ship(paris, office, 'r-5', 'r-4');
    deepEqual(await promote(office, 3, 'r-5'), [1, 2, 4, 5]);
    deepEqual(paris.read(paris.store.livePath(ID, 0)), [1, 2, 3]);
  });

  it('sends differences between two machines that received the parent from a third', async () => {
    const [a, b, c] = [await primary(), await standby(), await standby()];
    await writeAndSnapshot(a, 0, 1);
    for (const to of [b, c]) await ship(a, to, 'r-1');
    await writeAndSnapshot(a, 0, 2);
    await ship(a, b, 'r-2', 'r-1');
    await ship(b, c, 'r-2', 'r-1');
    await promote(b, 1, 'r-2');
    await writeAndSnapshot(b, 1, 3);
    await ship(b, c, 'r-3', 'r-2');
    deepEqual(await promote(c, 2, 'r-3'), [1, 2, 3]);
  });

  it('lists nothing of a stream that throws, ends early, is damaged or lacks its parent', async () => {
    const [from, to] = [await primary(), await standby()];
    await writeAndSnapshot(from, 0, 1, MIB);
    await writeAndSnapshot(from, 0, 2);
    const whole = await collect(from.store.send(ID, 'r-1'));
    const half = whole.subarray(0, whole.length >> 1);
    const damaged = Buffer.from(whole);
    damaged[half.length]! ^= 1;
    const streams = [
      [streamOf(half, new Error('link lost')), 'unavailable'],
      [streamOf(whole, new Error('not authentic')), 'unavailable'],
      [streamOf(half), 'corrupt'],
      [streamOf(whole.subarray(0, -1)), 'corrupt'],
      [streamOf(Buffer.alloc(0)), 'corrupt'],
      [streamOf(damaged), 'corrupt'],
      [from.store.send(ID, 'r-2', 'r-1'), 'not-found'],
    ] as const;
    for (const [stream, code] of streams) {
      equal(codeOf(await to.store.receive(ID, 'r-1', stream)), code);
      equal(unwrap(await to.store.isEmpty(ID)), true);
    }
    for (const _ of [1, 2]) await ship(from, to, 'r-1');
    deepEqual(await snapshotsOf(to), ['r-1']);
  });

  it('refuses a snapshot that does not fit, and frees its space', async () => {
    const [from, to] = [await primary(400 * MIB), await standby()];
    await writeAndSnapshot(from, 0, 1, 100 * MIB);
    await writeAndSnapshot(from, 0, 2, 200 * MIB);
    equal(codeOf(await to.store.receive(ID, 'r-2', from.store.send(ID, 'r-2'))), 'too-large');
    await ship(from, to, 'r-1');
    deepEqual(await snapshotsOf(to), ['r-1']);
  });

  it('ends a transfer whose snapshot is removed, or whose reader returns early', async () => {
    const one = await primary();
    await writeAndSnapshot(one, 0, 1, 20 * MIB);
    for await (const _ of one.store.send(ID, 'r-1')) break;
    const stream = one.store.send(ID, 'r-1')[Symbol.asyncIterator]();
    await stream.next();
    for (const _ of [1, 2]) unwrap(await one.store.removeSnapshot(ID, 'r-1'));
    await rejects(collect({ [Symbol.asyncIterator]: () => stream }));
    await rejects(collect(one.store.send(ID, 'r-1')), { code: 'not-found' });
  });
}

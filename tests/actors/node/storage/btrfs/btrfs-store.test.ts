// The Btrfs adapter passes the snapshot store's contract, and handles its files, mounts and loop devices with care.

import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { unmountBelow } from '../../../../../actors/node/containers/volumes/disk/mount-table.ts';
import { whyNoBtrfs } from '../../../../../actors/node/storage/btrfs/btrfs-program.ts';
import { createBtrfsStore } from '../../../../../actors/node/storage/btrfs/btrfs-store.ts';
import { removeDirectory } from '../../../../../actors/peer/host/host-removal.ts';
import { unwrap } from '../../../../../runtime/index.ts';
import { skipBecause } from '../../../../skip-because.ts';
import { ID, MIB, ship, snapshotStoreContract } from '../snapshot-store-contract.ts';

const sh = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8' }).trim();

describe('the snapshot store on Btrfs', () => {
  let root = '';
  before(async function () {
    skipBecause(this, 'Btrfs', await whyNoBtrfs());
  });
  beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'skein-btrfs-'))));
  afterEach(() => removeDirectory(root));

  const createMachine = () => {
    const top = mkdtempSync(join(root, 'machine-'));
    const paths = { files: join(top, 'files'), mounts: join(top, 'mounts') };
    return {
      ...paths,
      file: join(paths.files, `${ID}.btrfs`),
      store: createBtrfsStore(paths),
      restart: () => createBtrfsStore(paths),
      write: (path: string, value: number, bytes = 100) =>
        writeFileSync(join(path, String(value)), randomBytes(bytes)),
      read: (path: string) =>
        readdirSync(path)
          .map(Number)
          .sort((a, b) => a - b),
      directory: join(top, 'copy'),
    };
  };
  const withTree = async (machine = createMachine()) => {
    unwrap(await machine.store.create(ID, MIB));
    unwrap(await machine.store.createLive(ID, 0));
    return { ...machine, live: machine.store.livePath(ID, 0) };
  };

  snapshotStoreContract(createMachine);

  it('uses one loop device with autoclear, and mounts the volume again after a reboot', async () => {
    const { file, mounts, live, write, read, restart } = await withTree();
    const devices = () => sh('losetup', '-nO', 'AUTOCLEAR', '-j', file);
    write(live, 1);
    // A pod's bind mount keeps the device in use.
    const held = join(root, 'pod');
    mkdirSync(held);
    sh('mount', '--bind', live, held);
    await unmountBelow(mounts);
    unwrap(await restart().inspect(ID));
    equal(devices(), '1');
    match(sh('findmnt', '-no', 'OPTIONS', join(mounts, ID)), /nosuid,nodev,noatime/);
    await unmountBelow(root);
    const store = restart();
    unwrap(await store.inspect(ID));
    deepEqual(read(live), [1]);
    equal(devices(), '1');
  });

  it('removes what a killed peer had received in part', async () => {
    const { mounts, restart } = await withTree();
    mkdirSync(join(mounts, ID, 'staging/1-1'));
    sh('btrfs', 'subvolume', 'create', join(mounts, ID, 'staging/1-1/r-1'));
    equal(unwrap(await restart().isEmpty(ID)), true);
  });

  it('transfers files that share extents with each other and with the parent', async () => {
    const [from, to] = [await withTree(), await withTree()];
    from.write(from.live, 1, MIB);
    for (const copy of [2, 3]) {
      sh('cp', '--reflink=always', join(from.live, '1'), join(from.live, String(copy)));
      unwrap(await from.store.takeSnapshot(ID, 0, `r-${copy}`));
    }
    await ship(from, to, 'r-2');
    await ship(from, to, 'r-3', 'r-2');
    unwrap(await to.store.createLive(ID, 1, 'r-3'));
    const copied = readFileSync(join(to.store.livePath(ID, 1), '3'));
    ok(copied.equals(readFileSync(join(from.live, '1'))));
  });

  it('stays writable on a full host disk, where it refuses to grow or to add a volume', async () => {
    const [disk, machine] = [join(root, 'disk'), createMachine()];
    sh('truncate', '-s', '320M', disk);
    sh('mkfs.ext4', '-q', '-m', '0', disk);
    mkdirSync(machine.files);
    sh('mount', '-o', 'loop', disk, machine.files);
    const { store, file, files, live, write } = await withTree(machine);
    const { size } = statSync(file);
    equal((await store.create(ID, 200 * MIB)).ok, false);
    equal((await store.create('pvc-2', MIB)).ok, false);
    deepEqual([statSync(file).size, unwrap(await store.list())], [size, [ID]]);
    sh('sh', '-c', `cat /dev/zero >${files}/filler 2>/dev/null; sync -f ${files}`);
    write(live, 1, 150 * MIB);
    unwrap(await store.takeSnapshot(ID, 0, 'r-1'));
    write(live, 2);
    sh('sync', '-f', live);
  });

  it('refuses names that lead out of its directories', async () => {
    const { store } = await withTree();
    for (const result of [
      await store.remove('../x'),
      await store.removeSnapshot(ID, '../live-0'),
    ]) {
      equal(result.ok || result.error.code, 'invalid');
    }
  });
});

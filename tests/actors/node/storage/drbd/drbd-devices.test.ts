// Volume replicas on two kernels: they connect, grow while in use, are copied at one point in time, and come back
// from the trash.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import type {
  LocalReplica,
  DeviceStep,
} from '../../../../../actors/node/storage/drbd/replica-devices.ts';
import type { Device } from '../../../../../actors/node/storage/drbd/device.ts';
import { fileBytes } from '../../../../../actors/node/storage/drbd/drbd-commands.ts';
import {
  trashSource,
  type TrashEntry,
} from '../../../../../actors/objects/storage/volume-trash.ts';
import { kernelTrouble, openKernelNetwork } from '../../../../e2e/kernels/kernel-network.ts';
import type { KernelNetwork } from '../../../../e2e/kernels/kernel-network.ts';
import { HANG_MS } from '../../../../timeouts.ts';
import { skipBecause } from '../../../../skip-because.ts';

const PROGRAM = resolve('dist/tests/e2e/kernels/device-process.js');
const MEBIBYTE = 2 ** 20;
const LOOK_MS = 50;

interface Seen {
  readonly mounted: readonly string[];
  readonly files: readonly { readonly volume: string }[];
  readonly devices: Readonly<Record<string, Device>>;
}

interface Machine {
  readonly address: string;
  readonly ask: <T>(call: string, ...words: readonly unknown[]) => Promise<T>;
  readonly act: (place: LocalReplica, step: DeviceStep) => Promise<void>;
  readonly inspect: () => Promise<Seen>;
  readonly trash: () => Promise<readonly TrashEntry[]>;
  readonly run: (...words: readonly string[]) => Promise<string>;
}

type Answer<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: Error };

/**
 * Tolerates errors for a while. On a busy machine a step may time out, and stalled kernels briefly disconnect. The step
 * is then retried, as the replicas actor does.
 */
function createPatience(): (why: string) => void {
  let sinceMs: number | undefined;
  return (why) => {
    sinceMs ??= performance.now();
    assert.ok(performance.now() - sinceMs < HANG_MS, why);
  };
}

function openMachine(network: KernelNetwork, directory: string, number: number): Machine {
  const address = `10.91.0.${number}`;
  const inside = network.kernel(directory, number);
  const place = join(directory, `kernel-${number}`);
  const data = join(directory, `machine-${number}`);
  mkdirSync(data);
  // Only these file systems can copy a file at one point in time.
  execFileSync('mkfs.btrfs', ['-q', join(place, 'disk')]);
  const words = [process.execPath, PROGRAM, `--data=${data}`, address, place];
  const [program, ...rest] = [...inside, ...words];
  spawn(program!, rest, { stdio: ['ignore', 'ignore', 'inherit'] });
  let serial = 0;
  const ask = async <T>(...call: readonly unknown[]): Promise<T> => {
    const number = serial++;
    const question = join(place, `ask-${number}`);
    writeFileSync(`${question}.part`, JSON.stringify(call));
    renameSync(`${question}.part`, question);
    const answer = join(place, `answer-${number}`);
    while (!existsSync(answer)) await wait(LOOK_MS);
    return (JSON.parse(readFileSync(answer, 'utf8')) as { readonly value: T }).value;
  };
  const insist = async <T>(...call: readonly unknown[]): Promise<T> => {
    const bear = createPatience();
    for (;;) {
      const answer = await ask<Answer<T>>(...call);
      if (answer.ok) return answer.value;
      bear(answer.error.message);
    }
  };
  return {
    address,
    ask,
    inspect: () => insist('inspect'),
    trash: () => insist('trash'),
    act: (where, step) => insist('act', where, step),
    run: (...line) => insist('run', ...line),
  };
}

describe('volume replicas on separate kernels', function () {
  // Kernels that are processes are slow, and those of a busy machine even more so.
  this.timeout(15 * 60_000);
  const directory = mkdtempSync(join(tmpdir(), 'skein-kernels-'));
  const place: LocalReplica = {
    volume: 'data',
    number: 3,
    sizeBytes: 64 * MEBIBYTE,
    secret: 's'.repeat(32),
  };
  const undeleted = { ...place, volume: 'undeleted', number: 5, sizeBytes: 128 * MEBIBYTE };
  let network: KernelNetwork;
  let [ada, bob]: [Machine, Machine] = [] as never;

  before(async function () {
    const files = { name: 'btrfs-progs', holds: '/sbin/mkfs.btrfs' };
    skipBecause(this, 'kernels of their own', await kernelTrouble(files));
    network = await openKernelNetwork();
    [ada, bob] = [openMachine(network, directory, 1), openMachine(network, directory, 2)];
    await Promise.all([ada, bob].map(untilAble));
  });
  after(async () => {
    if (network !== undefined) {
      for (const number of [1, 2]) network.cutPower(directory, number);
      await network.close();
    }
    rmSync(directory, { recursive: true });
  });

  /** Its kernel may load modules for longer than the first question waits. */
  const untilAble = async ({ ask }: Machine): Promise<void> => {
    const bear = createPatience();
    for (;;) {
      const why = await ask<string | undefined>('missing');
      if (why === undefined) return;
      bear(why);
    }
  };
  const device = async (machine: Machine, number: number): Promise<Device | undefined> =>
    (await machine.inspect()).devices[number];
  const until = async (machine: Machine, number: number, holds: (one: Device) => boolean) => {
    for (;;) {
      const one = await device(machine, number);
      if (one !== undefined && holds(one)) return;
      await wait(LOOK_MS);
    }
  };
  const both = (act: (own: Machine, other: Machine) => Promise<void>): Promise<unknown> =>
    Promise.all([act(ada, bob), act(bob, ada)]);
  const connect = (where: LocalReplica) =>
    both((own, other) =>
      own.act(where, { type: 'connect', to: other.address, isBehind: false, isOnly: false }),
    );

  it('connect with a secret that no list of processes shows, and grow while a pod writes', async () => {
    await both(async (own) => {
      await own.act(place, { type: 'make', id: 'a' });
      await own.act(place, { type: 'attach', id: 'a' });
    });
    const settings = await ada.run('/lib/drbd/drbdsetup-84', 'show', 'skein-3');
    assert.match(settings, /c-min-rate\s+20480k/, 'a busy volume catches up, too');
    await connect(place);
    await until(ada, 3, ({ connection }) => connection === 'Connected');
    await ada.act(place, { type: 'begin' });
    await until(ada, 3, ({ disk, otherDisk }) => disk === 'UpToDate' && otherDisk === 'UpToDate');
    for (const step of ['promote', 'format', 'mount'] as const) {
      await ada.act(place, { type: step, isAlone: false });
    }
    const mount = '/run/skein/replicated/data';
    await ada.run('sh', '-c', `echo kept > ${mount}/data/file`);
    const size = async () => Number(await ada.run('blockdev', '--getsize64', '/dev/drbd503'));
    const sizeBytes = 128 * MEBIBYTE;
    assert.ok((await size()) < sizeBytes);
    await bob.act(place, { type: 'enlarge', id: 'a', sizeBytes });
    await ada.act(place, { type: 'enlarge', id: 'a', sizeBytes });
    while ((await size()) < sizeBytes) await wait(LOOK_MS);
    await ada.act(place, { type: 'extend', sizeBytes });
    const [, blocks] = (await ada.run('df', '--output=size', mount)).trim().split('\n');
    assert.ok(Number(blocks) > 100 * 1_024, blocks);
    assert.equal(await ada.run('cat', `${mount}/data/file`), 'kept\n');
    await until(ada, 3, ({ otherDisk }) => otherDisk === 'UpToDate');
  });

  it('are cloned at one point in time, and the second replica catches up', async () => {
    const copy = { ...place, volume: 'copy', number: 4, sizeBytes: 128 * MEBIBYTE };
    assert.equal(await ada.ask('canClone'), true);
    await ada.act(copy, { type: 'clone', id: 'b', from: 'data' });
    await ada.run('sh', '-c', 'echo changed > /run/skein/replicated/data/data/file');
    await bob.act(copy, { type: 'make', id: 'c' });
    await ada.act(copy, { type: 'attach', id: 'b' });
    await bob.act(copy, { type: 'attach', id: 'c' });
    await ada.act(copy, { type: 'connect', to: bob.address, isBehind: false, isOnly: true });
    await bob.act(copy, { type: 'connect', to: ada.address, isBehind: true, isOnly: false });
    await until(bob, 4, ({ disk, otherDisk }) => disk === 'UpToDate' && otherDisk === 'UpToDate');
    assert.equal((await device(ada, 4))!.role, 'Secondary');
    // At the machine that only knows it from the other one.
    await bob.act(copy, { type: 'promote', isAlone: false });
    await bob.act(copy, { type: 'mount' });
    assert.equal(await bob.run('cat', '/run/skein/replicated/copy/data/file'), 'kept\n');
  });

  it('resume where they were if the machine goes off before they have grown', async () => {
    await ada.act(place, { type: 'unmount' });
    await ada.act(place, { type: 'demote' });
    await both(async (own) => own.act(place, { type: 'break-off' }));
    // What `enlarge` does first.
    const file = `${directory}/machine-1/copies/3.a.data`;
    const size = (await ada.run('stat', '--format=%s', file)).trim();
    await ada.run('sh', '-c', `echo ${size} > ${directory}/machine-1/copies/skein-3.grows`);
    await ada.run('/lib/drbd/drbdsetup-84', 'down', 'skein-3');
    await ada.run('fallocate', '--length', String(Number(size) * 2), file);
    // DRBD's programs remember the last size, unless that was lost as well.
    await ada.run('sh', '-c', 'rm -f /var/lib/drbd/*');
    await ada.act(place, { type: 'attach', id: 'a' });
    assert.equal((await ada.run('stat', '--format=%s', file)).trim(), size);
    assert.match((await device(ada, 3))!.disk, /UpToDate|Consistent/);
  });

  it('go to the trash, from which a replica becomes a new volume with two replicas', async () => {
    const copy = { ...place, volume: 'copy', number: 4, sizeBytes: 128 * MEBIBYTE };
    for (const type of ['unmount', 'demote'] as const) await bob.act(copy, { type });
    await both((own) => own.act(copy, { type: 'remove' }));
    const [entry, ...others] = await ada.trash();
    assert.deepEqual([entry?.volume, others], ['copy', []]);
    assert.ok(
      entry!.leastBytes! <= copy.sizeBytes &&
        fileBytes(entry!.leastBytes!) === fileBytes(copy.sizeBytes),
    );
    await ada.act(undeleted, { type: 'clone', id: 'd', from: trashSource(entry!.id) });
    await bob.act(undeleted, { type: 'make', id: 'e' });
    await ada.act(undeleted, { type: 'attach', id: 'd' });
    await bob.act(undeleted, { type: 'attach', id: 'e' });
    await ada.act(undeleted, { type: 'connect', to: bob.address, isBehind: false, isOnly: true });
    await bob.act(undeleted, { type: 'connect', to: ada.address, isBehind: true, isOnly: false });
    await until(bob, 5, ({ disk, otherDisk }) => disk === 'UpToDate' && otherDisk === 'UpToDate');
    await bob.act(undeleted, { type: 'promote', isAlone: false });
    await bob.act(undeleted, { type: 'mount' });
    assert.equal(await bob.run('cat', '/run/skein/replicated/undeleted/data/file'), 'kept\n');
  });

  it('leave no device, no live file and no loop behind', async () => {
    await bob.act(undeleted, { type: 'unmount' });
    for (const where of [place, undeleted]) {
      await both((own) => own.act(where, { type: 'remove' }));
    }
    for (const machine of [ada, bob]) {
      const { files, devices } = await machine.inspect();
      assert.deepEqual([files, devices], [[], {}]);
      assert.equal(await machine.run('losetup', '--noheadings', '--list'), '');
    }
  });
});

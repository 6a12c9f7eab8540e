// Restoring a zone from a copy of its state: the copy is consistent despite concurrent writes, and the restore is
// atomic.

import assert from 'node:assert/strict';
import { refoundLog } from '../../../consensus/recover/refound-log.ts';
import { surveyLog } from '../../../consensus/recover/survey-log.ts';
import { epochOf, foundingEpoch } from '../../../consensus/replica/epoch.ts';
import { replicaRecords } from '../../../consensus/replica/replica-records.ts';
import { encodeCommand, type Command } from '../../../consensus/store/command.ts';
import { createStateMachine } from '../../../consensus/store/state-machine.ts';
import type { Operation, StoreView } from '../../../consensus/store/store.ts';
import { createSimulatedDisk, type SimulatedDisk } from '../../simulation/simulated-disk.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { refusal } from '../log/log-fixture.ts';
import { createVirtualTime, seededRandom } from '../log/virtual-time.ts';
import { stoppedLog } from './stopped-log.ts';

const directory = '/data/log';
const segmentBytes = 4096;
const accounts = Array.from({ length: 400 }, (_, at) => `/bank/${String(at).padStart(3, '0')}`);
const TOTAL = accounts.length * 100;

const put = (key: string, value: string, lease = 0): Operation => ({
  type: 'put',
  key,
  value,
  ...(lease === 0 ? {} : { lease }),
});

/**
 * Accounts whose sum never changes, although each write moves money between two of them. `padding` characters next to
 * each amount decide how many chunks the encoded state has.
 */
function createBank(seed: number, padding: number) {
  const random = seededRandom(seed);
  const machine = createStateMachine();
  const apply = (command: Command): void => {
    const { answer } = machine.apply(machine.appliedIndex() + 1, encodeCommand(command));
    assert.ok(answer.ok);
  };
  const write = (success: readonly Operation[]): void =>
    apply({ type: 'transaction', transaction: { compare: [], success } });
  const amount = (value: number): string => `${value} ${'.'.repeat(padding)}`;
  for (const account of accounts) write([put(account, amount(100))]);
  apply({ type: 'grant-lease', id: 9, ttlMs: 1_000 });
  write([put('/lock', 'held', 9)]);
  return {
    machine,
    move: (): void => {
      const [from, to] = [0, 1].map(() => accounts[random.integer(accounts.length)]!);
      if (from === to) return;
      const held = (key: string): number => parseInt(machine.view.get(key)!.value, 10);
      write([put(from!, amount(held(from!) - 1)), put(to!, amount(held(to!) + 1))]);
    },
  };
}

const sumIn = (view: StoreView): number =>
  view.range('/bank/', '/bank0').kvs.reduce((sum, { value }) => sum + parseInt(value, 10), 0);

/** Reads a copy while the bank goes on between any two pieces of it. */
function* underWrites({ machine, move }: ReturnType<typeof createBank>): Generator<Uint8Array> {
  for (const chunk of machine.snapshot()) {
    yield chunk;
    for (let times = 0; times < 20; times++) move();
  }
}

function createMachine(seed: number) {
  const time = createVirtualTime();
  const disk = createSimulatedDisk({ clock: time.clock, random: seededRandom(seed) });
  return { time, disk };
}

const refound = (disk: SimulatedDisk, state: Iterable<Uint8Array>) =>
  refoundLog({
    disk: disk.boot(),
    directory,
    state,
    term: 7,
    changes: () => [[put('/new', 'here')]],
    random: seededRandom(1),
    segmentBytes,
  });

describe('restoring a log from a backup', () => {
  it('has a consistent state despite concurrent writes, without keys bound to leases', async () => {
    const bank = createBank(1, 4_000);
    const revision = bank.machine.view.revision();
    const { time, disk } = createMachine(1);
    const epoch = await time.run(refound(disk, underWrites(bank)));
    const found = await time.run(surveyLog(disk.boot(), directory));
    assert.ok(found !== 'over');
    assert.ok(bank.machine.view.revision() > revision + 100, 'nothing was written meanwhile');
    assert.equal(sumIn(found.view), TOTAL);
    assert.equal(found.view.get('/lock'), undefined);
    assert.equal(found.view.get('/new')?.value, 'here');
    assert.equal(found.voters.length, 1);
    assert.ok(found.term > 1_000_000);
    assert.equal(epochOf(found.view), epoch);
    assert.ok(found.epoch > foundingEpoch);
    assert.deepEqual(replicaRecords(found.view), []);
  });

  it('is whole or not there after a crash at any step, and may be run again', async () => {
    const state = [...createBank(2, 0).machine.snapshot()];
    const seen = { nothing: 0, whole: 0 };
    for (let step = 1, isCutOff = true; isCutOff; step++) {
      const { time, disk } = createMachine(step);
      isCutOff = false;
      const work = refound(disk, state);
      disk.crashAfter(step, () => (isCutOff = true));
      await time.run(work, () => isCutOff);
      disk.crashAfter(Infinity, () => undefined);
      const again = await time.run(refound(disk, state).catch((error: Error) => error));
      if (again instanceof Error) {
        seen.whole += 1;
        refusal('conflict', 'already')(again);
      } else seen.nothing += 1;
      const found = await time.run(surveyLog(disk.boot(), directory));
      assert.ok(found !== 'over' && sumIn(found.view) === TOTAL);
    }
    assert.ok(seen.nothing > 5 && seen.whole > 0, JSON.stringify(seen));
  });

  it('writes nothing for a truncated backup, nor over another log', async () => {
    const state = [...createBank(3, 0).machine.snapshot()];
    const { time, disk } = createMachine(3);
    const brokenOff = function* () {
      yield* state;
      throw new SkeinError('corrupt', 'it ends early');
    };
    await assert.rejects(time.run(refound(disk, brokenOff())), refusal('corrupt'));
    assert.deepEqual(disk.paths(), []);
    const other = await stoppedLog(1);
    await assert.rejects(
      other.time.run(refound(other.disk, state)),
      refusal('conflict', directory),
    );
  });
});

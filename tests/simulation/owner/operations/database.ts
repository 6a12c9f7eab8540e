// The database of a site: writes once a second wherever it runs, and checks each of its starts.

import { collectLossReports } from '../loss-reports.ts';
import type { Machine, OwnerWorld } from '../world.ts';
import { watchWriters, type Writer } from '../writers.ts';
import type { InstalledMachines } from './installed-machines.ts';

export interface Database<M = Machine> {
  /** The name of the machine on which it runs now. */
  readonly machine: () => string | undefined;
  /** The machine on which it started last. */
  readonly lastMachine: () => M | undefined;
  /** Whether it acknowledges another write in time. Each start has already been checked for all earlier writes. */
  readonly writesWithin: (seconds: number) => Promise<boolean>;
  /** Its acknowledged writes. */
  readonly writes: () => readonly number[];
  /** The owner gives up all other writes, as by a restore. */
  readonly keepOnly: (writes: readonly number[]) => void;
  /** While this is off, new writes are given up too. */
  readonly recordWrites: (isOn: boolean) => void;
  /** Whether the running database has this write. */
  readonly has: (write: number) => Promise<boolean>;
}

export function watchDatabase(world: OwnerWorld, machines: InstalledMachines): Database {
  const losses = collectLossReports(world);
  let acknowledged: readonly number[] = [];
  let writeCount = 0;
  let isRecording = true;
  let lastMachine: Machine | undefined;

  const checkLoss = async ({ zone, member }: Machine, lost: readonly number[]): Promise<void> => {
    while (!(await losses.read(zone))) await world.sleep(1);
    const { length } = lost.filter((value) => !losses.covers(value));
    if (length > 0)
      world.fail('stale', `the database started on ${member.name} without ${length} writes`);
  };
  const checkStart = ({ machine, path }: Writer): void => {
    const content = new Set(machines.of(machine.member).files.read(path));
    world.note(`the database starts on ${machine.member.name} with ${content.size} writes`);
    lastMachine = machine;
    const lost = acknowledged.filter((value) => !content.has(value));
    acknowledged = acknowledged.filter((value) => content.has(value));
    if (lost.length > 0) world.spawn(checkLoss(machine, lost));
    if (writers().length > 1) world.fail('overlap', 'the database runs twice');
  };
  const writers = watchWriters(world, checkStart);
  world.every(1, () => {
    const value = world.clock.wallMs();
    for (const { machine, path } of writers()) {
      if (!machines.of(machine.member).files.append(path, value)) continue;
      if (isRecording) acknowledged = [...acknowledged, value];
      writeCount++;
    }
  });

  const writesWithin = (seconds: number): Promise<boolean> => {
    const before = writeCount;
    return world.waitFor(() => writeCount > before, seconds);
  };
  return {
    machine: () => writers()[0]?.machine.member.name,
    lastMachine: () => lastMachine,
    writesWithin,
    writes: () => acknowledged,
    keepOnly: (writes) => (acknowledged = writes),
    recordWrites: (isOn) => (isRecording = isOn),
    has: async (write) =>
      writers().some(({ machine, path }) =>
        machines.of(machine.member).files.read(path)?.includes(write),
      ),
  };
}

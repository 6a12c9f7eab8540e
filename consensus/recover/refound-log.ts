// Recreates a zone from a backup of its state, on machines that never belonged to it.
//
//   state of a backup --leases ended, `changes` applied, only replica N, epoch e + 1--> log of replica N
//
// It takes over from a blank log by renaming one file, so after a crash there is all of it or nothing.

import { SkeinError, type Random } from '../../runtime/index.ts';
import type { Disk } from '../log/disk.ts';
import { defaultSegmentBytes, openLog, readLog, readNothing } from '../log/open-log.ts';
import type { SnapshotChunks } from '../log/log-storage.ts';
import { finishSuccession, succeedLog } from '../log/log-replacement.ts';
import { markLog, setMarkedLogAside } from '../log/set-aside.ts';
import { emptyConf } from '../raft/conf-change/changer.ts';
import { epochKey, epochOf, nextEpoch } from '../replica/epoch.ts';
import { REPLICA_ID_LIMIT } from '../replica/protocol.ts';
import { onlyReplica } from '../replica/replica-records.ts';
import { encodeCommand, type Command } from '../store/command.ts';
import { createStateMachine, type StateMachine } from '../store/state-machine.ts';
import type { Operation, StoreView } from '../store/store.ts';
import { TERM_STEP } from './recover-log.ts';
import { withLog } from './stored-replica.ts';

export interface Refounding {
  readonly disk: Disk;
  /** The directory for the new Raft log, which must not contain a log yet. */
  readonly directory: string;
  /** The state as returned by `ZoneLog.snapshot`. All of it is read before anything is written. */
  readonly state: SnapshotChunks;
  /** The zone's Raft term at the time of the backup. */
  readonly term: number;
  /** Further changes to make, as lists of operations that are applied in order. */
  readonly changes: (view: StoreView) => Iterable<readonly Operation[]>;
  readonly random: Random;
  readonly segmentBytes?: number | undefined;
}

/**
 * Resolves with the epoch of the new zone. Errors: conflict (there is a log), corrupt and unsupported (the state),
 * overloaded with `isDiskFull`, and those of `state`. After any of them there is no log.
 */
export async function refoundLog(refounding: Refounding): Promise<number> {
  const { disk, directory, state, random, segmentBytes = defaultSegmentBytes } = refounding;
  await assertNoLog(disk, directory);
  const machine = createStateMachine();
  const restoration = machine.restore();
  for await (const chunk of state) restoration.add(chunk);
  restoration.finish(1);
  const replicaId = 1 + random.integer(REPLICA_ID_LIMIT);
  const epoch = nextEpoch(epochOf(machine.view), random);
  const index = applyRestoreChanges(machine, refounding, replicaId, epoch);

  const { log: blank } = await openLog(disk, { directory, replicaId, segmentBytes });
  await blank.close();
  const term = refounding.term + TERM_STEP;
  await withLog(disk, directory, () =>
    succeedLog(disk, directory, {
      replicaId,
      hardState: { term, vote: 0, commit: index },
      meta: { index, term, conf: { ...emptyConf, voters: [replicaId] } },
      chunks: machine.snapshot(),
      segmentBytes,
    }),
  );
  return epoch;
}

/** Returns the index of the last entry. */
function applyRestoreChanges(
  machine: StateMachine,
  { changes }: Refounding,
  replicaId: number,
  epoch: number,
): number {
  let index = machine.appliedIndex();
  const apply = (command: Command): void => {
    const { answer } = machine.apply(++index, encodeCommand(command));
    if (!answer.ok) throw answer.error;
  };
  const write = (success: readonly Operation[]): void =>
    apply({ type: 'transaction', transaction: { compare: [], success } });
  for (const { id } of machine.leases()) apply({ type: 'end-lease', id });
  for (const operations of changes(machine.view)) write(operations);
  const begin = { type: 'put', key: epochKey, value: String(epoch) } as const;
  write([...onlyReplica(undefined, replicaId).success, begin]);
  return index;
}

/** Whether the directory has a Raft log. A blank log does not count, since a crash may have left it. */
export async function holdsLog(disk: Disk, directory: string): Promise<boolean> {
  await disk.makeDirectory(directory);
  await finishSuccession(disk, directory);
  const found = await readLog(disk, directory, readNothing);
  return found !== undefined && (found.snapshot !== undefined || found.hardState.term > 0);
}

/** Sets aside the log of a restore that was interrupted before the peer became a member, if there is one. */
export async function setUnusedLogAside(
  disk: Disk,
  directory: string,
  random: Random,
): Promise<void> {
  await disk.makeDirectory(directory);
  await setMarkedLogAside(disk, directory);
  if (!(await holdsLog(disk, directory))) return;
  await markLog(disk, directory, 'a restore was interrupted', random);
  await setMarkedLogAside(disk, directory);
}

async function assertNoLog(disk: Disk, directory: string): Promise<void> {
  if (!(await holdsLog(disk, directory))) return;
  throw new SkeinError(
    'conflict',
    `${directory} already holds a Raft log, which was not changed: restore into an empty directory`,
    { directory },
  );
}

// The write queue of the log: one write at a time, and everything queued meanwhile in the next one.
//
//   append -> queue -> [ write + sync ] -> resolve      failed write or sync -> stopped permanently
//                ^____ while it runs ___|               disk full            -> back to the front, stalled

import { assert, asSkeinError, SkeinError } from '../../runtime/index.ts';
import { isDiskFull } from './disk.ts';
import type { LogBatch } from './log-storage.ts';
import { maxRecordDataBytes } from './record.ts';
import { batchBytes } from './segment-writer.ts';

/** The most bytes that one write and one sync cover, unless a single batch is larger. */
export const maxGroupBytes = 4 << 20;
/** The most bytes that may wait for the disk; above it `append` rejects with `overloaded`. */
export const maxQueuedBytes = 256 << 20;

interface Settling {
  readonly done: () => void;
  readonly refuse: (error: SkeinError) => void;
}

interface Batch extends Settling {
  readonly type: 'batch';
  readonly batch: LogBatch;
  readonly bytes: number;
  readonly lastIndex: number;
}

interface Task extends Settling {
  readonly type: 'task';
  readonly run: () => Promise<void>;
  /** True for tasks that free space: they run even while batches wait for space. */
  readonly runsStalled: boolean;
}

type Job = Batch | Task;

export interface WriteQueue {
  readonly append: (batch: LogBatch) => Promise<void>;
  /** Runs a task exclusively: in queue order, or ahead of batches that wait for disk space. */
  readonly performAhead: (run: () => Promise<void>) => Promise<void>;
  /**
   * Runs a task exclusively, in queue order; batches queued from now on continue from `index`. On a full disk the task
   * is rejected, along with everything queued behind it.
   */
  readonly performRestart: (index: number, run: () => Promise<void>) => Promise<void>;
  /** Call this when there may be space again. */
  readonly resume: () => void;
  /** The error that stopped the queue; undefined while it accepts batches. */
  readonly stopped: () => SkeinError | undefined;
  /** Accepts nothing more, and resolves when all that is queued has settled. */
  readonly close: () => Promise<void>;
}

/** The queued jobs, and the log's last index before and after they are written. */
interface QueueState {
  jobs: Job[];
  bytes: number;
  /** The last index once everything queued is written. */
  queuedIndex: number;
  durableIndex: number;
  /** The first batch waits for disk space. */
  isStalled: boolean;
  stopped: SkeinError | undefined;
}

/** `write` writes a group and syncs it. Any failure except a full disk is final. */
export function createWriteQueue(
  lastIndex: number,
  write: (batches: readonly LogBatch[]) => Promise<void>,
): WriteQueue {
  const line: QueueState = {
    jobs: [],
    bytes: 0,
    queuedIndex: lastIndex,
    durableIndex: lastIndex,
    isStalled: false,
    stopped: undefined,
  };
  let draining: Promise<void> | undefined;

  const settle = async (group: readonly Job[]) => {
    const [first] = group;
    if (first?.type === 'task') await first.run();
    const batches = group.filter((job) => job.type === 'batch');
    if (batches.length > 0) await write(batches.map(({ batch }) => batch));
    line.durableIndex = batches.at(-1)?.lastIndex ?? line.durableIndex;
    for (const job of group) job.done();
  };

  const drain = async () => {
    // Waits until the caller's turn ends, so that everything appended in it shares the first write.
    await Promise.resolve();
    for (;;) {
      const group = line.isStalled ? takeAhead(line) : takeGroup(line);
      if (group.length === 0) break;
      await settle(group).catch((error: unknown) => {
        if (group[0]?.type === 'batch' && isDiskFull(error)) putBack(line, group);
        else refuseAll(line, group, error);
      });
    }
    draining = undefined;
  };

  const enqueue = (job: Job) => {
    line.jobs.push(job);
    draining ??= drain();
  };

  const perform = (run: () => Promise<void>, runsStalled: boolean) =>
    new Promise<void>((done, refuse) => {
      if (line.stopped !== undefined) refuse(line.stopped);
      else enqueue({ type: 'task', run, runsStalled, done, refuse });
    });
  const resume = () => {
    line.isStalled = false;
    draining ??= drain();
  };

  return {
    append: (batch) =>
      new Promise<void>((done, refuse) => {
        if (line.stopped !== undefined) return refuse(line.stopped);
        const bytes = batchBytes(batch);
        if (line.bytes > 0 && line.bytes + bytes > maxQueuedBytes) return refuse(queueFull());
        line.queuedIndex = continued(batch, line.queuedIndex);
        line.bytes += bytes;
        enqueue({ type: 'batch', batch, bytes, lastIndex: line.queuedIndex, done, refuse });
      }),
    performAhead: (run) => perform(run, true),
    performRestart: (index, run) => {
      line.queuedIndex = index;
      return perform(() => run().then(() => void (line.durableIndex = index)), false);
    },
    resume,
    stopped: () => line.stopped,
    close: async () => {
      const last = draining;
      line.stopped ??= new SkeinError('stopped', 'the log is closed');
      await last;
      refuseAll(line, [], line.stopped);
    },
  };
}

/** Takes the next jobs that share one write, or the next task. */
function takeGroup(line: QueueState): Job[] {
  const group = line.jobs.splice(0, groupLength(line.jobs));
  for (const job of group) if (job.type === 'batch') line.bytes -= job.bytes;
  return group;
}

/** Takes the tasks that need not wait for space. */
function takeAhead(line: QueueState): Job[] {
  const at = line.jobs.findIndex((job) => job.type === 'task' && job.runsStalled);
  return at === -1 ? [] : line.jobs.splice(at, 1);
}

/** Nothing of the group was written, so it stays first in the queue until there is space. */
function putBack(line: QueueState, group: readonly Job[]): void {
  line.isStalled = true;
  line.jobs.unshift(...group);
  for (const job of group) if (job.type === 'batch') line.bytes += job.bytes;
}

/** Batches queued behind a failed one would leave a gap, so they are rejected with it. */
function refuseAll(line: QueueState, group: readonly Job[], thrown: unknown): void {
  const error = asSkeinError(thrown);
  const why = `the log has stopped, a write or sync failed: ${error.message}`;
  if (!isDiskFull(error)) line.stopped ??= new SkeinError('stopped', why, {}, error);
  const refused = [...group, ...line.jobs];
  line.jobs = [];
  line.bytes = 0;
  line.queuedIndex = line.durableIndex;
  for (const job of refused) job.refuse(line.stopped ?? error);
}

/** How many jobs at the front share one write, or one task. */
function groupLength(queue: readonly Job[]): number {
  let count = 0;
  let bytes = 0;
  for (const job of queue) {
    if (job.type === 'task') return Math.max(1, count);
    bytes += job.bytes;
    if (count > 0 && bytes > maxGroupBytes) break;
    count += 1;
  }
  return count;
}

/** Returns the last index after the batch. A gap is a bug of the caller, and must never reach the disk. */
function continued(batch: LogBatch, lastIndex: number): number {
  let last = lastIndex;
  let isFirst = true;
  for (const { index, data } of batch.entries) {
    const isNext = isFirst ? index <= last + 1 : index === last + 1;
    // Checked first, so that the hot path does not build a message that nobody reads.
    if (!isNext || index <= 0) assert(false, `entry ${index} does not follow ${last}`);
    if (data.length > maxRecordDataBytes) {
      assert(false, `entry ${index} is too large: ${data.length} bytes`);
    }
    isFirst = false;
    last = index;
  }
  return last;
}

function queueFull(): SkeinError {
  return new SkeinError(
    'overloaded',
    `more than ${maxQueuedBytes} bytes are queued for the disk: retry when it has caught up`,
    { limit: maxQueuedBytes },
  );
}

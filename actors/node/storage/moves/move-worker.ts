// A machine's work in volume moves: it measures the old volumes that it has, and fills and verifies the new ones.

import { unchangedKey } from '../../../../consensus/index.ts';
import {
  asSkeinError,
  SkeinError,
  spawnLoop,
  unwrap,
  type Clock,
  type ReconcileLoop,
  type Spawn,
  type StepContext,
} from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import {
  auxiliaryClaimName,
  hasEnded,
  MOVE_LABEL,
  moveRecords,
  progressRecords,
  type MoveProgress,
  type VolumeMove,
} from '../../../objects/storage/volume-moves.ts';
import type { CopyPass } from './file-copier.ts';
import {
  connectToSource,
  mountedPaths,
  namespaceOfMove,
  ownHolder,
  type MoveDependencies,
} from './move-source.ts';

const MOUNT_INTERVAL_MS = 250;
/** After this time, a volume that is not mounted counts as a problem. */
const MOUNT_TIMEOUT_MS = 30_000;
/** A disk that is full for this long ends the move. Meanwhile its trash may be emptied. */
const FULL_TIMEOUT_MS = 30_000;
const RETRY_MS = 2_000;
const PROGRESS_INTERVAL_MS = 5_000;
/** The pods are stopped once a pass is this quick, or after so many passes if they write too fast for that. */
const QUICK_PASS_MS = 2_000;
const PASSES_LIMIT = 3;

export interface WorkerDependencies extends MoveDependencies {
  /** Pulls the images of the pods that use these claims. Resolves with the reason why one is missing. */
  readonly pullImages: (
    namespace: string,
    claims: readonly string[],
  ) => Promise<string | undefined>;
}

/** One attempt at the work of a phase. */
interface Attempt extends WorkerDependencies {
  readonly key: string;
  readonly move: VolumeMove;
  readonly paths: readonly string[];
  readonly clock: Clock;
  /** Aborts when the move leaves the phase. */
  readonly signal: AbortSignal;
}

/** What this run of the peer knows of a move. */
interface Memory {
  /** When the last pass began that compared all files. */
  comparedMs?: number;
  unmountedSinceMs?: number | undefined;
  fullSinceMs?: number | undefined;
}

/** Throws if the move has left its phase. */
async function report(
  { store, key, move }: Pick<Attempt, 'store' | 'key' | 'move'>,
  change: Omit<MoveProgress, 'id'>,
): Promise<void> {
  const record = moveRecords.at(key);
  const progress = progressRecords.at(key);
  const { id, phase } = record.read(store.view) ?? {};
  const before = progress.read(store.view);
  const compare = [record, progress].map((one) => unchangedKey(store.view, one.key));
  const next = { ...(before?.id === move.id && before), ...change, id: move.id };
  const isCurrent = id === move.id && phase === move.phase;
  if (
    !isCurrent ||
    !unwrap(await store.transact({ compare, success: [progress.put(next)] })).succeeded
  )
    throw new SkeinError('conflict', 'the move has changed');
}

/** Runs a pass for each claim, and resolves with the number of files that differed. */
async function pass(
  attempt: Attempt,
  { type, changedWithinMs }: Pick<CopyPass, 'type' | 'changedWithinMs'>,
  onProgress: CopyPass['onProgress'] = () => undefined,
): Promise<number> {
  const { copier, key, move, paths, clock, signal } = attempt;
  // A light peer does not know the pods of other nodes.
  const source = progressRecords.at(key).read(attempt.store.view)?.source ?? '';
  const isFinal = move.phase === 'finishing';
  const startMs = clock.monotonicMs();
  let differed = 0;
  for (const [index, path] of paths.entries()) {
    const pulled = await copier.pull(path, {
      type,
      changedWithinMs:
        changedWithinMs === undefined ? undefined : changedWithinMs + clock.monotonicMs() - startMs,
      connect: (copy) => connectToSource(attempt, source, { key, index, isFinal, copy }, signal),
      onProgress: (percent) => onProgress(Math.floor((100 * index + percent) / paths.length)),
      signal,
    });
    differed += unwrap(pulled);
  }
  return differed;
}

async function measure(attempt: Attempt): Promise<void> {
  const usedBytes: number[] = [];
  for (const path of attempt.paths) usedBytes.push(unwrap(await attempt.copier.usedBytes(path)));
  await report(attempt, { state: 'measured', source: attempt.node, usedBytes, problem: undefined });
}

async function copy(attempt: Attempt, memory: Memory): Promise<void> {
  const { key, move, clock } = attempt;
  await report(attempt, { state: 'copying' });
  const missing = await attempt.pullImages(
    namespaceOfMove(key),
    move.claims.map(({ name }) => name),
  );
  if (missing !== undefined) throw new SkeinError('unavailable', missing);
  let reportedMs = clock.monotonicMs();
  let reporting: Promise<unknown> | undefined;
  await pass(attempt, { type: 'copy' }, (percent) => {
    if (clock.monotonicMs() - reportedMs < PROGRESS_INTERVAL_MS) return;
    reportedMs = clock.monotonicMs();
    reporting = report(attempt, { percent, problem: undefined }).catch(() => undefined);
  });
  await reporting;
  await report(attempt, { percent: 100, problem: undefined });
  const comparedMs = clock.monotonicMs();
  await pass(attempt, { type: 'compare' });
  memory.comparedMs = comparedMs;
  for (
    let round = 0, startMs = comparedMs;
    round < PASSES_LIMIT && clock.monotonicMs() - startMs > QUICK_PASS_MS;
    round++
  ) {
    startMs = clock.monotonicMs();
    await pass(attempt, { type: 'copy' });
  }
  await report(attempt, { state: 'copied' });
}

/** Each file has been compared by checksum since its last change when this reports `verified`. */
async function finish(attempt: Attempt, { comparedMs }: Memory): Promise<void> {
  // After this write, a result that an earlier run of the peer has sent can no longer take effect.
  await report(attempt, { state: 'copying' });
  await pass(attempt, { type: 'copy' });
  for (let round = 0; round < PASSES_LIMIT; round++) {
    const changedWithinMs =
      comparedMs === undefined ? undefined : attempt.clock.monotonicMs() - comparedMs;
    if ((await pass(attempt, { type: 'verify', changedWithinMs })) === 0)
      return report(attempt, { state: 'verified', problem: undefined });
  }
  throw new SkeinError(
    'corrupt',
    'the copy still differs from the old volume: a program may be writing to it, or a disk is faulty',
  );
}

interface Task {
  readonly holder: Stored<'Pod'>;
  readonly claims: readonly string[];
  readonly run: (attempt: Attempt, memory: Memory) => Promise<void>;
}

function taskOf(deps: MoveDependencies, key: string, move: VolumeMove): Task | undefined {
  if (move.restore !== undefined) return undefined;
  const progress = progressRecords.at(key).read(deps.store.view);
  const state = progress?.id === move.id ? progress.state : undefined;
  const names = move.claims.map(({ name }) => name);
  if (move.phase === 'measuring') {
    const holder = ownHolder(deps, key, move, 'source');
    return holder && state === undefined ? { holder, claims: names, run: measure } : undefined;
  }
  const holder = move.node === deps.node ? ownHolder(deps, key, move, 'target') : undefined;
  const claims = names.map((name) => auxiliaryClaimName(move, name, 'new'));
  if (holder && move.phase === 'copying' && state !== 'copied')
    return { holder, claims, run: copy };
  return holder && move.phase === 'finishing' && state !== 'verified'
    ? { holder, claims, run: finish }
    : undefined;
}

async function step(
  deps: WorkerDependencies,
  key: string,
  memory: Memory,
  { clock, signal: stopped }: StepContext,
): Promise<number | undefined> {
  const { store, node, copier } = deps;
  const record = moveRecords.at(key);
  const move = record.read(store.view);
  const task = move && taskOf(deps, key, move);
  if (move === undefined || task === undefined) return undefined;
  const left = new AbortController();
  const stopWatching = record.watch(store, () => {
    if (record.read(store.view)?.phase !== move.phase) left.abort();
  });
  try {
    const missing = await copier.whyUnsupported();
    if (missing !== undefined)
      throw new SkeinError('unsupported', `${node} cannot copy volumes: ${missing}`);
    const paths = await mountedPaths(deps, task.holder, task.claims);
    memory.unmountedSinceMs =
      paths === undefined ? (memory.unmountedSinceMs ?? clock.monotonicMs()) : undefined;
    if (paths === undefined) {
      if (clock.monotonicMs() - memory.unmountedSinceMs! < MOUNT_TIMEOUT_MS)
        return MOUNT_INTERVAL_MS;
      const { namespace, name } = task.holder.metadata;
      throw new SkeinError(
        'timeout',
        `${node} has not mounted the volumes: see skein why pod/${name} -n ${namespace}`,
      );
    }
    await task.run(
      { ...deps, key, move, paths, clock, signal: AbortSignal.any([stopped, left.signal]) },
      memory,
    );
    memory.fullSinceMs = undefined;
    return undefined;
  } catch (error) {
    const { code, message } = asSkeinError(error);
    const nowMs = clock.monotonicMs();
    if (code === 'too-large') memory.fullSinceMs ??= nowMs;
    const staysFull = code === 'too-large' && nowMs - memory.fullSinceMs! >= FULL_TIMEOUT_MS;
    const problem = {
      problem: message.slice(0, 1_000),
      isPermanent: code === 'unsupported' || code === 'corrupt' || staysFull,
    };
    const reported = progressRecords.at(key).read(store.view);
    const isKnown =
      reported?.problem === problem.problem && reported.isPermanent === problem.isPermanent;
    if (code !== 'conflict' && !isKnown)
      await report({ store, key, move }, problem).catch(() => undefined);
    return RETRY_MS;
  } finally {
    stopWatching();
  }
}

/** Runs a loop for each move that has a holder pod on this node. Returns the functions that stop the watches. */
export function startMoveWorkers(deps: WorkerDependencies, spawn: Spawn): readonly (() => void)[] {
  const { store, view } = deps;
  /** By the id of the move. */
  const loops = new Map<string, ReconcileLoop>();
  const track = (): void => {
    const moves = [...moveRecords.list(store.view)].filter(([, move]) => !hasEnded(move));
    for (const [id, loop] of loops) {
      if (moves.some(([, move]) => move.id === id)) loop.wake();
      else if (loops.delete(id)) loop.stop();
    }
    for (const [key, move] of moves) {
      if (loops.has(move.id) || taskOf(deps, key, move) === undefined) continue;
      const memory: Memory = {};
      loops.set(
        move.id,
        spawnLoop(spawn, `move-${move.id}`, {
          step: (context) => step(deps, key, memory, context),
        }),
      );
    }
  };
  track();
  return [
    moveRecords.watch(store, track),
    view.watch(['Pod'], ({ object }) => {
      if (object?.metadata.labels?.[MOVE_LABEL] !== undefined) track();
    }),
  ];
}

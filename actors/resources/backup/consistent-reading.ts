// Reads a volume as a change stream that is consistent: by passes until nothing changes, or with a last pass while its
// containers are frozen.
//
//   live pass --nothing has changed--> unchanged
//       |--the next one would fit the pause--> frozen pass --in time--> frozen
//       '--passes no longer get shorter--> torn                '--too slow--> torn

import { asSkeinError, SkeinError, type Clock } from '../../../runtime/index.ts';
import type { PassOutcome, VolumeScan } from '../../node/containers/volumes/volume-archives.ts';
import type { ChangesSummary } from '../../objects/storage/change-stream.ts';

const PASSES_LIMIT = 5;
/** Another live pass is worthwhile if the last one took at most this share of the one before. */
const SHRINKING_SHARE = 0.7;
/** A pause of this length is not worth shortening. */
const BRIEF_PAUSE_MS = 500;

export interface PauseRules {
  /** 0 forbids freezing. */
  readonly maxPauseMs: number;
  /** Freezes whatever the prediction is, and fails where the copy would be torn. */
  readonly mustFreeze: boolean;
  /** Freezes the containers that may write, and returns the function that thaws them. Both throw if they fail. */
  readonly freeze: () => Promise<() => Promise<void>>;
  readonly clock: Clock;
}

type Verdict = Pick<ChangesSummary, 'consistency' | 'pauseMs' | 'why'>;

export const cannotFreeze = ({ message }: Error): SkeinError =>
  new SkeinError(
    'invalid',
    `cannot freeze the volume: ${message}; have the program write a dump into the volume, and leave out --freeze`,
  );

const secondsText = (ms: number): string => `${Number((ms / 1_000).toFixed(1))} s`;

/** `passes` are the durations of the live passes so far. The first reads everything, and so predicts nothing. */
export function needsAnotherPass(passes: readonly number[], maxPauseMs: number): boolean {
  if (passes.length < 2) return true;
  const [before = 0, last = 0] = passes.slice(-2);
  const isShrinking = last <= SHRINKING_SHARE * before;
  const isShortEnough = last <= Math.max(BRIEF_PAUSE_MS, maxPauseMs / 3);
  return maxPauseMs > 0 && passes.length < PASSES_LIMIT && isShrinking && !isShortEnough;
}

async function* freezeAndRead(
  scan: VolumeScan,
  predictedMs: number,
  { maxPauseMs, mustFreeze, freeze, clock }: PauseRules,
): AsyncGenerator<Uint8Array, Verdict> {
  if (maxPauseMs === 0) return { consistency: 'torn', why: 'freezing is turned off' };
  if (predictedMs > maxPauseMs && !mustFreeze) {
    const why = `its pods would pause for about ${secondsText(predictedMs)}, and the limit is ${secondsText(maxPauseMs)}`;
    return { consistency: 'torn', why };
  }
  let pauseMs: number | undefined;
  const timedFreeze = async (): Promise<() => Promise<void>> => {
    const thaw = await freeze();
    const startMs = clock.monotonicMs();
    return () =>
      thaw().finally(
        () => (pauseMs = Math.round(Math.min(maxPauseMs, clock.monotonicMs() - startMs))),
      );
  };
  const changes = await scan.frozenPass(timedFreeze).catch(asSkeinError);
  const paused = pauseMs === undefined ? {} : { pauseMs };
  if (changes instanceof SkeinError) {
    if (mustFreeze) throw cannotFreeze(changes);
    return { consistency: 'torn', why: changes.message, ...paused };
  }
  yield* changes;
  return { consistency: 'frozen', ...paused };
}

/** Yields the frames of all passes. */
export async function* readConsistently(
  scan: VolumeScan,
  rules: PauseRules,
): AsyncGenerator<Uint8Array, ChangesSummary> {
  const passes: number[] = [];
  let lacksAttributes = false;
  let last: PassOutcome;
  do {
    last = yield* scan.livePass();
    passes.push(last.workMs);
    lacksAttributes ||= last.lacksAttributes;
  } while (last.hasChanged && needsAnotherPass(passes, rules.maxPauseMs));
  const verdict: Verdict = last.hasChanged
    ? yield* freezeAndRead(scan, last.workMs, rules)
    : { consistency: 'unchanged' };
  return { ...verdict, ...(lacksAttributes && { lacksAttributes }) };
}

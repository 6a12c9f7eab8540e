// The progress of the long suite on one build: which results count, which file runs next, and the exit code.

/** `unfinished`: the file started, and then the run was interrupted or the build changed. */
export const OUTCOMES = ['passed', 'failed', 'skipped', 'unfinished'] as const;
export type Outcome = (typeof OUTCOMES)[number];

export interface Hashes {
  readonly programHash: string;
  readonly testHash: string;
}

export interface FileResult extends Hashes {
  readonly outcome: Outcome;
  /** In ISO 8601. */
  readonly startedAt: string;
}

/** A test file with its present hashes and its last result. */
export interface FileState extends Hashes {
  readonly file: string;
  readonly last: FileResult | undefined;
}

/** Mocha's counts for one file. A process that crashed counts as failing. */
export interface TestCounts {
  readonly passing: number;
  readonly failing: number;
  readonly pending: number;
}

export const EXIT_CODES = { passed: 0, failed: 1, remaining: 2, skipped: 3 } as const;

export function outcomeOf({ passing, failing, pending }: TestCounts): Outcome {
  if (failing > 0) return 'failed';
  return pending > 0 || passing === 0 ? 'skipped' : 'passed';
}

export const isSameBuild = (a: Hashes, b: Hashes): boolean =>
  a.programHash === b.programHash && a.testHash === b.testHash;

/** An unfinished file may have brought the machine down, so it must not block those that have not run. */
const RUN_ORDER = ['new', 'outdated', 'unfinished', 'skipped', 'failed'] as const;
type Status = (typeof RUN_ORDER)[number] | 'passed';

function statusOf(state: FileState): Status {
  if (state.last === undefined) return 'new';
  return isSameBuild(state, state.last) ? state.last.outcome : 'outdated';
}

/** The files that have not passed. The oldest result comes first, so that short runs on changing builds reach all. */
export function planRun<State extends FileState>(states: readonly State[]): readonly State[] {
  const startedMs = ({ last }: State): number =>
    last === undefined ? 0 : Date.parse(last.startedAt);
  return RUN_ORDER.flatMap((status) =>
    states
      .filter((state) => statusOf(state) === status)
      .sort((a, b) => startedMs(a) - startedMs(b)),
  );
}

/** The names of files, by what is known about them on this build. */
export type Progress = Readonly<Record<keyof typeof EXIT_CODES, readonly string[]>>;

export function progressOf(states: readonly FileState[]): Progress {
  const filesWith = (...statuses: readonly Status[]): readonly string[] =>
    states.filter((state) => statuses.includes(statusOf(state))).map(({ file }) => file);
  return {
    passed: filesWith('passed'),
    failed: filesWith('failed'),
    skipped: filesWith('skipped'),
    remaining: filesWith('new', 'outdated', 'unfinished'),
  };
}

export function exitCodeOf({ failed, remaining, skipped }: Progress): number {
  if (failed.length > 0) return EXIT_CODES.failed;
  if (remaining.length > 0) return EXIT_CODES.remaining;
  return skipped.length > 0 ? EXIT_CODES.skipped : EXIT_CODES.passed;
}

export function formatProgress(
  { passed, failed, skipped, remaining }: Progress,
  parts: readonly string[],
): string {
  return [
    ...failed.map((file) => `failed: ${file}`),
    ...skipped.map((file) => `skipped tests: ${file}`),
    ...(remaining.length > 0 ? ['Run the command again, without --fresh, to continue.'] : []),
    `Files of ${parts.join(', ')} on this build: ${passed.length} passed, ${failed.length} failed, ${skipped.length} with skipped tests, ${remaining.length} remaining`,
  ].join('\n');
}

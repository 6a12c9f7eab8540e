// Resumes the long suite: runs the files that have not passed on this build, until the time budget is spent.

import { batchesOf, type Batch, type Part } from '../suites.ts';
import { createHasher } from './hashes.ts';
import type { LongOptions } from './options.ts';
import { isSameBuild, outcomeOf, planRun, progressOf } from './progress.ts';
import type { FileState, Progress, TestCounts } from './progress.ts';
import { discardResults, readResults, recordResult } from './results-file.ts';

type BatchRunner = (batch: Batch) => Promise<TestCounts>;

interface LongFile {
  readonly file: string;
  readonly part: Part;
}

function readStates(files: readonly LongFile[]): readonly (LongFile & FileState)[] {
  const results = readResults();
  const hashesOf = createHasher();
  return files.map(({ file, part }) => ({ file, part, ...hashesOf(file), last: results[file] }));
}

async function runFile(file: string, runBatch: BatchRunner): Promise<void> {
  const started = { ...createHasher()(file), startedAt: new Date().toISOString() };
  recordResult(file, { ...started, outcome: 'unfinished' });
  const outcome = outcomeOf(await runBatch({ name: file, files: [file] }));
  if (isSameBuild(started, createHasher()(file))) recordResult(file, { ...started, outcome });
  else console.log(`The build changed while ${file} ran, so its result does not count.\n`);
}

export async function resumeLongSuite(
  parts: readonly Part[],
  { budgetMs, isFresh }: LongOptions,
  runBatch: BatchRunner,
): Promise<Progress> {
  const files = parts.flatMap((part) =>
    batchesOf(part).flatMap((batch) => batch.files.map((file) => ({ file, part }))),
  );
  if (isFresh) discardResults(files.map(({ file }) => file));
  const queue = [...planRun(readStates(files))];
  console.log(`${queue.length} of ${files.length} files have not passed on this build.\n`);

  // The budget counts from the start of the first file, so that every run makes progress.
  let startMs: number | undefined;
  const hasTime = (): boolean =>
    budgetMs === undefined || startMs === undefined || performance.now() - startMs < budgetMs;
  async function drain(part: Part): Promise<void> {
    while (queue[0]?.part === part && hasTime()) {
      startMs ??= performance.now();
      await runFile(queue.shift()!.file, runBatch);
    }
  }
  // Only files of the same part run beside each other.
  while (queue.length > 0 && hasTime()) {
    const { part } = queue[0]!;
    await Promise.all(Array.from({ length: part.jobs }, () => drain(part)));
  }
  if (queue.length > 0) console.log('The time budget is spent.\n');
  return progressOf(readStates(files));
}

// What `npm run simulate -- --owner` does: runs generated or given sequences, and prints one line for each.

import { generateSequence } from './owner/generator.ts';
import { runSequence, type SequenceResult } from './owner/run-sequence.ts';
import { formatSequence, parseSequence, type Sequence } from './owner/sequence.ts';
import { shrinkSequence } from './owner/shrink.ts';
import { generateProjectSequence } from './owner/project/generator.ts';

export interface OwnerFlags {
  readonly seed: number;
  readonly count: number;
  /** Whether the seeds give sequences with a Compose project. */
  readonly isProject: boolean;
  /** Whether the sequences, which must have a project, run on installed machines. */
  readonly isInstalled: boolean;
  /** Sequences as text. If there are any, they run in place of the seeds. */
  readonly replays: readonly string[];
  readonly shrinks: boolean;
  readonly stopsAtFailure: boolean;
  readonly isVerbose: boolean;
  /** A regular expression for the peers' log lines to print. */
  readonly logPattern: string | undefined;
}

function cpuSecondsSince(start: NodeJS.CpuUsage): string {
  const { user, system } = process.cpuUsage(start);
  return ((user + system) / 1e6).toFixed(1);
}

function formatResult(sequence: Sequence, result: SequenceResult, cpuSeconds: string): string {
  const { violation, commandCount, virtualSeconds, digest } = result;
  const figures = `cpu=${cpuSeconds}s virtual=${virtualSeconds}s commands=${commandCount} digest=${digest.slice(0, 8)}`;
  const line = `${figures} '${formatSequence(sequence)}'`;
  return violation === undefined
    ? `ok   ${line}`
    : `FAIL ${line}\n     ${violation.check}: ${violation.message}`;
}

async function printShrunk(sequence: Sequence, { violation }: SequenceResult): Promise<void> {
  const start = process.cpuUsage();
  let runs = 0;
  const shrunk = await shrinkSequence(sequence, async (candidate) => {
    runs++;
    const result = await runSequence(candidate);
    return result.violation?.check === violation?.check ? result.stepsBegun : undefined;
  });
  console.log(
    `     shrunk in ${runs} runs, cpu=${cpuSecondsSince(start)}s: '${formatSequence(shrunk)}'`,
  );
}

/** Whether all sequences passed. */
export async function runOwner(flags: OwnerFlags): Promise<boolean> {
  const { seed, count, replays, shrinks, stopsAtFailure, isVerbose, logPattern } = flags;
  const generate =
    flags.isProject || flags.isInstalled ? generateProjectSequence : generateSequence;
  const sequences =
    replays.length > 0
      ? replays.map(parseSequence)
      : Array.from({ length: count }, (_, index) => generate(seed + index));
  const options = {
    print: isVerbose || logPattern !== undefined ? console.log : undefined,
    logPattern: logPattern === undefined ? undefined : new RegExp(logPattern),
  };
  // Only installed machines need the bundled program, which that module checks when it is loaded.
  const run = flags.isInstalled
    ? (await import('../acceptance/owner/installed-sequence.ts')).runInstalledSequence
    : runSequence;
  const walkStart = process.cpuUsage();
  const failedSeeds: number[] = [];
  let sequenceCount = 0;
  let commandCount = 0;
  for (const sequence of sequences) {
    const start = process.cpuUsage();
    const result = await run(sequence, options);
    console.log(formatResult(sequence, result, cpuSecondsSince(start)));
    sequenceCount++;
    commandCount += result.commandCount;
    if (result.violation === undefined) continue;
    failedSeeds.push(sequence.seed);
    if (shrinks) await printShrunk(sequence, result);
    if (stopsAtFailure) break;
  }
  const failures =
    failedSeeds.length === 0 ? 'none failed' : `failed seeds: ${failedSeeds.join(', ')}`;
  console.log(
    `${sequenceCount} sequences, ${commandCount} commands, cpu=${cpuSecondsSince(walkStart)}s; ${failures}`,
  );
  return failedSeeds.length === 0;
}

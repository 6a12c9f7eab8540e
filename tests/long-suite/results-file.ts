// The results file of the long suite, with the last result of each test file.

import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import { UsageError } from './options.ts';
import { OUTCOMES, type FileResult } from './progress.ts';

export const RESULTS_FILE = '.long-results.json';

type Results = Readonly<Record<string, FileResult>>;

const resultsSchema = z.record(
  z.string(),
  z.object({
    outcome: z.enum(OUTCOMES),
    programHash: z.string(),
    testHash: z.string(),
    startedAt: z.iso.datetime(),
  }),
);

/** Undefined if the file is damaged. */
function tryReadResults(): Results | undefined {
  if (!existsSync(RESULTS_FILE)) return {};
  const text = readFileSync(RESULTS_FILE, 'utf8');
  try {
    return resultsSchema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

export function readResults(): Results {
  const results = tryReadResults();
  if (results !== undefined) return results;
  throw new UsageError(
    `${RESULTS_FILE} is damaged: run \`npm run test:long -- --fresh\` to discard it and start again`,
  );
}

/** Renames a complete file, so that a kill at any moment leaves valid results. */
function writeResults(results: Results): void {
  const temporary = `${RESULTS_FILE}.${process.pid}`;
  writeFileSync(temporary, `${JSON.stringify(results, undefined, 2)}\n`, { flush: true });
  renameSync(temporary, RESULTS_FILE);
}

/** Reads the file again, because another run may be recording another part. */
export function recordResult(file: string, result: FileResult): void {
  writeResults({ ...readResults(), [file]: result });
}

/** Discards the results of these files, or everything if the results file is damaged. */
export function discardResults(files: readonly string[]): void {
  const results = Object.entries(tryReadResults() ?? {});
  writeResults(Object.fromEntries(results.filter(([file]) => !files.includes(file))));
}

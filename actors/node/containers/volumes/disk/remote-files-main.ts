// Does one task in a volume whose disk or server may not answer, as a process that the peer need not wait for.
// Started as `distant-files.js TASK`, with the task as JSON.

import { asSkeinError } from '../../../../../runtime/index.ts';
import { doFileTask } from './file-task.ts';
import type { FileTask } from './file-task.ts';
import type { DistantFailure } from './file-worker.ts';

/** Whoever waits for this process knows by these words that it goes on. */
const TELL_MS = 1_000;
let toldMs = performance.now();

function tell(): void {
  if (performance.now() - toldMs < TELL_MS) return;
  toldMs = performance.now();
  process.stdout.write('.');
}

try {
  process.stdout.write(await doFileTask(JSON.parse(process.argv[2]!) as FileTask, tell));
} catch (error) {
  const { code, message } = asSkeinError(error);
  process.stderr.write(JSON.stringify({ code, message } satisfies DistantFailure));
  process.exitCode = 1;
}

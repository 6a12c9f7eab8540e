// The helper process that runs one file task in a volume whose disk or server may hang, so that the peer need not
// block. Started as `distant-files.js TASK`, with the task as JSON.

import { asSkeinError } from '../../../../../runtime/index.ts';
import { doFileTask, type FileTask } from './file-task.ts';
import type { WorkerFailure } from './file-worker.ts';

/** The interval of the heartbeat that tells the waiting peer that this process is making progress. */
const HEARTBEAT_INTERVAL_MS = 1_000;
let toldMs = performance.now();

function heartbeat(): void {
  if (performance.now() - toldMs < HEARTBEAT_INTERVAL_MS) return;
  toldMs = performance.now();
  process.stdout.write('.');
}

async function run(): Promise<void> {
  try {
    process.stdout.write(await doFileTask(JSON.parse(process.argv[2]!) as FileTask, heartbeat));
  } catch (error) {
    const { code, message } = asSkeinError(error);
    process.stderr.write(JSON.stringify({ code, message } satisfies WorkerFailure));
    process.exitCode = 1;
  }
}

void run();

// The process that runs one pass over a volume, or fills one. Started as `volume-blocks.js TASK`, with the task as JSON.
//
// A pass writes its changes to standard output, and its outcome to standard error. A filling reads standard input.

import { createReader, createWriter, writeAll } from './buffered-files.ts';
import { applyChanges } from './change-applier.ts';
import { runPass, type PassTask } from './scan-pass.ts';

export type BlocksTask =
  | ({ readonly type: 'pass' } & PassTask)
  | { readonly type: 'fill'; readonly root: string };

// `process.stdout` and its like would make the pipes non-blocking.
const STDIN = 0;
const STDOUT = 1;
const STDERR = 2;

try {
  const task = JSON.parse(process.argv[2]!) as BlocksTask;
  if (task.type === 'fill') applyChanges(task.root, createReader(STDIN));
  else writeAll(STDERR, Buffer.from(JSON.stringify(runPass(task, createWriter(STDOUT)))));
} catch (error) {
  writeAll(STDERR, Buffer.from((error as Error).message));
  process.exitCode = 1;
}

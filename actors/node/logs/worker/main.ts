// The log worker: a small process that a peer starts to compress or search logs, and stops when it is idle.
//
//   one task per line --> the documents of its response, one per line --> {"done":true}

import { writeSync } from 'node:fs';
import { jsonLines } from '../../../objects/logs/json-lines.ts';
import type { ArchiveTask, TaskEnd } from '../archive-tasks.ts';
import { shrinkArchive } from './retention.ts';
import { compressArchive } from './compression.ts';
import { searchLogs } from './search.ts';

/** Output is buffered up to this length. */
const WRITE_LENGTH = 64 * 1024;
const STANDARD_OUTPUT = 1;

/** Blocks until the peer has read the text, so that a response does not fill the memory. */
function writeOutput(text: string): void {
  const bytes = Buffer.from(text);
  for (let done = 0; done < bytes.length;) done += writeSync(STANDARD_OUTPUT, bytes, done);
}

function answersTo(task: ArchiveTask): Iterable<unknown> {
  if (task.type === 'search') return searchLogs(task);
  return [task.type === 'pack' ? compressArchive(task) : shrinkArchive(task)];
}

function answer(task: ArchiveTask): void {
  let text = '';
  for (const one of answersTo(task)) {
    text += `${JSON.stringify(one)}\n`;
    if (text.length < WRITE_LENGTH) continue;
    writeOutput(text);
    text = '';
  }
  writeOutput(text);
}

process.umask(0o077);
// The peer decides when this program ends.
for (const signal of ['SIGHUP', 'SIGINT'] as const) process.on(signal, () => {});

async function serve(): Promise<void> {
  for await (const task of jsonLines(process.stdin)) {
    let end: TaskEnd = { done: true };
    try {
      answer(task as ArchiveTask);
    } catch (error) {
      end = { failed: (error as Error).message };
    }
    writeOutput(`${JSON.stringify(end)}\n`);
  }
}

void serve();

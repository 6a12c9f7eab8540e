// Runs a program, and lets a test wait for its output.

import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PEER_NAMES } from '../../cli/machines/demo/demo-cluster.ts';
import { PROGRAM } from '../program.ts';
import { checkLogText } from '../uncaught-errors.ts';
import { recordProgram } from '../command-coverage/command-log.ts';

export interface Spoken {
  readonly child: ChildProcess;
  /** Resolves when standard output or standard error matches the pattern. */
  readonly says: (pattern: RegExp) => Promise<RegExpExecArray>;
  readonly exited: Promise<number | null>;
  readonly text: () => string;
}

/** The logs of the peers that `skein demo` has started in this directory. */
const demoLogsIn = (directory: string): readonly string[] =>
  PEER_NAMES.map((name) => join(directory, '.skein', `${name}.log`)).filter(existsSync);

export function startSpoken(
  directory: string,
  command: string,
  words: readonly string[],
  environment: NodeJS.ProcessEnv = process.env,
): Spoken {
  const child = spawn(command, words, {
    cwd: directory,
    env: environment,
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  let text = '';
  const hear = new Set<() => void>();
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8');
    stream.on('data', (chunk: string) => {
      text += chunk;
      for (const listener of hear) listener();
    });
  }
  child.on('close', (code) => {
    recordProgram([command, ...words], code);
    checkLogText(words.join(' '), text);
    if (!words.includes('demo') && !words.includes('first-flight')) return;
    for (const log of demoLogsIn(directory)) checkLogText(log, readFileSync(log, 'utf8'));
  });
  // The last output may arrive after the exit event.
  const exited = new Promise<number | null>((done) => child.on('close', done));
  return {
    child,
    exited,
    text: () => text,
    says: (pattern) =>
      new Promise((done, failed) => {
        const listen = (): void => {
          const found = pattern.exec(text);
          if (found === null) return;
          hear.delete(listen);
          done(found);
        };
        hear.add(listen);
        void exited.then(() => failed(new Error(`it ended without ${pattern}:\n${text}`)));
        listen();
      }),
  };
}

/** `skein WORDS` in that directory. */
export const startSkein = (directory: string, words: readonly string[]): Spoken =>
  startSpoken(directory, process.execPath, [PROGRAM, ...words]);

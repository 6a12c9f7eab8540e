// Starts peers as `skein up` does, each in its network namespace, and runs commands there.

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseReady } from '../../../cli/machines/demo/child-peer.ts';
import { HANG_MS } from '../../timeouts.ts';
import { watchLog } from '../../uncaught-errors.ts';
import { PROGRAM } from '../../program.ts';
import type { Ran } from '../cluster.ts';
import { inside, type Place } from './network.ts';

export interface NatPeer {
  readonly place: Place;
  readonly logFile: string;
  /** As in its ready line. */
  readonly mesh: string;
  /** `skein WORDS`, run beside this peer, through its API. */
  readonly skein: (...words: readonly string[]) => Promise<Ran>;
  /** A script of Node, run beside this peer. */
  readonly script: (text: string) => Promise<Ran>;
  readonly stop: () => Promise<void>;
}

function run(place: Place, words: readonly string[], input = ''): Promise<Ran> {
  const [program, ...rest] = [...inside(place), process.execPath, ...words];
  return new Promise((done) => {
    const child = execFile(
      program!,
      rest,
      { timeout: HANG_MS, maxBuffer: 16 * 1024 * 1024 },
      (error, out, err) => {
        const code = error === null ? 0 : typeof error.code === 'number' ? error.code : -1;
        done({ code, out, err });
      },
    );
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input);
  });
}

/** Resolves when it is Ready; rejects when it ends before, or takes too long. */
export async function startNatPeer(
  place: Place,
  directory: string,
  words: readonly string[],
  token = '',
  build = PROGRAM,
): Promise<NatPeer> {
  const logFile = join(directory, `${place}.log`);
  watchLog(logFile);
  const log = openSync(logFile, 'a', 0o600);
  const own = [
    'up',
    '--name',
    place,
    '--data',
    join(directory, place),
    '--driver',
    'process',
    '--log-level',
    'debug',
  ];
  const [program, ...rest] = [...inside(place), process.execPath, build, ...own, ...words];
  const child: ChildProcess = spawn(program!, rest, { stdio: ['pipe', 'pipe', log] });
  closeSync(log);
  child.stdin!.end(token);
  const signal = AbortSignal.timeout(HANG_MS);
  const lines = createInterface({ input: child.stdout! });
  const ready = (async () => {
    for await (const line of lines) {
      const found = parseReady(line);
      if (found !== undefined) return found;
    }
    throw new Error(
      `${place} ended before it was Ready: ${readFileSync(logFile, 'utf8').slice(-2_000)}`,
    );
  })();
  const late = once(signal, 'abort').then(() => {
    throw new Error(`${place} was not Ready within ${HANG_MS} ms: see ${logFile}`);
  });
  const { kubeconfig, mesh } = await Promise.race([ready, late]).catch((error: unknown) => {
    // The caller has no handle on the process yet, so it must be killed here.
    child.kill('SIGKILL');
    throw error;
  });
  return {
    place,
    logFile,
    mesh,
    skein: (...line) => run(place, [build, ...line, '--kubeconfig', kubeconfig]),
    script: (text) => run(place, ['-e', text]),
    stop: async () => {
      if (child.exitCode !== null || child.signalCode !== null) return;
      child.kill('SIGTERM');
      await once(child, 'exit');
    },
  };
}

// Adapter over /proc: finds out whether a running HAProxy's program or libraries were replaced, as by a package update,
// and whether it can reload with the new ones. A master that executes a broken program exits, and its workers with it.

import { readFile, readlink, realpath, stat } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import { runProgram, type Clock } from '../../../../runtime/index.ts';
import { CONFIGURATION } from '../proxy-files.ts';
import { check } from './haproxy-program.ts';
import type { ProxyMaster } from './proxy-console.ts';

const VERSION_TIMEOUT_MS = 10_000;
/** A verdict on the same files stands for this long, because a rollout updates the proxy many times a second. */
const VERDICT_RETRY_MS = 5_000;

export type ProgramState =
  | { readonly type: 'current' }
  /** A reload changes to the new files, which `files` identifies. */
  | { readonly type: 'replaced'; readonly files: string }
  /** A reload would end the proxy. */
  | { readonly type: 'broken'; readonly why: string }
  /** The new program runs, but a reload with the present configuration would not change to it. */
  | { readonly type: 'refused'; readonly why: string };

export interface ProgramWatch {
  readonly examine: (master: ProxyMaster, program: string) => Promise<ProgramState>;
  /** Records a reload for these files, so that one which has no effect is not repeated. */
  readonly reloadedFor: (files: string) => void;
}

/** The program that the master executes at a reload. Undefined outside Linux. */
export async function programOf({ pid }: ProxyMaster): Promise<string | undefined> {
  const [first = ''] = (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')).split('\0');
  return isAbsolute(first) ? first : undefined;
}

async function replacedFiles(pid: number, program: string): Promise<readonly string[]> {
  const running = await readlink(`/proc/${pid}/exe`).catch(() => undefined);
  if (running === undefined) return [];
  const installed = await realpath(program).catch(() => undefined);
  const maps = await readFile(`/proc/${pid}/maps`, 'utf8').catch(() => '');
  const libraries = maps.matchAll(/^\S+ ..x. [^/\n]*(\/.*\.so\b.*) \(deleted\)$/gm);
  return [
    ...(running === installed ? [] : [program]),
    ...Array.from(libraries, ([, path]) => path!),
  ];
}

const identityOf = (path: string): Promise<string> =>
  stat(path).then(
    ({ ino, ctimeMs }) => `${path} ${ino} ${ctimeMs}`,
    () => path,
  );

async function verdictOn(program: string, directory: string, files: string): Promise<ProgramState> {
  // An empty file is a shell script that accepts every configuration.
  const version = await runProgram(program, ['-v'], {
    cwd: directory,
    timeoutMs: VERSION_TIMEOUT_MS,
  });
  if (!version.ok || !/^HA-?Proxy version/m.test(version.value)) {
    const why = version.ok ? 'it prints no version' : version.error.message.slice(0, 300);
    return { type: 'broken', why: `${program} does not run: ${why}` };
  }
  const faults = await check(program, directory, CONFIGURATION);
  return faults === undefined
    ? { type: 'replaced', files }
    : { type: 'refused', why: `the new ${program} rejects the configuration: ${faults.why}` };
}

export function createProgramWatch(directory: string, clock: Clock): ProgramWatch {
  let reloaded: string | undefined;
  let last:
    | { readonly files: string; readonly atMs: number; readonly state: ProgramState }
    | undefined;
  return {
    examine: async ({ pid, worker }, program) => {
      // After a failed reload the master has the new files, and the worker the old ones.
      const pids = worker === undefined ? [pid] : [pid, worker];
      const found = await Promise.all(pids.map((one) => replacedFiles(one, program)));
      const paths = [...new Set(found.flat())];
      if (paths.length === 0) return { type: 'current' };
      const files = (await Promise.all(paths.map(identityOf))).join('\n');
      if (files === reloaded)
        return { type: 'refused', why: `a reload has not changed to the new ${paths.join(', ')}` };
      const nowMs = clock.monotonicMs();
      if (last?.files === files && nowMs - last.atMs < VERDICT_RETRY_MS) return last.state;
      const state = await verdictOn(program, directory, files);
      last = state.type === 'replaced' ? undefined : { files, atMs: nowMs, state };
      return state;
    },
    reloadedFor: (files) => void (reloaded = files),
  };
}

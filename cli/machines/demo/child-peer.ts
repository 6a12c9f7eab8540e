// Runs a peer as a child process of this program.
//
//   starting --line `ready …`--> ready --stop()--> ending --> exited
//      └--------------- exits: its last words say why -----------┘

import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { refused } from '../../shell/failure.ts';
import { MALLOC_SETTINGS } from '../../start/allocator.ts';
import { SYSTEM_PORTS } from '../../client/command-ports.ts';

/**
 * How long a peer has to stop itself and its pods, which keep running if it is killed. Busy machines need a long time.
 */
const STOP_TIMEOUT_MS = 60_000;

/** The values in the line `ready …`. */
export interface Ready {
  readonly name: string;
  readonly mesh: string;
  readonly api: string;
  readonly kubeconfig: string;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ChildPeer {
  readonly name: string;
  readonly pid: number;
  /** Rejects with the peer's own error message when it ends before it is ready. */
  readonly ready: Promise<Ready>;
  readonly exited: Promise<Exit>;
  readonly hasExited: () => boolean;
  /** Sends SIGTERM, then SIGKILL if necessary. Resolves with false when the peer had to be killed. */
  readonly stop: () => Promise<boolean>;
}

export interface ChildOptions {
  readonly name: string;
  /** A command prefix that runs the peer elsewhere, such as in another network namespace. */
  readonly inside?: readonly string[];
  /** The compiled main file of this program. */
  readonly program: string;
  readonly args: readonly string[];
  /**
   * Written to the child's standard input, because a token is secret and process arguments are visible to other users.
   */
  readonly input?: string;
  /** The file for the child's standard error. */
  readonly logFile: string;
}

/** Parses `ready name=… mesh=… api=… kubeconfig=…`, also with `zone=… tied=…`; undefined for any other line. */
export function parseReady(line: string): Ready | undefined {
  if (!line.startsWith('ready ')) return undefined;
  const found =
    /^ready name=(\S+) mesh=(\S+) api=(\S+) kubeconfig=(.+?)(?: zone=\S+ tied=\S+)?$/.exec(line);
  if (found === null) return undefined;
  const [, name = '', mesh = '', api = '', kubeconfig = ''] = found;
  return { name, mesh, api, kubeconfig };
}

/** The last error message in the peer's log. */
function lastError(logFile: string): string {
  const text = readFileSync(logFile, 'utf8');
  const at = text.lastIndexOf('\nskein: ');
  if (at >= 0) return text.slice(at + '\nskein: '.length).trim();
  if (text.startsWith('skein: ')) return text.slice('skein: '.length).trim();
  return `see its log: ${logFile}`;
}

export const exitText = ({ code, signal }: Exit): string =>
  signal === null ? `exited with code ${code ?? 0}` : `was killed by ${signal}`;

/**
 * The child runs in a session of its own, so that Ctrl-C reaches only this program, which then stops its peers in
 * order. It also has a channel to this program, so that it stops by itself when this program is killed.
 */
export function startChild(options: ChildOptions): ChildPeer {
  const log = openSync(options.logFile, 'w', 0o600);
  const { inside = [], program } = options;
  const [command, ...argv] = [...inside, process.execPath, program, ...options.args];
  const child: ChildProcess = spawn(command!, argv, {
    stdio: ['pipe', 'pipe', log, 'ipc'],
    detached: true,
    // A process with an IPC channel cannot restart itself to get them.
    env: { ...MALLOC_SETTINGS, ...process.env },
  });
  closeSync(log);
  child.stdin?.on('error', () => undefined);
  child.stdin?.end(options.input ?? '');
  const exited = new Promise<Exit>((resolve) => {
    child.on('error', () => resolve({ code: 1, signal: null }));
    child.on('exit', (code, signal) => resolve({ code, signal }));
  });
  const ready = new Promise<Ready>((resolve, reject) => {
    createInterface({ input: child.stdout! }).on('line', (line) => {
      const readyInfo = parseReady(line);
      if (readyInfo !== undefined) resolve(readyInfo);
    });
    void exited.then((exit) =>
      reject(refused(`${options.name} ${exitText(exit)}: ${lastError(options.logFile)}`)),
    );
  });
  ready.catch(() => undefined);
  const hasExited = (): boolean => child.exitCode !== null || child.signalCode !== null;
  return {
    name: options.name,
    pid: child.pid ?? 0,
    ready,
    exited,
    hasExited,
    stop: async () => {
      if (hasExited()) return true;
      child.kill('SIGTERM');
      let wasKilled = false;
      const timer = SYSTEM_PORTS.clock.setTimer(STOP_TIMEOUT_MS, () => {
        wasKilled = true;
        child.kill('SIGKILL');
      });
      await exited;
      timer.cancel();
      return !wasKilled;
    },
  };
}

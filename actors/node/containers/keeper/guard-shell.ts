// The guard shell: a shell that waits for EOF on a pipe from this process, and so can act when this process is killed.
// If the shell is killed, another is started.

import { spawn, type ChildProcess } from 'node:child_process';

/** The pause before a failed shell is replaced, so that there is no rapid loop. */
const RESTART_DELAY_MS = 50;

/** Sent when the shell is not needed any more. */
const OUT = 'out';

const WAIT = `
while read -r line; do
  [ "$line" = ${OUT} ] && exit
  told=$line
done`;

export interface GuardShellPlan {
  /**
   * The script that the shell runs when this process dies. `$told` is the last line that the shell received, and `"$@"`
   * starts this program again.
   */
  readonly script: string;
  /** The arguments with which the shell starts this program again. */
  readonly words: readonly string[];
  /** Called for each new shell; without a pid if it could not be started. */
  readonly started?: (pid: number | undefined) => void;
}

export interface GuardShell {
  readonly tell: (line: string) => void;
  readonly dismiss: () => void;
}

export function startGuardShell(
  { script, words, started }: GuardShellPlan,
  firstLine = '',
): GuardShell {
  let shell: ChildProcess | undefined;
  let lastLine = firstLine;
  let isOver = false;
  const say = (line: string): void => void shell?.stdin?.write(`${line}\n`);
  const start = (): void => {
    if (shell !== undefined || isOver) return;
    const next = [process.execPath, process.argv[1]!, ...words];
    shell = spawn('sh', ['-c', `${WAIT}\n${script}`, 'skein-fuse', ...next], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    shell.unref();
    const again = (): void => {
      shell = undefined;
      setTimeout(start, RESTART_DELAY_MS);
    };
    shell.once('exit', again);
    // A machine without a shell has no guard shell. If only processes or file descriptors ran out, a later attempt may
    // succeed.
    shell.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ENOENT') isOver = true;
      else again();
    });
    // The end of the shell is handled above. There is no stream if file descriptors ran out.
    shell.stdin?.on('error', () => {});
    say(lastLine);
    started?.(shell.pid);
  };
  start();
  return {
    tell: (line) => {
      lastLine = line;
      say(line);
    },
    dismiss: () => {
      isOver = true;
      say(OUT);
    },
  };
}

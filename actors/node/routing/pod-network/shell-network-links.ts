// Adapter: one long-lived shell that runs `ip`, `bridge` and `wg`. Spawning from a large process blocks its event loop.

import { spawn, type ChildProcess } from 'node:child_process';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { NetworkLinks } from './network-links.ts';

/** How long all commands of one call may take: thousands of routes on a busy machine take a second. */
const COMMAND_TIMEOUT_MS = 30_000;
const OUTPUT_LIMIT = 300;

/** These commands run in batch mode, which is much faster than one process each. */
const BATCHED = /^(ip|bridge) ((?:route|neigh|fdb) (?:replace|del) .*)$/;

interface Running {
  readonly child: ChildProcess;
  said: string;
  onOutput: () => void;
}

/** `argv` is the shell's command line, such as `['sh']`. Calls run one at a time. */
export function createShellNetworkLinks(argv: readonly [string, ...string[]]): NetworkLinks {
  let running: Running | undefined;
  let count = 0;
  let last: Promise<unknown> = Promise.resolve();
  /** Calls still queued when the shell is closed must not start it again. */
  let closings = 0;

  const start = (): Running => {
    const [program, ...args] = argv;
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'ignore'] });
    const started: Running = { child, said: '', onOutput: () => undefined };
    const ended = (): void => {
      if (running === started) running = undefined;
      started.onOutput();
    };
    child.on('error', ended);
    child.on('close', ended);
    // The shell has exited, which is handled above.
    child.stdin.on('error', () => undefined);
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      started.said += text;
      started.onOutput();
    });
    return started;
  };

  const say = (script: string): Promise<Result<string>> =>
    new Promise((resolve) => {
      running ??= start();
      const asked = running;
      const end = `end-${count++}`;
      asked.said = '';
      const settle = (result: Result<string>): void => {
        clearTimeout(timer);
        asked.onOutput = () => undefined;
        resolve(result);
      };
      const refuse = (why: string): void => settle(failed(new SkeinError('unavailable', why)));
      const timer = setTimeout(() => {
        asked.child.kill('SIGKILL');
        refuse(`ip has not answered for ${COMMAND_TIMEOUT_MS} ms`);
      }, COMMAND_TIMEOUT_MS);
      asked.onOutput = () => {
        const at = asked.said.indexOf(`\n${end}\n`);
        if (at >= 0) settle(ok(asked.said.slice(0, at)));
        else if (running !== asked) refuse(`${argv.join(' ')} has exited`);
      };
      asked.child.stdin!.write(`${script}\nprintf '\\n%s\\n' ${end}\n`);
    });

  const inTurn = (script: string): Promise<Result<string>> => {
    const asked = closings;
    const output = last.then(() =>
      asked === closings
        ? say(script)
        : failed(new SkeinError('unavailable', 'the shell is closed')),
    );
    last = output;
    return output;
  };

  return {
    run: async (commands) => {
      if (commands.length === 0) return ok(undefined);
      const output = await inTurn(scriptOf(commands));
      if (!output.ok) return output;
      const why = output.value.trim().replaceAll(/\s*\n\s*/g, ': ');
      return why === ''
        ? ok(undefined)
        : failed(new SkeinError('unavailable', why.slice(0, OUTPUT_LIMIT)));
    },
    ask: (command) => inTurn(`${command} 2>/dev/null </dev/null`),
    close: () => {
      closings++;
      running?.child.stdin!.end();
      running = undefined;
    },
  };
}

/** These programs print only errors. */
function scriptOf(commands: readonly string[]): string {
  const lines: string[] = [];
  let open: string | undefined;
  for (const command of commands) {
    const [, program, rest] = BATCHED.exec(command) ?? [];
    if (open !== undefined && program !== open) lines.push('BATCH');
    if (program === undefined) lines.push(`{ ${command}; } 2>&1 </dev/null`);
    else if (program !== open) lines.push(`${program} -force -batch - 2>&1 <<'BATCH'`);
    if (rest !== undefined) lines.push(rest);
    open = program;
  }
  if (open !== undefined) lines.push('BATCH');
  return lines.join('\n');
}

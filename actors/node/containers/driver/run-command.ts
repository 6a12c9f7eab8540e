// Runs a command in a container with a timeout, by the engine's own call or by a session that can be killed.

import { abortWithin, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { CommandEnd, ContainerDriver } from './container-driver.ts';

/** How much of the output is kept. */
const OUTPUT_CHARACTERS = 1_024;

/** Error: timeout, if the time limit expires or the abort signal fires before the command ends. */
export async function runCommand(
  driver: Pick<ContainerDriver, 'exec' | 'run'>,
  id: string,
  command: readonly string[],
  limitMs: number,
  signal: AbortSignal = new AbortController().signal,
): Promise<Result<CommandEnd>> {
  const late = abortion(abortWithin(signal, limitMs), limitMs);
  if (driver.run !== undefined) return Promise.race([driver.run(id, command, limitMs), late]);
  const session = await driver.exec(id, { container: '', command, stdin: false, tty: false });
  if (!session.ok) return session;
  const { stdout, stderr, exited, kill } = session.value;
  let output = '';
  for (const stream of [stdout, stderr]) {
    stream.on('data', (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(0, OUTPUT_CHARACTERS);
    });
  }
  const exit = await Promise.race([exited, late]);
  kill();
  return exit.ok ? ok({ exitCode: exit.value, output }) : exit;
}

const abortion = (signal: AbortSignal, limitMs: number): Promise<Result<never>> =>
  new Promise((resolve) => {
    const late = new SkeinError('timeout', `no answer within ${limitMs} ms`);
    const abort = (): void => resolve(failed(late));
    if (signal.aborted) abort();
    else signal.addEventListener('abort', abort, { once: true });
  });

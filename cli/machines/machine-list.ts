// Connects to several machines, and inspects them before anything is changed.

import { mapConcurrently } from '../../runtime/index.ts';
import { asFailure, CommandFailure } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { inspect, type Inspected } from './inspection.ts';
import type { Connections } from './ssh.ts';

/** A jump host's sshd accepts ten new connections at a time by default. */
export const CONCURRENCY = 8;

export const progressPrinter =
  ({ remote }: Inspected, terminal: Terminal) =>
  (text: string): void =>
    terminal.err(`${remote.destination}: ${text}\n`);

/** Throws with the problem of each machine, unless all can be used. */
export async function inspectAll(
  destinations: readonly string[],
  { connect }: Connections,
  terminal: Terminal,
): Promise<readonly Inspected[]> {
  const failures = new Map<string, CommandFailure>();
  const noting =
    (destination: string) =>
    (error: unknown): readonly never[] => {
      const { exitCode, message } = asFailure(error);
      failures.set(destination, new CommandFailure(exitCode, `${destination}: ${message}`));
      return [];
    };
  // The prompts of several connections would mix.
  const remotes = await mapConcurrently(
    destinations,
    terminal.isInteractive ? 1 : CONCURRENCY,
    (one) => connect(one).then((remote) => [remote], noting(one)),
  );
  const machines = await mapConcurrently(remotes.flat(), CONCURRENCY, (remote) =>
    inspect(remote).then((machine) => [machine], noting(remote.destination)),
  );
  const failed = destinations.flatMap((destination) => failures.get(destination) ?? []);
  if (failed[0] === undefined) return machines.flat();
  // Advice that several machines share stands once, at the end.
  const lines = failed.flatMap(({ message }) => message.split('\n'));
  const distinct = lines.filter((line, index) => lines.lastIndexOf(line) === index);
  throw new CommandFailure(failed[0].exitCode, ['Nothing was changed.', ...distinct].join('\n'));
}

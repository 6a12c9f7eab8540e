// Runs a command in a container of a pod or a workload.

import { joinTerminal, type Wants } from '../client/streams/joined-terminal.ts';
import { findPods } from '../objects/pod-choice.ts';
import type { Session } from '../client/session.ts';
import type { Terminal } from '../shell/terminal.ts';

export interface ExecOptions extends Wants {
  /** NAME, HOST or KIND/NAME. */
  readonly target: string;
  readonly argv: readonly string[];
}

/** Resolves with the exit code of the command. */
export async function execInPod(
  session: Session,
  terminal: Terminal,
  { target, argv, ...wants }: ExecOptions,
): Promise<number> {
  const { client } = session;
  const [pod] = await findPods(session, target, undefined);
  const { name = '', namespace = '' } = pod?.metadata ?? {};
  const tty = wants.tty && terminal.isInteractive;
  if (wants.tty && !tty)
    terminal.err('Standard input is not a terminal; continuing without a TTY.\n');
  const path = client.api.pods(namespace).path(name, { subresource: 'exec' });
  return joinTerminal(client, terminal, path, argv, { ...wants, tty });
}

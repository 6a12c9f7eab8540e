// Asks the user to confirm what cannot be undone, or for a password.

import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { refused, wrongUsage } from './failure.ts';
import type { Terminal } from './terminal.ts';

/** Whether the answer is `yes`. */
export async function agrees(terminal: Terminal, question: string): Promise<boolean> {
  const { input, errStream: output, interrupted: signal } = terminal;
  const lines = createInterface({ input, output });
  try {
    return (await lines.question(question, { signal })).trim() === 'yes';
  } finally {
    lines.close();
  }
}

/** Throws unless the answer is `yes`. */
export async function confirm(terminal: Terminal, question: string): Promise<void> {
  if (!(await agrees(terminal, question))) throw refused('Nothing was changed.');
}

/** Asks, unless the user has confirmed in advance with the --yes of `command`. */
export async function confirmUnless(
  isConfirmed: boolean,
  terminal: Terminal,
  question: string,
): Promise<void> {
  if (isConfirmed) return;
  if (!terminal.isInteractive)
    throw wrongUsage('Cannot ask for confirmation without a terminal: add --yes.');
  await confirm(terminal, question);
}

/** The terminal does not show what the user types. */
export async function askHidden(terminal: Terminal, question: string): Promise<string> {
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: terminal.input, output, terminal: true });
  lines.on('SIGINT', () => process.kill(process.pid, 'SIGINT'));
  terminal.err(question);
  try {
    return await lines.question('', { signal: terminal.interrupted });
  } finally {
    lines.close();
    terminal.err('\n');
  }
}

// Asks the user to confirm what cannot be undone.

import { createInterface } from 'node:readline/promises';
import { refused } from './failure.ts';
import type { Terminal } from './terminal.ts';

/** Throws unless the answer is `yes`. */
export async function confirm(terminal: Terminal, question: string): Promise<void> {
  const { input, errStream: output, interrupted: signal } = terminal;
  const lines = createInterface({ input, output });
  try {
    const answer = await lines.question(question, { signal });
    if (answer.trim() !== 'yes') throw refused('Nothing was changed.');
  } finally {
    lines.close();
  }
}

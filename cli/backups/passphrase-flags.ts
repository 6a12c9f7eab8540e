// Reads the passphrase of a backup from a file, the environment or a prompt. Never from an argument, which other users
// of the machine can read.

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import type { Arguments, FlagDefinitions } from '../shell/flags.ts';
import { refused, wrongUsage } from '../shell/failure.ts';
import { readInput, type Terminal } from '../shell/terminal.ts';

const VARIABLE = 'SKEIN_BACKUP_PASSPHRASE';
const LIMIT_BYTES = 4_096;

export const passphraseFlag: FlagDefinitions = {
  'passphrase-file': {
    value: 'FILE',
    help: `a file, or - for standard input (default: $${VARIABLE})`,
  },
};

/** The passphrase from a file or the environment; undefined if neither provides a passphrase. */
export async function givenPassphrase(
  args: Arguments,
  terminal: Terminal,
): Promise<string | undefined> {
  const file = args.text('passphrase-file');
  const given = file === undefined ? terminal.environment[VARIABLE] : await read(file, terminal);
  return given === undefined ? undefined : lineOf(given);
}

/** Prompts if no passphrase was given. Throws a usage error without a terminal. */
export async function neededPassphrase(args: Arguments, terminal: Terminal): Promise<string> {
  const given = await givenPassphrase(args, terminal);
  if (given !== undefined) return given;
  if (terminal.isInteractive) return prompt(terminal);
  throw wrongUsage(
    `Give the passphrase of the backup with --passphrase-file FILE or $${VARIABLE}.`,
  );
}

async function read(file: string, terminal: Terminal): Promise<string> {
  const text = file === '-' ? await readInput(terminal, LIMIT_BYTES) : readFile(file, terminal);
  if (lineOf(text) !== '') return text;
  throw refused(`${file === '-' ? 'Standard input' : `The file ${file}`} holds no passphrase.`);
}

function readFile(file: string, terminal: Terminal): string {
  try {
    return readFileSync(resolve(terminal.directory, file), 'utf8');
  } catch (error) {
    throw refused(`Cannot read the passphrase from ${file}: ${(error as Error).message}.`);
  }
}

/** Strips the trailing line break that editors and `echo` add. */
const lineOf = (text: string): string => text.replace(/\r?\n$/, '');

/** Prompts for the passphrase without echoing the input. */
async function prompt({ input, errStream, interrupted: signal }: Terminal): Promise<string> {
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  errStream.write('Passphrase of the backup: ');
  const lines = createInterface({ input, output: nowhere, terminal: true });
  try {
    return await lines.question('', { signal });
  } finally {
    lines.close();
    errStream.write('\n');
  }
}

/** Prints a generated passphrase before anything depends on it. Throws if standard output does not take it. */
export async function printPassphrase(terminal: Terminal, passphrase: string): Promise<void> {
  terminal.makeOutputPrivate?.();
  const error = await new Promise<Error | null | undefined>((done) =>
    terminal.outStream.write(`${passphrase}\n`, done),
  );
  if (error)
    throw refused(
      `Cannot print the new passphrase (${error.message}), so nothing was changed. Send the output to a file, or use --passphrase-file.`,
    );
}

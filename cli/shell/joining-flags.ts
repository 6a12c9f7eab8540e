// The flags that machines and zones have in common: the token with which they join, and their price.

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Arguments } from './flags.ts';
import { type Terminal, readInput } from './terminal.ts';
import { refused, wrongUsage } from './failure.ts';

const TOKEN_LIMIT_BYTES = 4_096;

/** Reads the token from --token, --token-file or standard input; undefined when there is none. */
export async function readToken(args: Arguments, terminal: Terminal): Promise<string | undefined> {
  const text = args.text('token');
  const file = args.text('token-file');
  if (text !== undefined && file !== undefined) {
    throw wrongUsage('Give --token or --token-file, not both.');
  }
  if (file !== undefined && file !== '-') return readTokenFile(resolve(terminal.directory, file));
  if (text !== '-' && file !== '-') return text?.trim();
  const token = (await readInput(terminal, TOKEN_LIMIT_BYTES)).trim();
  if (token === '') throw refused('Standard input holds no token.');
  return token;
}

function readTokenFile(path: string): string {
  let token: string;
  try {
    token = readFileSync(path, 'utf8').trim();
  } catch (error) {
    throw refused(`Cannot read the token from ${path}: ${(error as Error).message}.`);
  }
  if (token === '') throw refused(`The file ${path} holds no token.`);
  return token;
}

export function priceOf(args: Arguments): string | undefined {
  const price = args.text('price');
  if (price === undefined || /^\d{1,9}(\.\d{1,9})?$/.test(price)) return price;
  throw wrongUsage(`--price ${JSON.stringify(price)} is not an amount such as 0.12.`);
}

// Stores the address book as a JSON file, replaced atomically.

import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import { SkeinError, type Logger } from '../../runtime/index.ts';
import type { AddressBook, AddressBookEntry } from './address-book.ts';
import { writePrivateFile } from '../identity/private-file.ts';

const entry = z.object({ peer: z.string(), addresses: z.array(z.string()), seenMs: z.number() });

/** Version 1 did not store which addresses had worked. */
const bookSchema = z.discriminatedUnion('v', [
  z.object({ v: z.literal(1), peers: z.array(entry) }),
  z.object({
    v: z.literal(2),
    peers: z.array(entry.extend({ workedMs: z.record(z.string(), z.number()) })),
  }),
]);

/** The first save creates `path`, readable by its owner only. */
export function createFileAddressBook(path: string, log: Logger): AddressBook {
  return {
    load: () => load(path, log),
    save: (entries) => save(path, entries),
  };
}

async function load(path: string, log: Logger): Promise<readonly AddressBookEntry[]> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw new SkeinError('unavailable', `address book ${path} cannot be read`, { path }, error);
  }
  try {
    const { peers } = bookSchema.parse(JSON.parse(text));
    return peers.map((peer) => ({ workedMs: {}, ...peer }));
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    log.error('the address book is damaged; starting with an empty one', {
      path,
      why,
      remedy: 'if no other peer is found, start this peer with --join ADDRESS and a token',
    });
    return [];
  }
}

const save = (path: string, entries: readonly AddressBookEntry[]): Promise<void> =>
  writePrivateFile(path, JSON.stringify({ v: 2, peers: entries }));

// The key of the hashes in the names of a project's Secrets. Viewers see those names, and without a key they could test
// guesses of a password against them.

import { randomHex } from '../../../runtime/index.ts';
import { portsOf } from '../../client/command-ports.ts';
import type { ProjectContext } from './project-objects.ts';
import { readRecords, recordMetadata, writeRecord } from './project-records.ts';

const KEY_BYTES = 32;

/** A project without a stored key gets a new one. */
export async function readNameKey({ objects, terminal }: ProjectContext): Promise<string> {
  const [stored] = await readRecords<string>(objects, 'name-key');
  return stored ?? randomHex(portsOf(terminal).random, KEY_BYTES);
}

/** Call it with the project's lock and before the translation, so that an interrupted deployment keeps its names. */
export async function storeNameKey(context: ProjectContext): Promise<string> {
  const { objects } = context;
  const key = await readNameKey(context);
  await writeRecord(objects, recordMetadata(objects, 'name-key'), key);
  return key;
}

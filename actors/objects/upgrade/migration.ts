// Migrations: conversions of stored data that run once, and the marker that records which have completed.

import { z } from 'zod';
import { defineRecord, unchangedKey } from '../../../consensus/index.ts';
import type { Operation, PutOperation, StoreView, Transaction } from '../../../consensus/index.ts';

export interface Migration {
  /** Stored in the marker, so it never changes. */
  readonly name: string;
  /** A sentence about its effect, which `skein upgrade` lists. */
  readonly description: string;
  /** If a rule begins with this migration: the sentence with which `skein doctor` says that the rule is off. */
  readonly offUntilThen?: string;
  /**
   * The writes that are still needed, each for one key; none once all data is converted. Pure. The writes may be applied
   * in several transactions, and any of these may be the last before a crash. Secrets are encrypted in the view.
   */
  readonly plan: (view: StoreView) => readonly Operation[];
}

type Records = Pick<StoreView, 'get'>;

export const migrationMarker = defineRecord(
  '/skein/zone/migrations',
  z.object({ completed: z.array(z.string()) }),
);

const completedIn = (records: Records): readonly string[] =>
  migrationMarker.read(records)?.completed ?? [];

/** Whether the migration has completed in this zone. A new zone starts with all migrations completed. */
export const hasMigrated = (records: Records, { name }: Pick<Migration, 'name'>): boolean =>
  completedIn(records).includes(name);

export const pendingMigrations = (
  records: Records,
  migrations: readonly Migration[],
): readonly Migration[] => migrations.filter((migration) => !hasMigrated(records, migration));

/** The marker of a zone that has no data to convert. */
export const markAllMigrated = (migrations: readonly Migration[]): PutOperation =>
  migrationMarker.put({ completed: migrations.map(({ name }) => name) });

const BATCH_WRITES_LIMIT = 50;
/** A character takes up to three bytes, and a command up to 1.5 MiB. */
const BATCH_CHARACTERS_LIMIT = 400_000;

function inBatches(writes: readonly Operation[]): readonly (readonly Operation[])[] {
  const batches: Operation[][] = [];
  let characters = 0;
  for (const write of writes) {
    const length = write.type === 'put' ? write.value.length : 0;
    const batch = batches.at(-1) ?? [];
    const fits = batch.length < BATCH_WRITES_LIMIT && characters + length <= BATCH_CHARACTERS_LIMIT;
    if (batch.length > 0 && fits) {
      batch.push(write);
      characters += length;
    } else {
      batches.push([write]);
      characters = length;
    }
  }
  return batches;
}

/**
 * The next transactions of a migration: its writes, or else its entry in the marker. A write fails if its key has
 * changed since the view, and is then planned again.
 */
export function planMigration(view: StoreView, migration: Migration): readonly Transaction[] {
  const writes = migration.plan(view);
  if (writes.length === 0)
    return [migrationMarker.swap(view, { completed: [...completedIn(view), migration.name] })];
  return inBatches(writes).map((batch) => ({
    compare: batch.map(({ key }) => unchangedKey(view, key)),
    success: batch,
  }));
}

// Runs the pending migrations at the leader, once the zone has the newest format level.
//
//   level raised --> first pending migration: its writes, in batches --none left--> its entry in the marker --> next
//
// All progress is in the store, so a new leader continues where the previous one stopped.

import { levelKey, levelOf, NEWEST_LEVEL, watchKey, type Store } from '../../../consensus/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import {
  pendingMigrations,
  planMigration,
  type Migration,
} from '../../objects/upgrade/migration.ts';

const BARRIER_TIMEOUT_MS = 3_500;
const CONFLICT_RETRY_MS = 100;

export function migrationLoop(
  store: Pick<Store, 'view' | 'watch' | 'status' | 'onStatus' | 'barrier' | 'transact'>,
  migrations: readonly Migration[],
): LoopDefinition {
  const { view } = store;
  const dueMigration = (): Migration | undefined => {
    const mayMigrate = store.status().role === 'leader' && levelOf(view) === NEWEST_LEVEL;
    return mayMigrate ? pendingMigrations(view, migrations)[0] : undefined;
  };
  return {
    watch: ({ wake }) => [store.onStatus(wake), watchKey(store, levelKey, wake)],
    step: async ({ log }) => {
      if (dueMigration() === undefined) return undefined;
      const current = await store.barrier(BARRIER_TIMEOUT_MS);
      if (!current.ok) throw current.error;
      const migration = dueMigration();
      if (migration === undefined) return undefined;
      log.info('migrating stored data', { migration: migration.name });
      let hasConflict = false;
      for (const transaction of planMigration(view, migration)) {
        const written = await store.transact(transaction, inNameOf({ type: 'leader' }));
        if (!written.ok) throw written.error;
        if (!written.value.succeeded) hasConflict = true;
      }
      return hasConflict ? CONFLICT_RETRY_MS : 0;
    },
  };
}

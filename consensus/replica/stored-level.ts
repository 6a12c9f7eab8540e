// Reads the format level that a Raft log on disk has reached, and refuses a log that is too old for this release.

import { confAfter } from '../recover/stored-replica.ts';
import { membersOf } from '../raft/conf-change/draft.ts';
import type { InitialState } from '../raft/initial-state.ts';
import type { Entry } from '../raft/types.ts';
import { decodeCommand } from '../store/command.ts';
import { levelKey, levelOf, OLDEST_LEVEL, oldLevelError } from '../store/format-levels.ts';
import type { StoreView } from '../store/store.ts';

function raisesToOldestLevel({ type, data }: Entry): boolean {
  if (type === 'config') return false;
  const { command } = decodeCommand(data);
  if (command.type !== 'transaction') return false;
  return command.transaction.success.some(
    (write) => write.type === 'put' && write.key === levelKey && +write.value >= OLDEST_LEVEL,
  );
}

/**
 * Whether the peer must wait until its data is migrated: an old log if `mayMigrate` is set, and the log of a zone's only
 * replica, which needs nobody else for that. `snapshotView` has the log's snapshot. Throws `unsupported` for any other
 * log below the oldest level.
 */
export function mustMigrateFirst(
  { snapshot, entries }: InitialState,
  snapshotView: StoreView,
  mayMigrate: boolean,
): boolean {
  if (snapshot === undefined) return mayMigrate;
  const later = entries.filter(({ index }) => index > snapshot.index);
  const conf = later
    .filter(({ type }) => type === 'config')
    .reduce((before, { data }) => confAfter(before, data), snapshot.conf);
  if (membersOf(conf).length === 1) return true;
  if (levelOf(snapshotView) >= OLDEST_LEVEL || later.some(raisesToOldestLevel)) return false;
  if (!mayMigrate) throw oldLevelError();
  return true;
}

// Brings the zone's stored data to a format level that this release serves, before the peer opens its node and its API.
//
//   level 5 or above    serves at once
//   below, migrating    Raft only --quorum, no older peer--> the leader raises the level --migrations--> serves
//   below, otherwise    stops, and names the way through 0.5.0

import {
  levelKey,
  levelOf,
  NEWEST_LEVEL,
  OLDEST_LEVEL,
  raiseLevel,
  watchKey,
  type StoreView,
} from '../../../consensus/index.ts';
import { spawnLoop, type LoopDefinition } from '../../../runtime/index.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { migrationMarker, pendingMigrations } from '../../objects/upgrade/migration.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import { MIGRATIONS } from '../../resources/upgrade/migrations.ts';
import { migrationLoop } from '../../zone/upgrade/migration-loop.ts';
import { nextOldLevelStep } from '../../zone/upgrade/old-level.ts';
import type { PeerPorts } from '../peer-ports.ts';

const BARRIER_TIMEOUT_MS = 3_500;
const CHECK_INTERVAL_MS = 1_000;

type StoredDataParts = Pick<OpenedParts, 'system' | 'mesh' | 'zoneLog' | 'fullPeer'>;

/** Ends once the level is high enough. A new peer learns the level only from the Raft log, so it is checked here too. */
function oldLevelLoop(
  { mesh, zoneLog: { store, isMigrating }, fullPeer }: StoredDataParts,
  { onFailure }: Pick<PeerPorts, 'onFailure'>,
): LoopDefinition {
  const { view } = store;
  // Level 1 has no key, and no light peers.
  const isLevelKnown = (): boolean =>
    view.get(levelKey) !== undefined || (fullPeer === undefined && view.revision() > 0);
  return {
    step: async () => {
      if (levelOf(view) >= OLDEST_LEVEL) return undefined;
      // The replica may still be replaying the entries up to the one that raised the level.
      if (!isLevelKnown() || !(await store.barrier(BARRIER_TIMEOUT_MS)).ok)
        return CHECK_INTERVAL_MS;
      if (levelOf(view) >= OLDEST_LEVEL) return undefined;
      const step = nextOldLevelStep({
        mayMigrate: isMigrating === true,
        isLeader: store.status().role === 'leader',
        members: mesh.members(),
      });
      if (step.type === 'refuse') return void onFailure('format-level', step.error);
      if (step.type === 'raise')
        await store.transact(raiseLevel(view, NEWEST_LEVEL), inNameOf({ type: 'leader' }));
      return CHECK_INTERVAL_MS;
    },
  };
}

/** A zone below the newest level runs its migrations later, at `skein upgrade finish`. */
const isConverted = (view: StoreView): boolean =>
  levelOf(view) === NEWEST_LEVEL
    ? pendingMigrations(view, MIGRATIONS).length === 0
    : levelOf(view) >= OLDEST_LEVEL;

/** Resolves when the peer may serve, or when `signal` aborts. The write guard must exist. */
export async function migrateStoredData(
  parts: StoredDataParts,
  ports: Pick<PeerPorts, 'onFailure' | 'log'>,
  signal: AbortSignal,
): Promise<void> {
  const { store, isMigrating } = parts.zoneLog;
  spawnLoop(parts.system.spawn, 'old-level', oldLevelLoop(parts, ports));
  spawnLoop(parts.system.spawn, 'migrations', migrationLoop(store, MIGRATIONS));
  if (isMigrating !== true || isConverted(store.view) || signal.aborted) return;
  ports.log.warn('waiting for a majority of the voters to migrate the stored data', {
    formatLevel: levelOf(store.view),
  });
  const { promise, resolve } = Promise.withResolvers<void>();
  const check = (): void => {
    if (isConverted(store.view) || signal.aborted) resolve();
  };
  const stops = [watchKey(store, levelKey, check), migrationMarker.watch(store, check)];
  signal.addEventListener('abort', check, { once: true });
  await promise;
  for (const stop of stops) stop();
}

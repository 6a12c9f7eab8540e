// Opens this peer's replica of the zone's log: creates the zone, loads the log from disk, or waits to be admitted.

import type { ActorRef, ActorSystem, Clock, Random, Result } from '../../runtime/index.ts';
import { formatAddress } from '../../runtime/index.ts';
import type { Disk } from '../log/disk.ts';
import type { LogStorage } from '../log/log-storage.ts';
import { beginIncarnation } from '../log/incarnation-file.ts';
import { markLog, setMarkedLogAside, wasSetAside } from '../log/set-aside.ts';
import type { SnapshotReader } from '../log/snapshots.ts';
import { defaultRaftConfig } from '../raft/config.ts';
import { firstState, type InitialState } from '../raft/initial-state.ts';
import type { ReplicaId } from '../raft/types.ts';
import { encodeCommand } from '../store/command.ts';
import { NEWEST_LEVEL, raiseLevel } from '../store/format-levels.ts';
import type { Restoration, StateMachine } from '../store/state-machine.ts';
import { defaultRetention, type Retention } from '../store/compaction.ts';
import type { Operation, Store } from '../store/store.ts';
import { BLANK_EPOCH, epochOf } from './epoch.ts';
import { createFreshness } from './freshness.ts';
import { REPLICA_ID_LIMIT, type LocalRequest, type SnapshotChunk } from './protocol.ts';
import { replicaProtocol, snapshotsProtocol } from './replica-protocol.ts';
import { replicaActor } from './replica-actor.ts';
import { replicaDependencies } from './replica-dependencies.ts';
import { assertHeld, sharesOf, type ZoneMemory } from './memory.ts';
import type { ProposalGuard, PeerHealth, RoleDependencies } from './replica.ts';
import { defaultSnapshotFloorBytes } from './snapshot-schedule.ts';
import { snapshotChunksActor } from './snapshot-transfers.ts';
import { MEMBERS_LIMIT } from './learner-selection.ts';
import { createStatusCell } from './status-cell.ts';
import { mustMigrateFirst } from './stored-level.ts';
import { ELECTION_TIMEOUT_MS, raftTiming } from './timing.ts';
import { createZoneStore } from './zone-store.ts';

/** Session ids are random, positive and at most this. */
const SESSION_LIMIT = 2 ** 47;

export interface ZoneLogOptions {
  readonly system: ActorSystem;
  readonly random: Random;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly directory: string;
  readonly segmentBytes?: number;
  /** The least amount of log between two snapshots; default 16 MiB. */
  readonly snapshotFloorBytes?: number;
  /** How much history is kept for watchers; default `defaultRetention`. */
  readonly retention?: Retention;
  /** The memory available for the zone's log and state. Default: unlimited. */
  readonly memory?: ZoneMemory;
  /** The most voters and learners together; further replicas are observers. Default: nine. */
  readonly membersLimit?: number;
  /** Without them, every peer is a full peer. */
  readonly roles?: RoleDependencies;
  /** This peer's failure domain. Voters are spread over the domains. */
  readonly domain: string;
  /** This peer votes and keeps the log, but runs no pods. It is set when the peer joins, and cannot change later. */
  readonly isWitness?: boolean;
  /** The name of a peer, for messages to people; default its id. */
  readonly nameOf?: (peer: string) => string;
  /** This peer founds the zone as the only voter of a new log. Ignored when there is a log already. */
  readonly isFounder: boolean;
  /** The first writes of a new zone, beside its format level. */
  readonly foundingWrites?: readonly Operation[];
  /** Opens a log below the oldest format level although its zone has other replicas. */
  readonly mayMigrate?: boolean | undefined;
  readonly health: PeerHealth;
  /** Whether a peer is cordoned or drained. Such a peer does not lead while another peer can. */
  readonly isWithdrawn?: (peer: string) => boolean;
  /**
   * The write guard: checks at the leader which commands may become entries. Without it every member may write
   * anything.
   */
  readonly judge?: ProposalGuard;
  /** The peers that a new replica asks to join. */
  readonly joinThrough: () => readonly string[];
  /**
   * Awaited before a log that seems to be an old copy is set aside; rejects if the peer should stop and leave the log
   * unchanged.
   */
  readonly beforeSetAside?: () => Promise<void>;
}

export interface ZoneLog {
  readonly store: Store;
  /** Whether the peer migrates the zone's data, if that needs it, before it serves. */
  readonly isMigrating?: boolean;
  /** Transfers leadership to another voter if this peer leads, without waiting for it. */
  readonly handLeadershipOver: () => void;
  /** Removes this replica from the zone permanently. Errors: forbidden for the last peer. */
  readonly leave: () => Promise<Result<void>>;
  /**
   * The whole state at the moment of this call, for a backup. It is encoded lazily while the store keeps running; until
   * the iteration ends, values that change meanwhile are retained in memory.
   */
  readonly snapshot: () => Iterable<Uint8Array>;
  /** Call this after the actor system has stopped. */
  readonly close: () => Promise<void>;
  /** Bytes on disk and the number of syncs, for measurements. */
  readonly diskStats: LogStorage['stats'];
}

/**
 * Only tests pass `deps`. Errors: those of openLog; overloaded when there is not enough memory for the state; corrupt
 * when the disk has lost data that this replica acknowledged; unsupported for a log that is too old.
 */
export async function openZoneLog(
  options: ZoneLogOptions,
  deps = replicaDependencies,
): Promise<ZoneLog> {
  const { system, random, clock, disk, directory } = options;
  await disk.makeDirectory(directory);
  const aside = await setMarkedLogAside(disk, directory);
  await assertHeld(disk, directory, options.memory);
  const newId = 1 + random.integer(REPLICA_ID_LIMIT);
  const machine = deps.createStateMachine();
  const reader = createReader(machine);
  const { log, recovered } = await deps.openLog(disk, {
    directory,
    replicaId: newId,
    snapshotReader: reader.begin,
    ...(options.segmentBytes === undefined ? {} : { segmentBytes: options.segmentBytes }),
  });
  const isBlank = recovered.snapshot === undefined && recovered.hardState.term === 0;
  // A founder that was fenced must not found the zone again.
  const isBootstrapping = options.isFounder && !(await wasSetAside(disk, directory));
  if (recovered.snapshot !== undefined) reader.finish(recovered.snapshot.index);
  const initial: InitialState =
    isBlank && isBootstrapping
      ? await found(log, recovered.replicaId, machine, options.foundingWrites ?? [])
      : recovered;
  const isMigrating = await checkLevel(log, initial, machine, options);

  const incarnation = await beginIncarnation(disk, directory, random);
  const epoch = initial.snapshot === undefined ? BLANK_EPOCH : epochOf(machine.view);
  const session = 1 + random.integer(SESSION_LIMIT);
  const status = createStatusCell();
  const freshness = createFreshness();
  const config = { ...defaultRaftConfig, ...raftTiming, id: recovered.replicaId };
  const replica: ActorRef<LocalRequest | SnapshotChunk> = system.spawn(
    replicaProtocol.path,
    replicaActor,
    {
      self: { replica: recovered.replicaId, peer: system.peer, epoch, life: incarnation },
      traits: { domain: options.domain, ...(options.isWitness === true && { isWitness: true }) },
      nameOf: options.nameOf ?? ((peer) => peer),
      session,
      raft: deps.createRaft(config, random, initial),
      hardState: initial.hardState,
      log,
      machine,
      lessor: deps.createLessor(ELECTION_TIMEOUT_MS),
      status,
      freshness,
      shares: sharesOf(options.memory),
      retention: options.retention ?? defaultRetention,
      health: options.health,
      isWithdrawn: options.isWithdrawn ?? (() => false),
      judge: options.judge,
      replicaAt: (peer) => system.ref(formatAddress({ peer, path: replicaProtocol.path })),
      chunksAt: (peer) => system.ref(formatAddress({ peer, path: snapshotsProtocol.path })),
      snapshotBytes: reader.bytes(),
      snapshotFloorBytes: options.snapshotFloorBytes ?? defaultSnapshotFloorBytes,
      membersLimit: options.membersLimit ?? MEMBERS_LIMIT,
      roles: options.roles,
      joinThrough: options.joinThrough,
      setAside: aside,
      markLog: (why) => markLog(disk, directory, why, random),
      beforeSetAside: options.beforeSetAside ?? (() => Promise.resolve()),
    },
    { directive: 'escalate' },
  );
  options.health.onSuspect?.(() => replica.tell({ type: 'wake' }));
  system.spawn(snapshotsProtocol.path, snapshotChunksActor, replica, { directive: 'escalate' });
  const store = createZoneStore({
    replica,
    machine,
    session: deps.createRequestSession(session),
    status,
    freshness,
    clock,
    random,
  });
  return {
    store,
    isMigrating,
    handLeadershipOver: () => replica.tell({ type: 'hand-leadership-over' }),
    leave: () => new Promise((settle) => replica.tell({ type: 'leave-zone', settle })),
    snapshot: machine.snapshot,
    close: () => log.close(),
    diskStats: log.stats,
  };
}

/** Closes a log that is refused. */
async function checkLevel(
  log: LogStorage,
  initial: InitialState,
  machine: StateMachine,
  { mayMigrate = false }: ZoneLogOptions,
): Promise<boolean> {
  try {
    return mustMigrateFirst(initial, machine.view, mayMigrate);
  } catch (error) {
    await log.close();
    throw error;
  }
}

/**
 * Creates the first replica. Its state machine, which holds only the format level and `writes`, is the snapshot that all
 * later members start from.
 */
async function found(
  log: LogStorage,
  id: ReplicaId,
  machine: StateMachine,
  writes: readonly Operation[],
): Promise<InitialState> {
  const initial = firstState(id);
  const { compare, success } = raiseLevel(machine.view, NEWEST_LEVEL);
  const transaction = { compare, success: [...success, ...writes] };
  machine.apply(initial.snapshot!.index, encodeCommand({ type: 'transaction', transaction }));
  await log.saveSnapshot(initial.snapshot!, machine.snapshot());
  await log.restart(initial.snapshot!, initial.hardState);
  return initial;
}

/** Restores the newest snapshot into the machine while the log checks it. */
function createReader(machine: StateMachine): {
  readonly begin: SnapshotReader;
  readonly finish: (index: number) => void;
  readonly bytes: () => number;
} {
  let restoration: Restoration | undefined;
  let bytes = 0;
  return {
    begin: () => {
      const own = machine.restore();
      restoration = own;
      bytes = 0;
      return (chunk) => {
        own.add(chunk);
        bytes += chunk.length;
      };
    },
    finish: (index) => restoration?.finish(index),
    bytes: () => bytes,
  };
}

// Creates a running replica from the state that was on disk.

import { SkeinError, type Random } from '../../runtime/index.ts';
import { emptyConf } from './conf-change/changer.ts';
import { checkConf } from './conf-change/draft.ts';
import { checkConfig, type RaftConfig } from './config.ts';
import { commitTo, drawElectionTimeout, type RaftCore } from './core.ts';
import { commitProvenByConf } from './membership.ts';
import { createRaftLog, lastIndex, logEnd } from './raft-log.ts';
import { createReadQueue } from './read-queue.ts';
import type { Rules } from './rules.ts';
import type { Entry, HardState, ReplicaId, SnapshotMeta } from './types.ts';

/** The state that a replica loads from disk, after its state machine was restored from the snapshot. */
export interface InitialState {
  readonly hardState: HardState;
  /** The snapshot in the state machine, whose configuration applies. Absent in a replica that never had one. */
  readonly snapshot?: SnapshotMeta | undefined;
  /** The entries on disk; some may be covered by the snapshot. */
  readonly entries: readonly Entry[];
}

/**
 * The state of the first replica of a log: it is the only voter, and has an empty state machine as the snapshot at
 * index 1. Since the log begins after it, replicas that join later get a snapshot, and with it the configuration.
 */
export function firstState(id: ReplicaId): InitialState {
  return {
    hardState: { term: 1, vote: 0, commit: 1 },
    snapshot: { index: 1, term: 1, conf: { ...emptyConf, voters: [id] } },
    entries: [],
  };
}

/** Throws `invalid` for a bad config, and `corrupt` when the disk has lost data that was acknowledged. */
export function createCore(
  config: RaftConfig,
  random: Random,
  initial: InitialState,
  rules: Rules,
): RaftCore {
  checkConfig(config);
  const { hardState, snapshot } = initial;
  const conf = snapshot?.conf ?? emptyConf;
  checkConf(conf);
  const base = snapshot ?? { index: 0, term: 0 };
  const entries = entriesAfter(snapshot, initial.entries);
  if (hardState.commit > base.index + entries.length) {
    throw lost(
      `committed up to ${hardState.commit}, but the log ends at ${base.index + entries.length}`,
    );
  }
  const core: RaftCore = {
    config,
    random,
    rules,
    term: hardState.term,
    vote: hardState.vote,
    role: 'follower',
    leader: 0,
    conf,
    log: createRaftLog({ index: base.index, term: base.term }, entries),
    apply: {
      commit: base.index,
      handed: base.index,
      applied: base.index,
      durable: hardState.commit,
      bytes: 0,
      confs: [],
    },
    snapshot,
    pendingSnapshot: undefined,
    now: 0,
    electionElapsed: 0,
    heartbeatElapsed: 0,
    electionTimeout: 0,
    hurriedCampaigns: 0,
    suspectedLeader: 0,
    leaderContact: 0,
    isReluctant: false,
    timeoutFactor: 1,
    votes: new Map(),
    progress: new Map(),
    pendingConfIndex: 0,
    unappliedBytes: 0,
    transfer: undefined,
    isSendDue: false,
    dueFollowers: new Set(),
    reads: createReadQueue(),
    outbox: [],
    held: [],
    batches: [],
    lastToken: 0,
    readStates: [],
    refusedReads: [],
    shownHardState: hardState,
    shownSoftState: { leader: 0, role: 'follower' },
  };
  // After a received snapshot was installed, a crash before the term was written leaves the term behind the log.
  // Nothing was sent in that term yet, so it is safe to enter it without a vote.
  if (logEnd(core.log).term > core.term) {
    core.term = logEnd(core.log).term;
    core.vote = 0;
  }
  commitTo(core, Math.min(hardState.commit, lastIndex(core.log)));
  commitTo(core, commitProvenByConf(core));
  drawElectionTimeout(core);
  return core;
}

/**
 * The entries that continue the snapshot. If a crash happened between installing a received snapshot and restarting
 * the log, the old log is still there. Entries that do not continue the snapshot were never committed, and are
 * dropped.
 */
function entriesAfter(snapshot: SnapshotMeta | undefined, found: readonly Entry[]): Entry[] {
  checkContiguous(found);
  const base = snapshot?.index ?? 0;
  const first = found[0];
  if (first === undefined || found.at(-1)!.index <= base) return [];
  if (first.index > base + 1) {
    throw lost(`the log starts at ${first.index}, but the snapshot ends at ${base}`);
  }
  const covered = found[base - first.index];
  if (covered !== undefined && covered.term !== snapshot!.term) return [];
  const entries = found.slice(base + 1 - first.index);
  return entries[0]!.term < (snapshot?.term ?? 0) ? [] : entries;
}

function checkContiguous(entries: readonly Entry[]): void {
  for (let i = 1; i < entries.length; i++) {
    const before = entries[i - 1]!;
    const entry = entries[i]!;
    if (entry.index !== before.index + 1 || entry.term < before.term) {
      throw lost(
        `entry ${before.index}@${before.term} is followed by ${entry.index}@${entry.term}`,
      );
    }
  }
}

function lost(what: string): SkeinError {
  return new SkeinError(
    'corrupt',
    `raft log: ${what}. This replica may have lost acknowledged entries: ` +
      'run `skein rejoin` to join again as a new replica',
  );
}

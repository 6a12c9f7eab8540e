// Inspects a stopped replica's Raft log, and what other replicas may have had beyond it, to choose the replica to
// recover from.

import type { Disk } from '../log/disk.ts';
import { membersOf } from '../raft/conf-change/draft.ts';
import type { ReplicaId } from '../raft/types.ts';
import { epochOf } from '../replica/epoch.ts';
import { replicaRecord, replicaRecords } from '../replica/replica-records.ts';
import type { StoreView } from '../store/store.ts';
import { readStoredReplica, withLog } from './stored-replica.ts';

/** A replica, with the peer it lives on if the log names it. */
export interface Member {
  readonly replica: ReplicaId;
  readonly peer: string | undefined;
  readonly isSelf: boolean;
}

export interface Survey {
  readonly replica: ReplicaId;
  readonly epoch: number;
  /** The replica's last term. */
  readonly term: number;
  /**
   * The replica's last log entry. Of two replicas, the one with the higher term is more up to date; with equal terms,
   * the one with the higher index.
   */
  readonly lastEntry: { readonly term: number; readonly index: number };
  /** The replica's commit index. */
  readonly commit: number;
  /** The revision with all entries applied. */
  readonly revision: number;
  readonly voters: readonly Member[];
  /** The former voters while the voters are being changed; otherwise empty. */
  readonly votersOutgoing: readonly Member[];
  /** The replicas without a vote, observers too. */
  readonly learners: readonly Member[];
  /** The store with all entries applied, for counting. */
  readonly view: StoreView;
}

/**
 * Errors: conflict (a peer is running on it), not-found, corrupt, unsupported. Changes nothing, except as
 * `readStoredReplica` says.
 */
export function surveyLog(disk: Disk, directory: string): Promise<Survey> {
  return withLog(disk, directory, async () => {
    const { recovered, lastIndex, lastTerm, conf, machine } = await readStoredReplica(
      disk,
      directory,
    );
    const { replicaId, hardState } = recovered;
    const members = (ids: readonly ReplicaId[]): Member[] =>
      ids.map((replica) => ({
        replica,
        peer: replicaRecord(machine.view, replica)?.peer,
        isSelf: replica === replicaId,
      }));
    const inConf = new Set(membersOf(conf));
    const observers = replicaRecords(machine.view)
      .map(({ replica }) => replica)
      .filter((replica) => !inConf.has(replica));
    return {
      replica: replicaId,
      epoch: epochOf(machine.view),
      term: hardState.term,
      lastEntry: { term: lastTerm, index: lastIndex },
      commit: hardState.commit,
      revision: machine.view.revision(),
      voters: members(conf.voters),
      votersOutgoing: members(conf.votersOutgoing),
      learners: members([...conf.learners, ...conf.learnersNext, ...observers]),
      view: machine.view,
    };
  });
}

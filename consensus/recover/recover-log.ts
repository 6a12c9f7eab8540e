// Disaster recovery: restores a zone from one replica's Raft log when its quorum is permanently lost.
//
//   log of replica R: snapshot, entries  --all applied, and one entry of the recovery's own-->  snapshot of replica N
//   voters R, S, T in epoch e                                                                   voter N in epoch e + 1
//
// Entries that R does not know to be committed are kept, because they may have been acknowledged. Entries that the
// others acknowledged without R are lost. The recovery's own entry starts the epoch and removes the records of all
// replicas but the new one. Its term is so high that no old member reaches it by elections.

import { assert, type Random } from '../../runtime/index.ts';
import type { Disk } from '../log/disk.ts';
import { defaultSegmentBytes } from '../log/open-log.ts';
import { succeedLog } from '../log/log-replacement.ts';
import { emptyConf } from '../raft/conf-change/changer.ts';
import type { ReplicaId } from '../raft/types.ts';
import { epochKey, epochOf, nextEpoch } from '../replica/epoch.ts';
import { onlyReplica, replicaRecord } from '../replica/replica-records.ts';
import { REPLICA_ID_LIMIT } from '../replica/protocol.ts';
import { encodeCommand } from '../store/command.ts';
import type { Operation, StoreView } from '../store/store.ts';
import { readStoredReplica, withLog, type StoredReplica } from './stored-replica.ts';

/**
 * The term grows by this much. No zone gets that far by elections, not even with one per second for ten days, so no
 * term is used in two epochs.
 */
export const TERM_STEP = 1_000_000;

export interface Recovered {
  readonly replica: ReplicaId;
  readonly epoch: number;
  readonly term: number;
  /** The index of the recovery's own entry, which is the last one. */
  readonly index: number;
}

/**
 * Turns the log in `directory` into that of a new replica, which is alone in a new epoch; `skein up` continues from
 * it. `also` is written with the beginning of the epoch. A crash leaves the old log or the new one. A second run starts another epoch. Errors: conflict (a peer is
 * running on it), not-found, corrupt, unsupported, overloaded with `isDiskFull` (and then nothing has changed).
 */
export function recoverLog(
  disk: Disk,
  directory: string,
  random: Random,
  segmentBytes = defaultSegmentBytes,
  also: (view: StoreView, peer: string) => readonly Operation[] = () => [],
): Promise<Recovered> {
  return withLog(disk, directory, async () => {
    const stored = await readStoredReplica(disk, directory);
    const recovered = successorOf(stored, random);
    const { replica, epoch, term, index } = recovered;
    const { machine } = stored;
    const before = replicaRecord(machine.view, stored.recovered.replicaId);
    const { compare, success } = onlyReplica(before, replica);
    const begin = { type: 'put', key: epochKey, value: String(epoch) } as const;
    const transaction = {
      compare,
      success: [...success, begin, ...also(machine.view, before?.peer ?? '')],
    };
    const { answer } = machine.apply(index, encodeCommand({ type: 'transaction', transaction }));
    assert(answer.ok, 'the recovery entry is never rejected');
    await succeedLog(disk, directory, {
      replicaId: replica,
      hardState: { term, vote: 0, commit: index },
      meta: { index, term, conf: { ...emptyConf, voters: [replica] } },
      chunks: machine.snapshot(),
      segmentBytes,
    });
    return recovered;
  });
}

function successorOf(
  { recovered, lastIndex, lastTerm, machine }: StoredReplica,
  random: Random,
): Recovered {
  return {
    replica: 1 + random.integer(REPLICA_ID_LIMIT),
    epoch: nextEpoch(epochOf(machine.view), random),
    term: Math.max(recovered.hardState.term, lastTerm) + TERM_STEP,
    index: lastIndex + 1,
  };
}

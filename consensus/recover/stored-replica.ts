// Reads a replica's directory: its snapshot, and every entry after it, committed or not.

import { SkeinError } from '../../runtime/index.ts';
import type { Disk } from '../log/disk.ts';
import type { RecoveredLog } from '../log/log-storage.ts';
import { readLog } from '../log/open-log.ts';
import { finishSuccession } from '../log/log-replacement.ts';
import { decodeConfChange } from '../raft/conf-change/change.ts';
import { nextConf } from '../raft/conf-change/changer.ts';
import type { ConfState } from '../raft/types.ts';
import { LIGHT_MARKER } from '../partial-replica/light-marker.ts';
import { createStateMachine, type Restoration, type StateMachine } from '../store/state-machine.ts';

export interface StoredReplica {
  readonly recovered: RecoveredLog;
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The configuration after the last entry, and after the last one that is known to be committed. */
  readonly conf: ConfState;
  /** The state machine with the snapshot and all entries applied. */
  readonly machine: StateMachine;
}

/**
 * Runs `work` while the directory is locked. Errors: conflict (a peer is running on it), not-found (there is no log),
 * and those of `work`.
 */
export async function withLog<T>(
  disk: Disk,
  directory: string,
  work: () => Promise<T>,
): Promise<T> {
  if ((await listLog(disk, directory)).includes(LIGHT_MARKER)) {
    const sentence = `this is a light peer, which holds only its own part of the zone's state: use a full peer, such as a voter`;
    throw new SkeinError('not-found', sentence, { directory });
  }
  const release = await disk.lock(directory);
  try {
    return await work();
  } finally {
    await release();
  }
}

async function listLog(disk: Disk, directory: string): Promise<readonly string[]> {
  try {
    return await disk.list(directory);
  } catch (error) {
    throw noLog(directory, error);
  }
}

const noLog = (directory: string, cause?: unknown): SkeinError =>
  new SkeinError(
    'not-found',
    `there is no Raft log in ${directory}: specify the peer's data directory with --data`,
    { directory },
    cause,
  );

/**
 * Reads a stopped replica's log; the caller must hold the lock. Writes nothing, except to finish a recovery that took
 * effect before a crash stopped it. Errors: not-found, corrupt, unsupported.
 */
export async function readStoredReplica(disk: Disk, directory: string): Promise<StoredReplica> {
  await finishSuccession(disk, directory);
  const machine = createStateMachine();
  let restoration: Restoration | undefined;
  const recovered = await readLog(disk, directory, () => {
    restoration = machine.restore();
    return restoration.add;
  });
  const snapshot = recovered?.snapshot;
  // Without a snapshot the replica never received any of the zone's data.
  if (recovered === undefined || snapshot === undefined) throw noLog(directory);
  restoration?.finish(snapshot.index);
  let { index: lastIndex, term: lastTerm, conf } = snapshot;
  for (const entry of recovered.entries) {
    if (entry.type === 'config') conf = confAfter(conf, entry.data);
    else machine.apply(entry.index, entry.data);
    ({ index: lastIndex, term: lastTerm } = entry);
  }
  return { recovered, lastIndex, lastTerm, conf, machine };
}

/** A change that does not match the configuration was never committed, and is skipped. */
export function confAfter(conf: ConfState, data: Uint8Array): ConfState {
  const outcome = nextConf(conf, decodeConfChange(data));
  return outcome.ok ? outcome.conf : conf;
}

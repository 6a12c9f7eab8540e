// Gives up a replica's log, even a damaged one, so that its peer joins its zone again as a new replica.

import { SkeinError, type Random } from '../../runtime/index.ts';
import type { Disk } from '../log/disk.ts';
import { readableSegments } from '../log/recovery.ts';
import { recordTypes } from '../log/record.ts';
import { readNothing } from '../log/open-log.ts';
import { markLog } from '../log/set-aside.ts';
import { openSnapshots } from '../log/snapshots.ts';
import { finishSuccession } from '../log/log-replacement.ts';
import type { ConfState, ReplicaId } from '../raft/types.ts';
import { confAfter, withLog } from './stored-replica.ts';

export interface RejoinOptions {
  /** The user knows that other peers have the zone's data, although this log does not show it. */
  readonly force: boolean;
}

/**
 * Marks the log, so that the next `skein up` sets it aside and joins again. Errors: conflict (a peer is running on
 * it), not-found, forbidden (the readable part of the log names no other peer with its data; `force` skips this
 * check), unsupported.
 */
export function rejoinLog(
  disk: Disk,
  directory: string,
  random: Random,
  { force }: RejoinOptions,
): Promise<void> {
  return withLog(disk, directory, async () => {
    if (!force) await refuseIfAlone(disk, directory);
    await markLog(disk, directory, 'skein rejoin was run on this peer', random);
  });
}

async function refuseIfAlone(disk: Disk, directory: string): Promise<void> {
  const { replicaId, conf } = await readableConf(disk, directory);
  const voters = [...(conf?.voters ?? []), ...(conf?.votersOutgoing ?? [])];
  if (voters.some((id) => id !== replicaId)) return;
  const isOnly = voters.length > 0;
  throw new SkeinError(
    'forbidden',
    `${isOnly ? 'this replica is the only voter' : 'the voters are unknown'}, as far as ${directory} ` +
      'can be read: its data may exist nowhere else. To recover the zone from it or from another peer, use `skein recover`; ' +
      'if it is corrupt and no other peer holds the zone, restore a copy of it. If other peers do hold the zone, add --force',
    { directory },
  );
}

interface ReadableConf {
  readonly replicaId: ReplicaId | undefined;
  readonly conf: ConfState | undefined;
}

/** The configuration according to the newest whole snapshot and the entries after it, up to the first damaged one. */
async function readableConf(disk: Disk, directory: string): Promise<ReadableConf> {
  await finishSuccession(disk, directory);
  const { snapshots } = await openSnapshots(disk, directory, readNothing);
  const snapshot = snapshots.newest();
  const { replicaId, records } = await readableSegments(disk, directory);
  let conf = snapshot?.conf;
  let last = snapshot?.index ?? 0;
  for (const { type, index, data } of records) {
    if (type !== recordTypes.config || index <= last || conf === undefined) continue;
    conf = confAfter(conf, data);
    last = index;
  }
  return { replicaId, conf };
}

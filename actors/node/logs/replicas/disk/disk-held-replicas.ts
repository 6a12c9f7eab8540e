// Adapter: stores replicas of other peers' pod logs. Each peer has a directory laid out like this machine's own
// archive.
//
//   new bytes --> growing --complete, or long enough--> inbox --> compressed with the rest of the inbox

import { statSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { SkeinError, writeFileAtomic } from '../../../../../runtime/index.ts';
import { logReplicaPaths } from '../../archive-paths.ts';
import type { LogReplicaPaths } from '../../archive-paths.ts';
import {
  allLogReplicas,
  isInactive,
  markCompleteUpTo,
  readReplicaMetadata,
  writeReplicaMetadata,
} from '../../worker/replica-metadata.ts';
import { namesIn } from '../../worker/segments.ts';
import { replicaBudget } from '../../budget.ts';
import type { PeerLogQuery } from '../../peer-query.ts';
import { fileName, readSegmentName } from '../../segment-name.ts';
import type { ReplicationBatch } from '../replica-batch.ts';
import type { HeldLogReplicas } from '../held-replicas.ts';
import { openGrowingFiles } from './growing-files.ts';
import type { GrowingFiles } from './growing-files.ts';
import { unzipBatch } from './compressed-batch.ts';

/** The most backlog that a peer may send, measured by its size in that peer's archive. */
const BACKLOG_LIMIT_BYTES = 256 * 1024 * 1024;
/** Further nodes are not advertised. */
const NODES_LIMIT = 64;

export interface DiskHeldReplicasOptions {
  readonly directory: string;
  /** The budget of the whole archive, a third of which is for replicas. */
  readonly budgetBytes: number;
  /** Called when a file is complete and can be compressed. */
  readonly arrived: () => void;
  /** Searches an archive in another directory. */
  readonly searchIn: (directory: string, question: PeerLogQuery) => AsyncIterable<unknown>;
}

export function createDiskHeldReplicas(options: DiskHeldReplicasOptions): HeldLogReplicas {
  const { directory, budgetBytes } = options;
  const shareBytes = replicaBudget(budgetBytes).bytes;
  const growing = new Map<string, GrowingFiles>();
  const growingBytes = (): number =>
    [...growing.values()].reduce((sum, files) => sum + files.bytes(), 0);
  /** Serialises each peer's batches, even if it did not wait for the reply. */
  const turns = new Map<string, Promise<unknown>>();
  const inTurn = <T>(peer: string, work: () => Promise<T>): Promise<T> => {
    const done = (turns.get(peer) ?? Promise.resolve()).then(work);
    turns.set(
      peer,
      done.catch(() => undefined),
    );
    return done;
  };
  const open = async (places: LogReplicaPaths): Promise<GrowingFiles> => {
    const files = await openGrowingFiles(places, options.arrived);
    growing.set(places.peer, files);
    return files;
  };

  const take = async (peer: string, zipped: Uint8Array): Promise<readonly number[]> => {
    const places = logReplicaPaths(directory, peer);
    const { parts, pods, atMs, isAll } = await unzipBatch(zipped);
    const files = growing.get(peer) ?? (await open(places));
    if (growingBytes() + parts.reduce((sum, { bytes }) => sum + bytes.length, 0) > shareBytes) {
      throw new SkeinError('overloaded', 'there is no room for copies of logs that still grow');
    }
    await rememberPods(places, pods);
    const sizes: number[] = [];
    try {
      for (const part of parts) sizes.push(await files.add(part, atMs));
    } catch (error) {
      growing.delete(peer);
      throw error;
    }
    if (isAll) markCompleteUpTo(places, atMs);
    return sizes;
  };

  return {
    nodes: () => {
      const known = allLogReplicas(directory).flatMap((places) => {
        const about = readReplicaMetadata(places);
        return about === undefined ? [] : [{ peer: places.peer, ...about }];
      });
      known.sort((a, b) => b.upToMs - a.upToMs);
      const newest = known.slice(0, NODES_LIMIT).map(({ peer, node }) => [peer, node] as const);
      // Sorted, so that the value does not depend on who wrote last: every change is gossiped to the whole cluster.
      return Object.fromEntries(newest.sort(([a], [b]) => (a < b ? -1 : 1)));
    },
    begin: (peer, node, keptMs) =>
      inTurn(peer, async () => {
        const places = logReplicaPaths(directory, peer);
        for (const path of [places.growing, places.inbox, places.packed, places.pods]) {
          await mkdir(path, { recursive: true, mode: 0o700 });
        }
        writeReplicaMetadata(places, { node, ...(keptMs !== undefined && { keptMs }) });
        const { upToMs = 0 } = readReplicaMetadata(places) ?? {};
        // Files of machines that are gone will not grow any more. They are deleted like all others.
        for (const other of growing.keys()) {
          if (isInactive(logReplicaPaths(directory, other))) growing.delete(other);
        }
        const files = await open(places);
        const complete = [...(await readdir(places.inbox)), ...(await readdir(places.packed))];
        const whole = complete.flatMap((name) => {
          const found = readSegmentName(name);
          return found === undefined || found.endedMs < upToMs ? [] : [fileName(found)];
        });
        const roomBytes = Math.max(
          0,
          Math.min(BACKLOG_LIMIT_BYTES, (shareBytes - growingBytes()) / 2),
        );
        return { upToMs, roomBytes, growing: files.sizes(), whole };
      }),
    take: (peer, batch) => inTurn(peer, () => take(peer, batch)),
    writtenToMs: (peer) => {
      const places = logReplicaPaths(directory, peer);
      const about = readReplicaMetadata(places);
      // While the sender has a backlog, it sends the newest lines first.
      const growingMs = namesIn(places.growing).map(
        (name) => statSync(join(places.growing, name), { throwIfNoEntry: false })?.mtimeMs ?? 0,
      );
      return about && Math.max(about.upToMs, ...growingMs);
    },
    search: (peer, question) => options.searchIn(logReplicaPaths(directory, peer).place, question),
  };
}

async function rememberPods(
  places: LogReplicaPaths,
  pods: ReplicationBatch['pods'],
): Promise<void> {
  for (const pod of pods) {
    await writeFileAtomic(join(places.pods, `${pod.uid}.json`), JSON.stringify(pod));
  }
}

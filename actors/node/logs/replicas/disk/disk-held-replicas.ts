// Adapter: stores replicas of other peers' pod logs. Each peer has a directory laid out like this machine's own
// archive.
//
//   new bytes --> growing --complete, or long enough--> inbox --> compressed with the rest of the inbox

import { statSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { SkeinError, writeFileAtomic } from '../../../../../runtime/index.ts';
import { logReplicaPaths, type LogReplicaPaths } from '../../archive-paths.ts';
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
import { openGrowingFiles, type GrowingFiles } from './growing-files.ts';
import { unzipBatch } from './compressed-batch.ts';

/** The most backlog that a peer may send, measured by its size in that peer's archive. */
const BACKLOG_LIMIT_BYTES = 256 * 1024 * 1024;
/** The maximum number of nodes whose log replicas this peer advertises. */
const NODES_LIMIT = 64;

export interface DiskHeldReplicasOptions {
  readonly directory: string;
  /** The budget of the whole archive, a third of which is for replicas. */
  readonly budgetBytes: number;
  /** Called when a file is complete and can be compressed. */
  readonly arrived: () => void;
  /** Searches an archive in another directory. */
  readonly searchIn: (directory: string, query: PeerLogQuery) => AsyncIterable<unknown>;
}

export function createDiskHeldReplicas(options: DiskHeldReplicasOptions): HeldLogReplicas {
  const { directory, budgetBytes } = options;
  const shareBytes = replicaBudget(budgetBytes).bytes;
  const growing = new Map<string, GrowingFiles>();
  const growingBytes = (): number =>
    [...growing.values()].reduce((sum, files) => sum + files.bytes(), 0);
  /** Serialises each peer's batches, even if the sender did not wait for the reply. */
  const turns = new Map<string, Promise<unknown>>();
  const inTurn = <T>(peer: string, work: () => Promise<T>): Promise<T> => {
    const done = (turns.get(peer) ?? Promise.resolve()).then(work);
    turns.set(
      peer,
      done.catch(() => undefined),
    );
    return done;
  };
  const open = async (paths: LogReplicaPaths): Promise<GrowingFiles> => {
    const files = await openGrowingFiles(paths, options.arrived);
    growing.set(paths.peer, files);
    return files;
  };

  const take = async (peer: string, zipped: Uint8Array): Promise<readonly number[]> => {
    const paths = logReplicaPaths(directory, peer);
    const { parts, pods, atMs, isAll } = await unzipBatch(zipped);
    const files = growing.get(peer) ?? (await open(paths));
    if (growingBytes() + parts.reduce((sum, { bytes }) => sum + bytes.length, 0) > shareBytes) {
      throw new SkeinError(
        'overloaded',
        "no space is left for replicas of running containers' logs",
      );
    }
    await rememberPods(paths, pods);
    const sizes: number[] = [];
    try {
      for (const part of parts) sizes.push(await files.add(part, atMs));
    } catch (error) {
      growing.delete(peer);
      throw error;
    }
    if (isAll) markCompleteUpTo(paths, atMs);
    return sizes;
  };

  return {
    nodes: () => {
      const known = allLogReplicas(directory).flatMap((paths) => {
        const about = readReplicaMetadata(paths);
        return about === undefined ? [] : [{ peer: paths.peer, ...about }];
      });
      known.sort((a, b) => b.upToMs - a.upToMs);
      const newest = known.slice(0, NODES_LIMIT).map(({ peer, node }) => [peer, node] as const);
      // Sorted, so that the value does not depend on who wrote last: every change is gossiped to the whole cluster.
      return Object.fromEntries(newest.sort(([a], [b]) => (a < b ? -1 : 1)));
    },
    begin: (peer, node, keptMs) =>
      inTurn(peer, async () => {
        const paths = logReplicaPaths(directory, peer);
        for (const path of [paths.growing, paths.inbox, paths.packed, paths.pods]) {
          await mkdir(path, { recursive: true, mode: 0o700 });
        }
        writeReplicaMetadata(paths, { node, ...(keptMs !== undefined && { keptMs }) });
        const { upToMs = 0 } = readReplicaMetadata(paths) ?? {};
        // Partly received files of machines that are gone will not grow any more. They are subject to retention like
        // all other files.
        for (const other of growing.keys()) {
          if (isInactive(logReplicaPaths(directory, other))) growing.delete(other);
        }
        const files = await open(paths);
        const complete = [...(await readdir(paths.inbox)), ...(await readdir(paths.packed))];
        const whole = complete.flatMap((name) => {
          const found = readSegmentName(name);
          return found === undefined || found.endedMs < upToMs ? [] : [fileName(found)];
        });
        const freeBytes = Math.max(
          0,
          Math.min(BACKLOG_LIMIT_BYTES, (shareBytes - growingBytes()) / 2),
        );
        return { upToMs, roomBytes: freeBytes, growing: files.sizes(), whole };
      }),
    take: (peer, batch) => inTurn(peer, () => take(peer, batch)),
    writtenToMs: (peer) => {
      const paths = logReplicaPaths(directory, peer);
      const about = readReplicaMetadata(paths);
      // While the sender has a backlog, it sends the newest lines first.
      const growingMs = namesIn(paths.growing).map(
        (name) => statSync(join(paths.growing, name), { throwIfNoEntry: false })?.mtimeMs ?? 0,
      );
      return about && Math.max(about.upToMs, ...growingMs);
    },
    search: (peer, query) => options.searchIn(logReplicaPaths(directory, peer).place, query),
  };
}

async function rememberPods(paths: LogReplicaPaths, pods: ReplicationBatch['pods']): Promise<void> {
  for (const pod of pods) {
    await writeFileAtomic(join(paths.pods, `${pod.uid}.json`), JSON.stringify(pod));
  }
}

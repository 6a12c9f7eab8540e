// Reads the files of a claim that a pod has mounted: on this node, or on another over the mesh. Backups get a change
// stream. A tar archive is for peers outside Linux, and for clients of the API that ask for no change stream.

import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { z } from 'zod';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../runtime/index.ts';
import { spool } from '../../node/containers/volumes/disk/spool.ts';
import type { BlockArchives } from '../../node/containers/volumes/volume-archives.ts';
import type { ObjectView } from '../../objects/objects.ts';
import {
  headerFrame,
  summaryFrame,
  type ChangesSummary,
} from '../../objects/storage/change-stream.ts';
import { claimNameOf } from '../../objects/storage/volume-claims.ts';
import { claimFileName } from '../../zone/backup/backup-file.ts';
import {
  FREEZE_SECONDS,
  maxPauseOf,
  PAUSE_LIMIT_SECONDS,
} from '../../zone/backup/backup-schedule.ts';
import { sealedAuthorityKey } from '../../zone/pki/records.ts';
import type { OpenedParts, NodeParts } from '../peer-parts.ts';
import {
  freezableWriters,
  freezeWriters,
  runBackupHooks,
  type MountedClaim,
} from './claim-writers.ts';
import { cannotFreeze, readConsistently } from './consistent-reading.ts';
import { withIdleTimeout } from './idle-timeout-stream.ts';
import { withTrailer } from './stream-trailer.ts';

export const VOLUME_PROTOCOL = '/skein/volume-files/1';
/** A client that reads nothing for this long is disconnected. */
export const UNREAD_TIMEOUT_MS = 60_000;
/** The id of a stream on which no other builds. */
const SINGLE = 'single';

const streamId = z.string().regex(/^[0-9a-f]{16}$/);
const requestSchema = z.object({
  podUid: z.string(),
  /** The name that the volume has in the pod. */
  volume: z.string(),
  freeze: z.boolean(),
  /** Asks for a change stream. */
  maxPauseSeconds: z.number().min(0).max(PAUSE_LIMIT_SECONDS).nullish(),
  /** Present if the node is to keep the index. */
  chain: z.object({ id: streamId, parent: streamId.nullish() }).nullish(),
});

export type VolumeRequest = z.infer<typeof requestSchema>;

export interface VolumeSource extends Pick<NodeParts, 'volumes' | 'driver' | 'disk'> {
  readonly view: Pick<ObjectView, 'getByUid' | 'list'>;
  readonly clock: Clock;
}

/** Errors: not-found (not mounted here), invalid (it cannot be frozen). A change stream reports others in its summary. */
export async function readVolume(
  source: VolumeSource,
  request: VolumeRequest,
): Promise<Result<Readable>> {
  const { volumes, driver, disk, view, clock } = source;
  const { podUid, volume, freeze, maxPauseSeconds } = request;
  const pod = view.getByUid('Pod', podUid);
  const path = await volumes.findPath(podUid, volume);
  if (pod === undefined || path === undefined) {
    return failed(new SkeinError('not-found', `volume "${volume}" has no files on this node`));
  }
  const claim =
    claimNameOf(
      pod,
      pod.spec!.volumes!.find(({ name }) => name === volume)!,
    ) ?? '';
  const mounted = {
    driver,
    view,
    namespace: pod.metadata.namespace,
    claim,
    node: pod.spec?.nodeName,
  };
  const sent = (bytes: AsyncIterable<Uint8Array>): Readable =>
    withIdleTimeout(bytes, clock, UNREAD_TIMEOUT_MS);
  try {
    const writers = freeze ? await freezableWriters(mounted) : [];
    if (typeof maxPauseSeconds === 'number' && disk.blocks !== undefined)
      return ok(sent(readChanges({ blocks: disk.blocks, path, mounted, clock }, request)));
    if (writers.length === 0) return ok(sent(disk.archives.pack(path)));
    // The pods wait only for the local disk, not for compression and the network.
    const files = await spool(async function* () {
      const thaw = await freezeWriters(mounted, FREEZE_SECONDS * 1_000);
      try {
        yield* disk.archives.pack(path);
      } finally {
        await thaw();
      }
    });
    return ok(sent(files).once('close', () => files.destroy()));
  } catch (error) {
    return failed(cannotFreeze(error as Error));
  }
}

interface ScannedClaim {
  readonly blocks: BlockArchives;
  readonly path: string;
  readonly mounted: MountedClaim;
  readonly clock: Clock;
}

async function* readChanges(
  claim: ScannedClaim,
  request: VolumeRequest,
): AsyncGenerator<Uint8Array> {
  let summary: ChangesSummary;
  try {
    const hasDump = await runBackupHooks(claim.mounted, 'pre');
    summary = { ...(yield* scanClaim(claim, request)), ...(hasDump && { hasDump }) };
  } catch (error) {
    summary = { consistency: 'torn', failure: (error as Error).message };
  } finally {
    // Also after a failure, because it may release a lock that the other hook has taken.
    await runBackupHooks(claim.mounted, 'post').catch((error: Error) => {
      summary = { consistency: 'torn', failure: summary?.failure ?? error.message };
    });
  }
  yield summaryFrame(summary);
}

async function* scanClaim(
  { blocks, path, mounted, clock }: ScannedClaim,
  { freeze: mustFreeze, maxPauseSeconds, chain }: VolumeRequest,
): AsyncGenerator<Uint8Array, ChangesSummary> {
  const names = chain
    ? {
        claim: claimFileName(mounted.namespace, mounted.claim),
        id: chain.id,
        parent: chain.parent ?? undefined,
      }
    : undefined;
  const scan = await blocks.scan(path, names);
  try {
    yield headerFrame({
      id: names?.id ?? SINGLE,
      parent: scan.isIncremental ? names?.parent : undefined,
      usedBytes: scan.usedBytes,
    });
    const maxPauseMs = maxPauseSeconds! * 1_000;
    const freeze = (): Promise<() => Promise<void>> => freezeWriters(mounted, maxPauseMs);
    const summary = yield* readConsistently(scan, { maxPauseMs, mustFreeze, freeze, clock });
    await scan.keep();
    return summary;
  } finally {
    await scan.close();
  }
}

/** Reads a directory in which nothing changes. */
export async function* readSnapshotChanges(
  blocks: BlockArchives,
  path: string,
): AsyncGenerator<Uint8Array> {
  const scan = await blocks.scan(path, undefined);
  try {
    yield headerFrame({ id: SINGLE, usedBytes: scan.usedBytes });
    const { lacksAttributes } = yield* scan.livePass();
    yield summaryFrame({ consistency: 'unchanged', ...(lacksAttributes && { lacksAttributes }) });
  } finally {
    await scan.close();
  }
}

/**
 * Serves volume data only to peers that hold the cluster's keys, since one of those peers makes the scheduled backups.
 */
export function serveVolumes(
  { mesh, store, objects: { view } }: OpenedParts,
  work: Pick<NodeParts, 'volumes' | 'driver' | 'disk'>,
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
): void {
  mesh.handleStream(VOLUME_PROTOCOL, (from, header, stream) => {
    const send = async (): Promise<void> => {
      if (store.view.get(sealedAuthorityKey(from)) === undefined) {
        throw new SkeinError('forbidden', `peer ${from} does not hold the cluster's keys`);
      }
      const request = requestSchema.parse(header);
      // Until the schedule is migrated, a duty of 0.5.0 may name no pause. It stores a change stream all the same.
      const maxPauseSeconds = maxPauseOf(request);
      const files = await readVolume({ ...work, view, clock }, { ...request, maxPauseSeconds });
      if (!files.ok) throw files.error;
      await pipeline(files.value, withTrailer, stream);
    };
    stream.on('error', () => undefined).resume();
    send().catch((error: Error) => {
      log.warn('failed to read a volume for a scheduled backup', { why: error.message });
      stream.destroy(error);
    });
  });
}

// Backups of geo-replicated volumes from their snapshots, on this node or on another over the mesh. They need no pod.

import { addAbortSignal, PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { z } from 'zod';
import type { Store } from '../../../consensus/index.ts';
import { asSkeinError, failed, ok, SkeinError, unwrap } from '../../../runtime/index.ts';
import type { Clock, Logger, Timer } from '../../../runtime/index.ts';
import type { VolumeFilling } from '../../node/containers/volumes/volume-archives.ts';
import {
  BACKUP_PREFIX,
  removeSnapshots,
  SCHEDULED_PREFIX,
  sendScheduledSnapshot,
  STREAM_TYPE,
} from '../../node/storage/geo/backup-snapshots.ts';
import type { GeoVolumes } from '../../node/storage/geo/geo-attacher.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { nodeOfGeoVolume } from '../../objects/storage/geo-volumes.ts';
import type { SnapshotStore } from '../../objects/storage/snapshot-store.ts';
import { snapshotPrefix } from '../../zone/backup/backup-chains.ts';
import { scheduleRecord } from '../../zone/backup/backup-schedule.ts';
import type { SnapshotReader } from '../../zone/backup/volume-backups.ts';
import { sealedAuthorityKey } from '../../zone/pki/records.ts';
import type { OpenedParts } from '../peer-parts.ts';
import { withIdleTimeout } from './idle-timeout-stream.ts';
import { withoutTrailer, withTrailer } from './stream-trailer.ts';

const SNAPSHOT_PROTOCOL = '/skein/volume-snapshots/1';
/** A peer that reads nothing for this long, or a client that sends nothing, is considered gone. */
const IDLE_TIMEOUT_MS = 120_000;

const scheduledName = z.string().startsWith(SCHEDULED_PREFIX);
const requestSchema = z.object({
  volume: z.string(),
  name: scheduledName,
  parent: scheduledName.nullish(),
});

function sendOwn(
  geo: GeoVolumes | undefined,
  view: Pick<ObjectView, 'get'>,
  { volume: id, name, parent }: z.infer<typeof requestSchema>,
): AsyncIterable<Uint8Array> {
  const volume = view.get('PersistentVolume', '', id);
  if (geo !== undefined && volume !== undefined) {
    return sendScheduledSnapshot(geo, volume, name, parent ?? undefined);
  }
  throw new SkeinError('not-found', `this node does not serve volume ${id} yet`);
}

/** Serves only peers that hold the cluster's keys, since one of those peers makes the scheduled backups. */
export function serveSnapshots(
  { mesh, store, objects }: OpenedParts,
  geo: GeoVolumes,
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
): void {
  mesh.handleStream(SNAPSHOT_PROTOCOL, (from, header, stream) => {
    const send = async (): Promise<void> => {
      if (store.view.get(sealedAuthorityKey(from)) === undefined) {
        throw new SkeinError('forbidden', `peer ${from} does not hold the cluster's keys`);
      }
      const bytes = sendOwn(geo, objects.view, requestSchema.parse(header));
      await pipeline(withIdleTimeout(bytes, clock, IDLE_TIMEOUT_MS), withTrailer, stream);
    };
    stream.on('error', () => undefined).resume();
    send().catch((error: Error) => {
      log.warn('failed to send a snapshot for a scheduled backup', { why: error.message });
      stream.destroy(error);
    });
  });
}

async function* fetchSnapshot(
  { mesh }: Pick<OpenedParts, 'mesh'>,
  node: string,
  request: z.infer<typeof requestSchema>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const member = mesh.memberNamed(node);
  if (member?.status !== 'alive') {
    throw new SkeinError('unavailable', `its data is on node ${node}, which cannot be reached`);
  }
  try {
    const stream = unwrap(await mesh.openStream(member.peer, SNAPSHOT_PROTOCOL, request));
    yield* withoutTrailer(addAbortSignal(signal, stream.end()));
  } catch (error) {
    const why = `node ${node} did not send it (${(error as Error).message}); see its peer log`;
    throw new SkeinError('unavailable', why, {}, error);
  }
}

export const snapshotReader =
  (
    parts: Pick<OpenedParts, 'mesh' | 'objects'>,
    self: string,
    geo: () => GeoVolumes | undefined,
  ): SnapshotReader =>
  (claim) => {
    const { view } = parts.objects;
    const volume = claim.spec?.volumeName ?? '';
    const found = view.get('PersistentVolume', '', volume);
    const node = found && nodeOfGeoVolume(found);
    if (node === undefined) return undefined;
    return async ({ name, parent, signal }, save) => {
      const request = { volume, name, parent };
      const source =
        node === self ? sendOwn(geo(), view, request) : fetchSnapshot(parts, node, request, signal);
      const chunks = source[Symbol.asyncIterator]();
      try {
        const first = await chunks.next();
        if (first.done === true) throw new SkeinError('unavailable', `node ${node} sent nothing`);
        const [type] = first.value;
        if (type === STREAM_TYPE.standby) return;
        const rest = async function* (): AsyncGenerator<Uint8Array> {
          yield first.value.subarray(1);
          yield* { [Symbol.asyncIterator]: () => chunks };
        };
        await save(rest(), type === STREAM_TYPE.incremental);
      } finally {
        await chunks.return?.();
      }
    };
  };

/**
 * Removes the snapshots that backups no longer need: those of an earlier run of the peer, and those of a schedule that
 * was replaced or removed. Returns a function that stops it.
 */
export function removeStaleSnapshots(store: Store, snapshots: SnapshotStore): () => void {
  const sweep = async (prefix: string): Promise<void> => {
    const isStale = (name: string): boolean => {
      const schedule = scheduleRecord.read(store.view);
      const isCurrent = schedule !== undefined && name.startsWith(snapshotPrefix(schedule));
      return name.startsWith(prefix) && !isCurrent;
    };
    const ids = await snapshots.list();
    for (const id of ids.ok ? ids.value : []) {
      // A snapshot that stays only takes space, and is deleted when space gets low.
      await removeSnapshots(snapshots, id, isStale).catch(() => undefined);
    }
  };
  void sweep(BACKUP_PREFIX);
  return scheduleRecord.watch(store, () => void sweep(SCHEDULED_PREFIX));
}

/** Passes the chunks of an upload to `consume`. `over` is called once the filling has ended, whatever the outcome. */
export function fillThrough(
  consume: (stream: AsyncIterable<Uint8Array>) => Promise<void>,
  clock: Clock,
  over: () => void,
): VolumeFilling {
  const stream = new PassThrough().on('error', () => undefined);
  let hereBytes = 0;
  let silence: Timer | undefined;
  const ended = consume(stream)
    .then(ok, (error: unknown) => failed(asSkeinError(error)))
    .finally(() => stream.destroy());
  return {
    hereBytes: () => hereBytes,
    add: async (bytes) => {
      silence?.cancel();
      hereBytes += bytes.length;
      // If the stream never drains, the consumer has failed, and `finish` reports why.
      if (!stream.write(bytes)) {
        await Promise.race([ended, new Promise((taken) => stream.once('drain', taken))]);
      }
      silence = clock.setTimer(IDLE_TIMEOUT_MS, () => {
        stream.destroy(new SkeinError('timeout', 'the client has stopped sending'));
        void ended.then(over);
      });
    },
    finish: () => {
      silence?.cancel();
      stream.end();
      return ended.finally(over);
    },
  };
}

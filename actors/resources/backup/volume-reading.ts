// Reads the files of a claim that a pod has mounted, as a tar stream: on this node, or on another over the mesh.

import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { z } from 'zod';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Clock, Logger, Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { spool } from '../../node/containers/volumes/disk/spool.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { claimNameOf, claimNamesOf } from '../../objects/storage/volume-claims.ts';
import { sealedAuthorityKey } from '../../zone/pki/records.ts';
import type { OpenedParts, NodeParts } from '../peer-parts.ts';
import { withIdleTimeout } from './idle-timeout-stream.ts';
import { withTrailer } from './stream-trailer.ts';

export const VOLUME_PROTOCOL = '/skein/volume-files/1';
/** A client that reads nothing for this long is disconnected. */
export const UNREAD_TIMEOUT_MS = 60_000;
/** Shorter than the 30 s after which a liveness probe with default settings restarts a container. */
const FREEZE_TIMEOUT_MS = 15_000;

const requestSchema = z.object({
  podUid: z.string(),
  /** The name that the volume has in the pod. */
  volume: z.string(),
  freeze: z.boolean(),
});

export type VolumeRequest = z.infer<typeof requestSchema>;

export interface VolumeSource extends Pick<NodeParts, 'volumes' | 'driver' | 'disk'> {
  readonly view: Pick<ObjectView, 'getByUid' | 'list'>;
  readonly clock: Clock;
}

/** Errors: not-found (not mounted here), invalid (it cannot be frozen). */
export async function readVolume(
  source: VolumeSource,
  { podUid, volume, freeze }: VolumeRequest,
): Promise<Result<Readable>> {
  const { volumes, driver, disk, view, clock } = source;
  const pod = view.getByUid('Pod', podUid);
  const path = await volumes.findPath(podUid, volume);
  if (pod === undefined || path === undefined) {
    return failed(new SkeinError('not-found', `volume "${volume}" has no files on this node`));
  }
  const writers = freeze ? await writingContainers(source, pod, volume) : ok([]);
  if (!writers.ok) return writers;
  if (writers.value.length === 0) {
    return ok(withIdleTimeout(disk.archives.packLive(path), clock, UNREAD_TIMEOUT_MS));
  }
  const frozenFiles = async function* (): AsyncGenerator<Uint8Array> {
    const frozen = await driver.freeze!(writers.value, FREEZE_TIMEOUT_MS);
    try {
      yield* disk.archives.pack(path);
    } finally {
      await frozen.thaw();
    }
  };
  // The pods wait only for the local disk, not for compression and the network.
  return spool(frozenFiles).then(
    (files) => {
      const stream = withIdleTimeout(files, clock, UNREAD_TIMEOUT_MS);
      return ok(stream.once('close', () => files.destroy()));
    },
    ({ message }: Error) => cannotFreeze(message),
  );
}

function cannotFreeze(why: string): Result<never> {
  const remedy = 'have the program write a dump into the volume, and leave out --freeze';
  return failed(new SkeinError('invalid', `cannot freeze the volume: ${why}; ${remedy}`));
}

/** The running containers of all pods that may write to the claim. */
async function writingContainers(
  { driver, view }: VolumeSource,
  pod: Stored<'Pod'>,
  volume: string,
): Promise<Result<readonly string[]>> {
  const claim = claimNameOf(
    pod,
    pod.spec!.volumes!.find(({ name }) => name === volume)!,
  );
  const writers = view
    .list('Pod', pod.metadata.namespace)
    .filter((other) => !isPodTerminal(other) && claimNamesOf(other).includes(claim ?? ''))
    .filter(({ spec }) =>
      spec?.containers.some(({ volumeMounts = [] }) => volumeMounts.length > 0),
    );
  const ids: string[] = [];
  for (const { metadata, spec, status } of writers) {
    if (spec?.nodeName !== pod.spec?.nodeName && status?.phase === 'Running') {
      return cannotFreeze(`pod ${metadata.name} uses the claim on another node`);
    }
    const containers = await driver.containers(metadata.uid);
    if (!containers.ok) return containers;
    ids.push(...containers.value.filter(({ state }) => state === 'running').map(({ id }) => id));
  }
  return ids.length > 0 && driver.freeze === undefined
    ? cannotFreeze('its pods run as processes')
    : ok(ids);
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
      const files = await readVolume({ ...work, view, clock }, requestSchema.parse(header));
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

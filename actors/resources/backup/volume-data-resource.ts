// The data of a volume as an API resource: reads all files as one tar stream, or writes chunks of such a stream.
//
// A pod must mount the volume, because that attaches it to a machine. That machine's peer serves the request. Only
// a geo-replicated volume is read without a pod, from a snapshot.

import { z } from 'zod';
import { PAUSE_LIMIT_SECONDS } from '../../zone/backup/backup-schedule.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { asSkeinError, failed, ok, SkeinError, unwrap } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import type {
  ExtraReferral,
  ExtraReply,
  ExtraRequest,
  ExtraResource,
  ExtraStream,
} from '../../api/extra-resources.ts';
import type { Stored } from '../../kinds/kinds.ts';
import {
  readTemporarySnapshot,
  restoreLink,
  termToBackUp,
} from '../../node/storage/geo/backup-snapshots.ts';
import type { GeoVolumes } from '../../node/storage/geo/geo-attacher.ts';
import { nodeOfGeoVolume } from '../../objects/storage/geo-volumes.ts';
import type { VolumeDisk } from '../../node/containers/volumes/volume-disk.ts';
import type { VolumeFilling } from '../../node/containers/volumes/volume-archives.ts';
import type { Objects } from '../../objects/objects.ts';
import { bytesQuantity } from '../../values/quantity.ts';
import { withIdleTimeout } from './idle-timeout-stream.ts';
import { readSnapshotChanges, readVolume, UNREAD_TIMEOUT_MS } from './volume-reading.ts';
import { fillThrough } from './volume-snapshots.ts';
import { podAtFullPeer } from '../../light-peers/api-forwarding.ts';
import type { FullPeerAccess } from '../../light-peers/light-log.ts';
import type { NodeParts } from '../peer-parts.ts';
import { apiVersion, refuse } from '../extra-replies.ts';

const MIB = 1 << 20;
const KIND = 'VolumeData';
/** The command line of 0.5.0 refuses a response to `spec.freeze` without this type. */
const FROZEN_TYPE = 'application/octet-stream; frozen=true';

const spec = z.object({
  /** The pod that mounts the volume, and the volume's name in that pod. */
  pod: z.string().default(''),
  volume: z.string().default(''),
  /** Instead of both: a geo-replicated claim, which is read from a snapshot. */
  claim: z.string().optional(),
  /** Freezes the containers that use the volume while it is read. */
  freeze: z.boolean().default(false),
  /** Asks for a change stream, and limits the freeze of a volume that changes while it is read. */
  maxPauseSeconds: z.number().min(0).max(PAUSE_LIMIT_SECONDS).optional(),
  /** The chunk to write; absent for a read. */
  piece: z
    .object({
      /** The chunk's offset in the stream. */
      offset: z.number().int().min(0),
      /** The chunk's bytes, in base64. */
      data: z.string(),
      isLast: z.boolean(),
      /** Refuses the chunk if these further bytes would bring the disk close to the eviction of pods. */
      neededBytes: z.number().min(0).optional(),
      /** Whether the stream is a chain of change streams. */
      isChanges: z.boolean().optional(),
      /** Present if the stream is a snapshot's send stream: its position in a chain. */
      link: z.object({ index: z.number().int().min(0), count: z.number().int().min(1) }).optional(),
    })
    .optional(),
});

type Piece = NonNullable<z.infer<typeof spec>['piece']>;
export type VolumeDataRequest = z.input<typeof spec>;

interface VolumeDataDependencies {
  readonly objects: Pick<Objects, 'view'>;
  readonly mesh: Pick<Mesh, 'self' | 'memberNamed'>;
  /** Undefined at a witness. */
  readonly work: Pick<NodeParts, 'volumes' | 'driver' | 'disk' | 'geoVolumes'> | undefined;
  readonly fullPeer?: FullPeerAccess | undefined;
  readonly clock: Clock;
}

type Outcome = Result<ExtraReply | ExtraStream | ExtraReferral>;

/** Undefined if the node is this peer's. */
function referTo({ mesh }: VolumeDataDependencies, node: string): Promise<Outcome> | undefined {
  const member = mesh.memberNamed(node);
  if (member?.peer === mesh.self) return undefined;
  const api = member?.facts.api;
  return api === undefined
    ? refuse('not-found', `the peer of node ${node} has not announced its API address`)
    : Promise.resolve(ok({ redirectTo: api }));
}

/** A standby responds with `status.isStandby` instead of a stream. `number` is unique within this run of the peer. */
async function readSnapshot(
  deps: VolumeDataDependencies,
  claim: Stored<'PersistentVolumeClaim'> | undefined,
  number: number,
  wantsChanges: boolean,
): Promise<Outcome> {
  const id = claim?.spec?.volumeName ?? '';
  const volume = deps.objects.view.get('PersistentVolume', '', id);
  const node = volume && nodeOfGeoVolume(volume);
  if (node === undefined)
    return refuse('invalid', 'spec.claim: is not bound to a geo-replicated volume');
  const referral = referTo(deps, node);
  if (referral !== undefined) return referral;
  const { geoVolumes: geo, disk } = deps.work ?? {};
  if (geo === undefined || disk === undefined)
    return refuse('not-found', `node ${node} does not serve its volumes now`);
  try {
    const term = await termToBackUp(geo, volume!);
    if (term === undefined)
      return ok({ body: { apiVersion, kind: KIND, status: { isStandby: true } } });
    const { blocks, archives } = disk;
    const read = (path: string): AsyncIterable<Uint8Array> =>
      wantsChanges && blocks !== undefined
        ? readSnapshotChanges(blocks, path)
        : archives.pack(path);
    const files = readTemporarySnapshot(geo.snapshots, { id, term, number }, read);
    return ok({ stream: withIdleTimeout(files, deps.clock, UNREAD_TIMEOUT_MS) });
  } catch (error) {
    return failed(asSkeinError(error));
  }
}

/** The volume and term of the tree that a pod has mounted. Throws for a volume of another class. */
async function treeAt(
  geo: GeoVolumes | undefined,
  path: string,
): Promise<{ readonly id: string; readonly term: number }> {
  for (const id of geo === undefined ? [] : unwrap(await geo.snapshots.list())) {
    const stored = await geo!.snapshots.inspect(id);
    const terms = stored.ok ? stored.value.terms : [];
    const term = terms.find((one) => geo!.snapshots.livePath(id, one) === path);
    if (term !== undefined) return { id, term };
  }
  const why =
    'this backup consists of snapshots, so it can only be restored into a claim of the class geo-replicated';
  throw new SkeinError('invalid', why);
}

export function volumeData(deps: VolumeDataDependencies): ExtraResource {
  const { objects, mesh, work, fullPeer, clock } = deps;
  const fillings = new Map<string, VolumeFilling>();
  let snapshotsRead = 0;

  const startFilling = (
    { archives, blocks }: VolumeDisk,
    path: string,
    { link, isChanges }: Piece,
  ): VolumeFilling => {
    const over = (): void => void fillings.delete(path);
    if (isChanges === true) return fillThrough((stream) => blocks!.fill(path, stream), clock, over);
    if (link === undefined) return archives.fill(path, over);
    const receive = async (stream: AsyncIterable<Uint8Array>): Promise<void> => {
      const tree = await treeAt(work?.geoVolumes, path);
      await restoreLink(work!.geoVolumes!.snapshots, tree, link, stream);
    };
    return fillThrough(receive, clock, over);
  };

  const fill = async (
    disk: VolumeDisk,
    path: string,
    piece: Piece,
  ): Promise<Result<ExtraReply>> => {
    const { offset, data, isLast, isChanges } = piece;
    if (isChanges === true && disk.blocks === undefined)
      return refuse('invalid', 'the volumes of this backup can be restored only on Linux');
    const spareBytes =
      piece.neededBytes === undefined ? undefined : await disk.blocks?.spareBytes(path);
    if (spareBytes !== undefined && spareBytes < piece.neededBytes!) {
      const lacking = bytesQuantity(Math.ceil((piece.neededBytes! - spareBytes) / MIB) * MIB);
      await fillings.get(path)?.finish();
      return refuse(
        'invalid',
        `the disk of this node lacks ${lacking} for the copy, beside the tenth that must stay free: free some space, or add a machine`,
      );
    }
    if (offset === 0 && !fillings.has(path)) fillings.set(path, startFilling(disk, path, piece));
    const filling = fillings.get(path);
    if (filling?.hereBytes() !== offset) {
      const why = `the upload to the volume cannot continue at byte ${offset}: its peer has restarted, or another client is writing to it. Start again`;
      return refuse('invalid', why);
    }
    await filling.add(Buffer.from(data, 'base64'));
    const done = isLast ? await filling.finish() : ok(undefined);
    if (!done.ok) return done;
    return ok({
      body: { apiVersion, kind: KIND, status: { hereBytes: filling.hereBytes(), isChanges } },
    });
  };

  const create = async ({ namespace, body }: ExtraRequest): Promise<Outcome> => {
    const asked = spec.safeParse(body['spec']);
    if (!asked.success) return refuse('invalid', `spec: ${z.prettifyError(asked.error)}`);
    const { pod: name, volume, piece, freeze, claim, maxPauseSeconds } = asked.data;
    if (claim !== undefined) {
      if (piece !== undefined)
        return refuse('invalid', 'spec.piece: needs spec.pod instead of spec.claim');
      return readSnapshot(
        deps,
        objects.view.get('PersistentVolumeClaim', namespace, claim),
        ++snapshotsRead,
        maxPauseSeconds !== undefined,
      );
    }
    const pod =
      objects.view.get('Pod', namespace, name) ??
      (fullPeer && (await podAtFullPeer(fullPeer, namespace, name)));
    const node = pod?.spec?.nodeName ?? '';
    const member = mesh.memberNamed(node);
    if (pod === undefined || member === undefined) {
      return refuse('not-found', `pod ${namespace}/${name} is not on any node`);
    }
    const referral = referTo(deps, node);
    if (referral !== undefined) return referral;
    const podUid = pod.metadata.uid;
    const path = await work?.volumes.findPath(podUid, volume);
    if (work === undefined || path === undefined) {
      return refuse(
        'not-found',
        `pod ${namespace}/${name} has no volume "${volume}" with files on this node`,
      );
    }
    if (piece !== undefined) return fill(work.disk, path, piece);
    const files = await readVolume(
      { ...work, view: objects.view, clock },
      { podUid, volume, freeze, maxPauseSeconds },
    );
    return files.ok
      ? ok({ stream: files.value, ...(freeze && { contentType: FROZEN_TYPE }) })
      : files;
  };

  return {
    namespaced: true,
    plural: 'volumedata',
    singular: 'volumedatum',
    kind: KIND,
    description:
      "Reads the files of a running pod's volume as a tar stream, or, with `piece`, writes a chunk " +
      'of such a stream into it. Used by backups and restores. The response may redirect to the ' +
      "peer of the pod's node. With `claim`, reads a snapshot of a geo-replicated claim. With " +
      '`piece.link`, the stream is one of a chain of snapshots. With `maxPauseSeconds` or `piece.isChanges`, it is a ' +
      'change stream.',
    spec,
    verbs: ['create'],
    isUnlisted: true,
    isOfPeer: true,
    handler: create,
  };
}

// The data of a volume as an API resource: reads all files as one tar stream, or writes chunks of such a stream.
//
// A pod must mount the volume, because that attaches it to a machine. That machine's peer serves the request.

import { z } from 'zod';
import type { Mesh } from '../../../mesh/index.ts';
import { ok } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import type {
  ExtraReferral,
  ExtraReply,
  ExtraRequest,
  ExtraResource,
  ExtraStream,
} from '../../api/extra-resources.ts';
import { fillVolume } from '../../node/containers/volumes/disk/volume-archive.ts';
import type { VolumeFilling } from '../../node/containers/volumes/disk/volume-archive.ts';
import type { Objects } from '../../objects/objects.ts';
import { readVolume } from './volume-reading.ts';
import type { NodeParts } from '../peer-parts.ts';
import { apiVersion, refuse } from '../resources/extra-replies.ts';

const KIND = 'VolumeData';
/** Tells clients that `spec.freeze` was obeyed. Peers of 0.2.0 ignore that field. */
const FROZEN_TYPE = 'application/octet-stream; frozen=true';

const spec = z.object({
  /** The pod that mounts the volume, and the volume's name in that pod. */
  pod: z.string(),
  volume: z.string(),
  /** Freezes the containers that use the volume while it is read. */
  freeze: z.boolean().default(false),
  /** The chunk to write; absent for a read. */
  piece: z
    .object({
      /** The chunk's offset in the stream. */
      offset: z.number().int().min(0),
      /** The chunk's bytes, in base64. */
      data: z.string(),
      isLast: z.boolean(),
    })
    .optional(),
});

type Spec = z.infer<typeof spec>;

interface VolumeDataDependencies {
  readonly objects: Pick<Objects, 'view'>;
  readonly mesh: Pick<Mesh, 'self' | 'memberNamed'>;
  /** Undefined at a witness. */
  readonly work: Pick<NodeParts, 'volumes' | 'driver'> | undefined;
  readonly clock: Clock;
}

export function volumeData({ objects, mesh, work, clock }: VolumeDataDependencies): ExtraResource {
  const fillings = new Map<string, VolumeFilling>();

  const fill = async (
    path: string,
    { offset, data, isLast }: NonNullable<Spec['piece']>,
  ): Promise<Result<ExtraReply>> => {
    if (offset === 0 && !fillings.has(path)) {
      fillings.set(
        path,
        fillVolume(path, () => fillings.delete(path)),
      );
    }
    const filling = fillings.get(path);
    if (filling?.hereBytes() !== offset) {
      const why = `the upload to the volume cannot continue at byte ${offset}: its peer has restarted, or another client is writing to it. Start again`;
      return refuse('invalid', why);
    }
    await filling.add(Buffer.from(data, 'base64'));
    const done = isLast ? await filling.finish() : ok(undefined);
    if (!done.ok) return done;
    return ok({ body: { apiVersion, kind: KIND, status: { hereBytes: filling.hereBytes() } } });
  };

  const create = async ({
    namespace,
    body,
  }: ExtraRequest): Promise<Result<ExtraReply | ExtraStream | ExtraReferral>> => {
    const asked = spec.safeParse(body['spec']);
    if (!asked.success) return refuse('invalid', `spec: ${z.prettifyError(asked.error)}`);
    const { pod: name, volume, piece, freeze } = asked.data;
    const pod = objects.view.get('Pod', namespace, name);
    const node = pod?.spec?.nodeName ?? '';
    const member = mesh.memberNamed(node);
    if (pod === undefined || member === undefined) {
      return refuse('not-found', `pod ${namespace}/${name} is not on any node`);
    }
    if (member.peer !== mesh.self) {
      const { api } = member.facts;
      return api === undefined
        ? refuse('not-found', `the peer of node ${node} has not announced its API address`)
        : ok({ redirectTo: api });
    }
    const podUid = pod.metadata?.uid ?? '';
    const path = await work?.volumes.findPath(podUid, volume);
    if (work === undefined || path === undefined) {
      return refuse(
        'not-found',
        `pod ${namespace}/${name} has no volume "${volume}" with files on this node`,
      );
    }
    if (piece !== undefined) return fill(path, piece);
    const files = await readVolume(
      { ...work, view: objects.view, clock },
      { podUid, volume, freeze },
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
      "peer of the pod's node.",
    spec,
    verbs: ['create'],
    isUnlisted: true,
    handler: create,
  };
}

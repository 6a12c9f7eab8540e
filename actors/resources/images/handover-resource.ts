// The handover of loaded images as an API resource, for the commands that remove a machine or a zone.

import { z } from 'zod';
import type { Clock } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';
import {
  handOverImages,
  handoverRefusal,
  type HandoverDependencies,
  type HandoverOutcome,
} from '../../node/images/image-handover.ts';
import { keptImages, type SpreadImage } from '../../objects/federation/spread-images.ts';
import {
  loadedImageRecords,
  NAMESPACE_IMAGES,
  privateTo,
} from '../../objects/images/loaded-images.ts';
import { soleImagesOf } from '../../objects/images/zone-images.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';
import type { PeerParts } from '../peer-parts.ts';

const kind = 'ImageHandover';
const NODE_USER = 'system:node:';

const spec = z.object({
  /** Either the machine that goes, or the zone. */
  node: z.string().optional(),
  zone: z.string().optional(),
  /** With `zone`: the zone leaves only this namespace. */
  namespace: z.string().optional(),
  timeoutSeconds: z.number().min(0).max(120).default(120),
});

export interface ImageHandoverStatus extends HandoverOutcome {
  /** Set while images remain: which ones, and what to do. */
  readonly message?: string | undefined;
}

type HandoverParts = Pick<PeerParts, 'mesh' | 'objects' | 'store' | 'work'>;

const dependenciesOf = (
  { mesh, objects, work }: HandoverParts,
  clock: Clock,
): HandoverDependencies => ({
  mesh,
  view: objects.view,
  storeReplica: work?.images?.storeReplica,
  clock,
});

/** Has other machines copy the images that only this peer stores. */
export async function handOverFromPeer(
  parts: HandoverParts,
  clock: Clock,
  { peer, name }: { readonly peer: string; readonly name: string },
  timeoutMs: number,
): Promise<ImageHandoverStatus> {
  const images = keptImages(parts.objects.view, parts.store.view);
  const request = { images, from: peer, timeoutMs };
  const outcome = await handOverImages(dependenciesOf(parts, clock), request);
  return { ...outcome, message: handoverRefusal(name, outcome) };
}

/** Makes another zone's image one of this zone's own, as if the user had loaded it. False if that fails. */
async function adoptImage(
  { store, objects }: HandoverParts,
  { name, namespace, digest, blobs }: SpreadImage,
  { user, may }: ExtraRequest,
): Promise<boolean> {
  const resource = { group: SKEIN_GROUP, resource: NAMESPACE_IMAGES, subresource: '' };
  const action = { ...resource, verb: 'create', namespace, name: '' };
  if (!may(action)) return false;
  const put = loadedImageRecords.at(name).put({ digest, blobs, ...privateTo(objects.view, name) });
  const behalf = inNameOf({ type: 'user', user, action });
  return (await store.transact({ compare: [], success: [put] }, behalf)).ok;
}

async function handOverFromZone(
  parts: HandoverParts,
  clock: Clock,
  { zone, namespace }: { readonly zone: string; readonly namespace: string | undefined },
  timeoutMs: number,
  request: ExtraRequest,
): Promise<ImageHandoverStatus> {
  const sole = soleImagesOf(parts.objects.view, parts.store.view, zone).filter(
    (image) => image.namespace === (namespace ?? image.namespace),
  );
  const images = sole.filter(({ isAdoptable }) => isAdoptable);
  const deps = dependenciesOf(parts, clock);
  const outcome = await handOverImages(deps, { images, from: undefined, timeoutMs });
  const foreign = sole.filter(({ isAdoptable }) => !isAdoptable).map(({ name }) => name);
  for (const image of images.filter(({ name }) => !outcome.remaining.includes(name))) {
    if (!(await adoptImage(parts, image, request))) foreign.push(image.name);
  }
  const message =
    foreign.length === 0
      ? handoverRefusal(`zone ${zone}`, outcome)
      : `Spread namespaces use images that were loaded only in zone ${zone}: ${foreign.join(', ')}. Load them in the home zone of their namespace with skein images load. A built image needs no file: run this command there, after skein evacuate ${zone}`;
  return { ...outcome, remaining: [...outcome.remaining, ...foreign], message };
}

export const imageHandoverResource = (parts: HandoverParts, clock: Clock): ExtraResource => ({
  plural: 'imagehandovers',
  singular: 'imagehandover',
  kind,
  description:
    'With `node`, has other machines copy the loaded images that only this machine stores. With `zone`, makes the ' +
    "images that spread namespaces have only from that zone this zone's own. `status.remaining` names the images " +
    'that would still be lost after `timeoutSeconds`.',
  spec,
  verbs: ['create'],
  isUnlisted: true,
  handler: async (request) => {
    const asked = spec.safeParse(request.body['spec']);
    if (!asked.success) return refuse('invalid', `spec: ${z.prettifyError(asked.error)}`);
    const { node, zone, namespace, timeoutSeconds } = asked.data;
    if ((node === undefined) === (zone === undefined))
      return refuse('invalid', 'spec: must have either node or zone');
    const { name: user } = request.user;
    if (user.startsWith(NODE_USER) && user !== `${NODE_USER}${node ?? ''}`)
      return refuse('forbidden', `${user} may hand over only its own images`);
    const timeoutMs = timeoutSeconds * 1_000;
    const respond = (status: ImageHandoverStatus) =>
      reply({ kind, apiVersion, metadata: {}, status });
    if (node === undefined)
      return respond(
        await handOverFromZone(parts, clock, { zone: zone!, namespace }, timeoutMs, request),
      );
    const member = parts.mesh.memberNamed(node) ?? parts.mesh.member(node);
    const hasImages = member?.facts.drivers?.includes('cri') === true;
    if (!hasImages || (member.status !== 'alive' && member.peer !== parts.mesh.self))
      return refuse('not-found', `no machine ${node} with containerd is alive`);
    return respond(await handOverFromPeer(parts, clock, { ...member, name: node }, timeoutMs));
  },
});

// The image of a pod as an API resource: what the image declares, read from the machine that has pulled it.

import type { Clock } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { requestBlob } from '../../node/images/blob-protocol.ts';
import {
  describeImage,
  type ImageDescription,
  type OpenImageBlob,
} from '../../node/images/image-config.ts';
import { imageReferenceIn, keptImage } from '../../objects/federation/spread-images.ts';
import { memberOfNode } from '../../objects/node-member.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';
import type { PeerParts } from '../peer-parts.ts';

export interface PodImageStatus extends ImageDescription {
  /** Whether a user loaded the image, so that no registry has its digest. */
  readonly isLoaded: boolean;
  /** The command line of 0.5.0 uses `config` only if this is set. */
  readonly includesCommand?: true;
}

const kind = 'PodImage';

export function podImageResource(
  { mesh, objects: { view }, store, work }: PeerParts,
  clock: Clock,
): ExtraResource {
  const blobsOf = (peer: string): OpenImageBlob => {
    const own = peer === mesh.self ? work?.driver.images?.content : undefined;
    return (digest) =>
      own?.open(digest, 0) ?? requestBlob(mesh, peer, { digest, offset: 0 }, clock);
  };
  return {
    plural: 'podimages',
    singular: 'podimage',
    kind,
    description:
      "The `VOLUME`s, `HEALTHCHECK`, `EXPOSE`, `ENTRYPOINT`, `CMD`, `USER` and architectures of the image of a pod's first container. The name is " +
      'that of the pod, whose machine must have pulled the image with containerd.',
    namespaced: true,
    isUnlisted: true,
    verbs: ['get'],
    handler: async ({ namespace, name }) => {
      const pod = view.get('Pod', namespace, name);
      const { image = '', imageID = '' } = pod?.status?.containerStatuses?.[0] ?? {};
      const [digest] = /sha256:[0-9a-f]{64}$/.exec(imageID) ?? [];
      const peer = memberOfNode(view, mesh, pod?.spec?.nodeName ?? '')?.peer;
      if (digest === undefined || peer === undefined)
        return refuse('not-found', `there is no pod ${namespace}/${name} whose image is pulled`);
      const described = await describeImage(blobsOf(peer), digest);
      if (!described.ok) return described;
      const reference = imageReferenceIn(view, store.view, namespace, image);
      const isLoaded = keptImage(view, store.view, reference) !== undefined;
      const status: PodImageStatus = { ...described.value, isLoaded, includesCommand: true };
      return reply({ kind, apiVersion, metadata: { name, namespace }, status });
    },
  };
}

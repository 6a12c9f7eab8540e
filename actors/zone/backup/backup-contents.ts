// What a backup with volumes includes: the claims of users, and the loaded images that their workloads use. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isTemporary } from '../../kinds/meta/temporary-objects.ts';
import { podImages } from '../../kinds/pod/pod-images.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import {
  podSpecOf,
  spreadImagesOf,
  WORKLOAD_KINDS,
} from '../../objects/federation/spread-images.ts';
import { imageAmong, loadedImages, type LoadedImage } from '../../objects/images/loaded-images.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { isAuxiliaryClaim, MOVE_LABEL } from '../../objects/storage/volume-moves.ts';

/** False for the objects that Skein creates for a move, a backup or a verification. */
export const isBackedUp = (object: KubernetesObject): boolean =>
  !isAuxiliaryClaim(object) &&
  !isTemporary(object) &&
  object.metadata?.labels?.[MOVE_LABEL] === undefined;

export interface BackedUpImage extends LoadedImage {
  readonly namespace: string;
}

/** Pods count too, since a rollout may still run an earlier image, and some pods have no controller. */
function imageNamesIn(view: Pick<ObjectView, 'list'>, namespace: string): ReadonlySet<string> {
  const templates = WORKLOAD_KINDS.flatMap(
    (kind) => view.list(kind, namespace) as readonly KubernetesObject[],
  )
    .filter((workload) => controllerOf(workload) === undefined)
    .map(podSpecOf);
  const pods = view
    .list('Pod', namespace)
    .filter((pod) => !isPodTerminal(pod))
    .map(({ spec }) => spec);
  return new Set(
    [...templates, ...pods].flatMap((spec) => (spec === undefined ? [] : podImages({ spec }))),
  );
}

/** An image that several namespaces use is listed for each. */
export function backedUpImages(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Pick<StoreView, 'get' | 'range'>,
): readonly BackedUpImage[] {
  const loaded = loadedImages(records);
  return view
    .list('Namespace')
    .filter(isBackedUp)
    .flatMap(({ metadata: { name: namespace } }) => {
      const known = [...spreadImagesOf(view, records, namespace), ...loaded];
      const used =
        known.length === 0
          ? []
          : [...imageNamesIn(view, namespace)].flatMap((image) => imageAmong(known, image) ?? []);
      return [...new Set(used)].map(({ name, digest, blobs, isPrivate }) => ({
        name,
        digest,
        blobs,
        namespace,
        ...(isPrivate && { isPrivate }),
      }));
    });
}

// Which images of a pod a node lacks, as its status reports them. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { podImages } from '../../kinds/pod/pod-images.ts';
import { fullImageName } from '../../kinds/values/image-reference.ts';
import { runtimeHandlerOf } from '../containers/runtime-handler.ts';
import { imageReferenceIn } from '../federation/spread-images.ts';
import type { ObjectView } from '../objects.ts';

/** As in Kubernetes, a Node's status lists only the largest images. */
export const NODE_IMAGES_LIMIT = 50;

/** The images that the pod needs from an engine. */
export const engineImages = (view: ObjectView, pod: Stored<'Pod'>): readonly string[] =>
  runtimeHandlerOf(pod, view) === 'process' ? [] : [...new Set(podImages(pod))];

export const hasEngine = ({ status }: Stored<'Node'>): boolean => status?.images !== undefined;

/** A node without an engine needs none, and a full list proves no absence. */
export function missingImages(
  view: ObjectView,
  records: Pick<StoreView, 'get' | 'range'>,
  pod: Stored<'Pod'>,
  node: Stored<'Node'>,
): readonly string[] {
  const { images } = node.status ?? {};
  if (images === undefined || images.length >= NODE_IMAGES_LIMIT) return [];
  const names = new Set(images.flatMap((image) => image.names ?? []).map(fullImageName));
  return engineImages(view, pod).filter((image) => {
    const reference = imageReferenceIn(view, records, pod.metadata.namespace, image);
    // An engine lists a digest without the tag that may precede it.
    return !names.has(fullImageName(reference.replace(/:[\w.-]+@/, '@')));
  });
}

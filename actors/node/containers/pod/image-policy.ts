// Applies `imagePullPolicy`, and describes image errors with Kubernetes' messages. Pure.

import { parseImageReference } from '../../../kinds/values/image-reference.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import type { WantedImage } from '../manifest/container-images.ts';
import type { Refusal } from './pod-state.ts';

type Problem = Pick<Refusal, 'reason' | 'message'>;

/**
 * Returns `pull` if the image must be pulled, undefined if the local image can be used, and otherwise why the image is
 * not available.
 */
export function pullProblem(
  { image, policy }: WantedImage,
  isHere: boolean,
): 'pull' | Problem | undefined {
  const reference = parseImageReference(image);
  if (reference === undefined) {
    const why = `couldn't parse image name "${image}": invalid reference format`;
    return {
      reason: 'InvalidImageName',
      message: `Failed to apply default image tag "${image}": ${why}`,
    };
  }
  if (policy === 'Always') return 'pull';
  if (isHere) return undefined;
  if (policy === 'IfNotPresent') return 'pull';
  return {
    reason: 'ErrImageNeverPull',
    message: `Container image "${image}" is not present with pull policy of Never`,
  };
}

/** Errors that may be resolved at the registry: the container backs off as after a crash. */
export const isPullProblem = (reason: string): boolean =>
  reason === 'ErrImagePull' || reason === 'ImagePullBackOff';

export const imagePullBackOff = ({ wanted, message }: Refusal): Problem => ({
  reason: 'ImagePullBackOff',
  message: `Back-off pulling image "${wanted}": ErrImagePull: ${message}`,
});

/** The id in a container's status: the digest if the registry gave one. */
export const shownImageId = ({ id, digests }: HeldImage): string => digests[0] ?? id;

// Finds an image that a container needs, or pulls it with its pod's registry credentials.

import type { Clock } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';
import { parseImageReference } from '../../../kinds/values/image-reference.ts';
import type { WantedImage } from '../manifest/container-images.ts';
import type { PodEvent } from './pod-events.ts';
import { pullCredentials } from './pull-credentials.ts';

interface Pulling {
  readonly pod: Stored<'Pod'>;
  readonly driver: ContainerDriver;
  readonly objects: Pick<ObjectView, 'get'>;
}

interface Asking {
  /** The container's name. */
  readonly name: string;
  readonly wanted: WantedImage;
}

const referenceOf = ({ pod, driver }: Pulling, image: string): string =>
  driver.images!.referenceIn?.(pod.metadata.namespace, image) ?? image;

export async function findImage(
  pulling: Pulling,
  { name, wanted: { image } }: Asking,
): Promise<PodEvent> {
  // An invalid image name need not be looked up; image-policy.ts explains what is wrong with it.
  if (parseImageReference(image) === undefined) {
    return { type: 'image-found', name, image: undefined };
  }
  const found = await pulling.driver.images!.find(referenceOf(pulling, image));
  if (found.ok) return { type: 'image-found', name, image: found.value };
  const message = `Failed to inspect image "${image}": ${found.error.message}`;
  return { type: 'container-refused', name, reason: 'ImageInspectError', message };
}

/**
 * Tries one credential after the other, those for the most specific path first; without credentials, pulls
 * anonymously.
 */
export async function pullImage(
  pulling: Pulling,
  { name, wanted: { image, policy } }: Asking,
  clock: Pick<Clock, 'monotonicMs'>,
): Promise<PodEvent> {
  const { pod, driver, objects } = pulling;
  const startedAtMs = clock.monotonicMs();
  const credentials = pullCredentials(pod, image, objects);
  let problem = '';
  for (const shown of credentials.length === 0 ? [undefined] : credentials) {
    const pulled = await driver.images!.pull(
      referenceOf(pulling, image),
      shown,
      policy === 'Always',
    );
    if (pulled.ok) {
      const tookMs = clock.monotonicMs() - startedAtMs;
      return { type: 'image-pulled', name, image: pulled.value, tookMs };
    }
    problem = pulled.error.message;
  }
  return { type: 'container-refused', name, reason: 'ErrImagePull', message: problem };
}

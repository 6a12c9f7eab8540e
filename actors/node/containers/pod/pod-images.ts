// Finds an image that a container needs, or pulls it with its pod's registry credentials.

import type { Clock } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';
import { parseImageReference } from '../../../kinds/values/image-reference.ts';
import { namespaceOfImage } from '../../../kinds/values/namespace-image.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import type { WantedImage } from '../manifest/container-images.ts';
import type { PodEvent } from './pod-events.ts';
import { pullCredentials } from '../../../objects/images/pull-credentials.ts';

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

const isUsable = ({ pod, driver }: Pulling, image: string): boolean =>
  driver.images!.isUsableIn?.(pod.metadata.namespace, image) ?? true;

/**
 * Another namespace's image counts as absent, unless the pod names it and may use it. An engine also finds an image by
 * the first characters of its id, which are easy to guess.
 */
function isVisible(pulling: Pulling, reference: string, { tags, digests }: HeldImage): boolean {
  if (namespaceOfImage(reference) !== undefined) return isUsable(pulling, reference);
  const { namespace } = pulling.pod.metadata;
  const owners = [...tags, ...digests].map((name) => namespaceOfImage(name) ?? namespace);
  return owners.length === 0 || owners.includes(namespace);
}

export async function findImage(
  pulling: Pulling,
  { name, wanted: { image } }: Asking,
): Promise<PodEvent> {
  // An invalid image name need not be looked up; image-policy.ts explains what is wrong with it.
  if (parseImageReference(image) === undefined) {
    return { type: 'image-found', name, image: undefined };
  }
  const reference = referenceOf(pulling, image);
  const found = await pulling.driver.images!.find(reference);
  if (found.ok) {
    const isHere = found.value !== undefined && isVisible(pulling, reference, found.value);
    return { type: 'image-found', name, image: isHere ? found.value : undefined };
  }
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
  const reference = referenceOf(pulling, image);
  if (!isUsable(pulling, reference)) {
    const message = `image ${image} belongs to another namespace: build or load it in namespace ${pod.metadata.namespace}`;
    return { type: 'container-refused', name, reason: 'ErrImagePull', message };
  }
  const startedAtMs = clock.monotonicMs();
  const credentials = pullCredentials(pod, image, objects);
  let problem = '';
  let isRefused = false;
  for (const shown of credentials.length === 0 ? [undefined] : credentials) {
    const pulled = await driver.images!.pull(reference, shown, policy === 'Always');
    if (pulled.ok) {
      const tookMs = clock.monotonicMs() - startedAtMs;
      return { type: 'image-pulled', name, image: pulled.value, tookMs };
    }
    problem = pulled.error.message;
    isRefused = ['unauthorized', 'not-found'].includes(pulled.error.code);
  }
  // With `Always`, the registry decides at each start: that is how access is revoked.
  const shared =
    isRefused && policy !== 'Always'
      ? await driver.images!.pullFromPeers?.(reference, credentials)
      : undefined;
  if (shared?.ok === true) {
    const warning = `using another machine's copy of an image that its registry no longer supplies (${problem})`;
    const tookMs = clock.monotonicMs() - startedAtMs;
    return { type: 'image-pulled', name, image: { ...shared.value, warning }, tookMs };
  }
  return { type: 'container-refused', name, reason: 'ErrImagePull', message: problem };
}

/** Pulls those of the images that this machine lacks. Resolves with the reason why one is still missing. */
export async function ensureImages(
  pulling: Pulling,
  images: readonly string[],
  clock: Pick<Clock, 'monotonicMs'>,
): Promise<string | undefined> {
  let problem: string | undefined;
  for (const image of pulling.driver.images === undefined ? [] : images) {
    const asking = { name: '', wanted: { image, policy: 'IfNotPresent' } } as const;
    const found = await findImage(pulling, asking);
    if (found.type === 'image-found' && found.image !== undefined) continue;
    const pulled = await pullImage(pulling, asking, clock);
    if (pulled.type === 'container-refused') problem ??= pulled.message;
  }
  return problem;
}

// Chooses the API resource for loaded images: that of the zone, or for a user without that right, that of a namespace.

import type { Client } from '../client/client.ts';
import { asFailure, isForbidden, refused, isUnavailable } from '../shell/failure.ts';
import type { Api } from '../client/api/api.ts';
import type { LoadedImageList } from '../client/api/image-resources.ts';
import type { RequestOptions } from '../client/api/collection.ts';

export interface ImageResource {
  readonly kind: string;
  readonly list: () => Promise<LoadedImageList>;
  readonly create: <Status>(spec: object) => Promise<Status>;
  readonly remove: (name: string) => Promise<unknown>;
}

const resourceOf = (images: Api['loadedImages'], options: RequestOptions = {}): ImageResource => ({
  kind: images.kind,
  list: () => images.listing(options),
  create: async <Status>(spec: object) =>
    (await images.create<{ status: Status }>({ spec }, options)).status,
  remove: (name) => images.delete(name, options),
});

/** Each zone has its own loaded images, also for a spread namespace. */
export const imagesOfNamespace = ({ api }: Client, namespace: string): ImageResource =>
  resourceOf(api.namespaceImages(namespace), { isOfOwnZone: true });

/** Runs `work` with the zone's images, and if that is forbidden, again with those of the namespace. */
export async function withImageResource<T>(
  client: Client,
  namespace: string | undefined,
  work: (images: ImageResource) => Promise<T>,
): Promise<T> {
  try {
    return await work(resourceOf(client.api.loadedImages));
  } catch (error) {
    if (!isForbidden(error)) throw error;
    const { message, status } = asFailure(error);
    if (namespace === undefined) {
      const remedy =
        'The editors of a namespace may load images named skein.invalid/NAMESPACE/NAME:TAG.';
      throw refused(`${message}\n${remedy}`, status);
    }
    return work(imagesOfNamespace(client, namespace)).catch((second: unknown) => {
      if (!isUnavailable(second)) throw second;
      const remedy = `The images of namespace ${namespace} need the role edit there.`;
      throw refused(`${message}\n${remedy}`, status);
    });
  }
}

/** The architectures of the zone's nodes, for a user who may not list them. Empty if unknown. */
const namespaceArchitectures = (client: Client, namespace: string): Promise<readonly string[]> =>
  imagesOfNamespace(client, namespace)
    .list()
    .then(
      ({ architectures = [] }) => architectures,
      (error: unknown) => (isUnavailable(error) ? [] : Promise.reject(error as Error)),
    );

/** The architectures of the nodes, sorted. Empty if unknown. */
export async function listArchitectures(
  client: Client,
  namespace: string | undefined,
  isOfAllZones: boolean = false,
): Promise<readonly string[]> {
  const nodes = await client.api.nodes.list({ isOfAllZones }).catch((error: unknown) => {
    if (!isForbidden(error)) throw error;
    return [];
  });
  const listed = nodes.flatMap(({ metadata }) => metadata.labels?.['kubernetes.io/arch'] ?? []);
  const isListed = listed.length > 0 || namespace === undefined;
  return [...new Set(isListed ? listed : await namespaceArchitectures(client, namespace))].sort();
}

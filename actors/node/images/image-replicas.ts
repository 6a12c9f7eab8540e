// Replicates a loaded image on request, and finds the machines that store it, so that an upload can wait for two.
//
//   the asked peer --> up to 16 live peers: "store this digest if you should" --> each responds once it has, or after 1 s

import type { Mesh } from '../../../mesh/index.ts';
import { ok, withTimeout, type Clock, type Result } from '../../../runtime/index.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import { fetchImage, type FetchBlob } from './blob-fetcher.ts';
import { LOADED_IMAGE_REPLICAS, holdsLoadedImage, rankPeers } from './blob-sources.ts';
import { requestImageList, type ImageList, type ReplicaRequest } from './image-lists.ts';
import type { LoadedBlobs } from './loaded-blobs.ts';

/** A transfer goes on after this time, and the client asks again. */
const STORE_TIMEOUT_MS = 1_000;
export const RESPONSE_TIMEOUT_MS = 3_000;
/** How many peers are asked besides this one, in the order in which they rank as holders. */
export const ASKED_LIMIT = 16;

export interface ReplicaDependencies {
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'openStream'>;
  readonly loadedBlobs: Pick<LoadedBlobs, 'size'>;
  readonly fetchBlob: FetchBlob;
  readonly loaded: () => readonly LoadedImage[];
  readonly clock: Clock;
}

/** The fields are part of the API. */
export interface ReplicaStatus {
  readonly holders: readonly string[];
  readonly desiredReplicas: number;
  readonly availableMachines: number;
}

export interface ImageReplicas {
  /** Serves another peer's request. The list has only the names of the image, if this peer stores it. */
  readonly store: (request: ReplicaRequest) => Promise<Result<ImageList>>;
  /** Returns as soon as enough machines store the image. An image that is not loaded has no holders. */
  readonly replicate: (image: LoadedImage | undefined) => Promise<ReplicaStatus>;
}

export function createImageReplicas(deps: ReplicaDependencies): ImageReplicas {
  const { mesh, loadedBlobs, fetchBlob, clock } = deps;
  const machines = () =>
    mesh
      .members()
      .filter(({ status, facts }) => status !== 'left' && facts.drivers?.includes('cri') === true);
  const live = () =>
    machines().filter(({ peer, status }) => peer === mesh.self || status === 'alive');

  /**
   * Only live peers are ranked, because the client cannot wait for a holder that is down. A peer that has most of the
   * image, usually from its previous version, completes it too: that is faster than copying all of it to another peer.
   */
  const shouldStore = async ({ digest, blobs }: LoadedImage): Promise<boolean> => {
    const peers = live().map(({ peer }) => peer);
    if (holdsLoadedImage(digest, mesh.self, peers)) return true;
    let balance = 0;
    for (const blob of blobs) {
      const isHere = (await loadedBlobs.size(blob.digest)) !== undefined;
      balance += isHere ? blob.sizeBytes : -blob.sizeBytes;
    }
    return balance > 0;
  };

  const store: ImageReplicas['store'] = async ({ replicate: digest, isHandover = false }) => {
    const images = deps.loaded().filter((one) => one.digest === digest);
    const [image] = images;
    if (image !== undefined && (isHandover || (await shouldStore(image))))
      await withTimeout(clock, STORE_TIMEOUT_MS, fetchImage(fetchBlob, image));
    const sizes = await Promise.all(
      image?.blobs.map((blob) => loadedBlobs.size(blob.digest)) ?? [],
    );
    const loaded = sizes.includes(undefined) ? [] : images.map(({ name }) => name);
    return ok({ usedBytes: 0, images: [], loaded });
  };

  const findHolders = ({ name, digest }: LoadedImage): Promise<ReadonlySet<string>> =>
    new Promise((resolve) => {
      const holders = new Set<string>();
      const peers = live().map(({ peer }) => peer);
      const chosen = new Set([mesh.self, ...rankPeers(digest, peers).slice(0, ASKED_LIMIT)]);
      const asked = peers
        .filter((peer) => chosen.has(peer))
        .map(async (peer) => {
          const request =
            peer === mesh.self
              ? store({ replicate: digest })
              : requestImageList(mesh, peer, { replicate: digest });
          const list = await withTimeout(clock, RESPONSE_TIMEOUT_MS, request);
          if (list?.ok === true && list.value.loaded.includes(name)) holders.add(peer);
          if (holders.size >= LOADED_IMAGE_REPLICAS) resolve(holders);
        });
      void Promise.allSettled(asked).then(() => resolve(holders));
    });

  return {
    store,
    replicate: async (image) => {
      const holders = image === undefined ? new Set<string>() : await findHolders(image);
      return {
        holders: live().flatMap(({ peer, facts }) =>
          holders.has(peer) ? (facts.name ?? peer) : [],
        ),
        desiredReplicas: Math.min(LOADED_IMAGE_REPLICAS, Math.max(1, machines().length)),
        availableMachines: live().length,
      };
    },
  };
}

// Lets this peer's engine share its images with others, where anybody can read what they consist of.

import { prefixEnd } from '../../../consensus/index.ts';
import type { ContainerDriver } from '../../node/containers/driver/container-driver.ts';
import { keptImagesActor } from '../../node/images/loaded-images-actor.ts';
import type { KeptImagesOptions } from '../../node/images/loaded-images-actor.ts';
import { openImages } from '../../node/images/open-images.ts';
import type { SharedImages } from '../../node/images/open-images.ts';
import type { ImageStore } from '../../objects/images/image-store.ts';
import { LOADED_PREFIX, loadedImages } from '../../objects/images/loaded-images.ts';
import { watchAlways } from '../../objects/store/resumable-watch.ts';
import type { OpenedParts, Work } from '../peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';

export async function shareImages(
  driver: ContainerDriver,
  { pods, clock, random, log }: PeerPorts,
  { mesh, store, objects }: OpenedParts,
): Promise<{ readonly driver: ContainerDriver; readonly images: SharedImages | undefined }> {
  const { images: engine } = driver;
  if (pods.images === undefined || engine?.content === undefined) {
    return { driver, images: undefined };
  }
  const images = await openImages({
    ...pods.images,
    engine,
    mesh,
    store,
    view: objects.view,
    clock,
    random,
    log: log.child({ part: 'images' }),
  });
  return { driver: withImages(driver, images.images), images };
}

/** Keeps images that people have loaded. */
export function spawnKeptImages({ system, mesh, store }: OpenedParts, { images }: Work): void {
  if (images === undefined) return;
  const options: KeptImagesOptions = {
    self: mesh.self,
    kept: images.kept,
    loaded: () => loadedImages(store.view),
    peers: () =>
      mesh
        .members()
        .filter(({ status, facts }) => status !== 'left' && facts.drivers?.includes('cri') === true)
        .map(({ peer, status }) => ({ peer, isAlive: peer === mesh.self || status === 'alive' })),
    ask: images.ask,
    watch: (changed) =>
      watchAlways(store, LOADED_PREFIX, prefixEnd(LOADED_PREFIX), {
        events: changed,
        skipped: changed,
      }),
  };
  system.spawn('kept-images', keptImagesActor, options, supervision);
}

function withImages(driver: ContainerDriver, images: ImageStore): ContainerDriver {
  const { forHandler } = driver;
  return {
    ...driver,
    ...(driver.images !== undefined && { images }),
    ...(forHandler && { forHandler: (handler) => withImages(forHandler(handler), images) }),
  };
}

// The images feature: peers share pulled images, and keep replicas of loaded ones.

import { watchPrefix } from '../../../consensus/index.ts';
import { spawnLoop } from '../../../runtime/index.ts';
import type { ContainerDriver } from '../../node/containers/driver/container-driver.ts';
import {
  loadedImagesLoop,
  type LoadedImagesOptions,
} from '../../node/images/loaded-images-actor.ts';
import { openImages, type SharedImages } from '../../node/images/open-images.ts';
import { watchReports } from '../../objects/federation/namespace-reports.ts';
import { keptImages } from '../../objects/federation/spread-images.ts';
import { imageSettingsRule } from '../../objects/images/image-settings.ts';
import type { ImageStore } from '../../objects/images/image-store.ts';
import { knownImagesRule } from '../../objects/images/known-images.ts';
import { LOADED_PREFIX, loadedImagesRule } from '../../objects/images/loaded-images.ts';
import type { Feature } from '../feature.ts';
import type { OpenedParts, NodeParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { imageHandoverResource } from '../../resources/images/handover-resource.ts';
import { imageResource } from '../../resources/images/image-resource.ts';
import { loadedImagesResource } from '../../resources/images/loaded-image-resource.ts';
import { podImageResource } from '../../resources/images/pod-image-resource.ts';
import { namespaceImagesResource } from '../../resources/images/namespace-image-resource.ts';
import { imageSettingsResource } from '../../resources/images/settings-resource.ts';
import { fetchLoadedBlob, serveImagesToZones } from '../../resources/images/zone-blobs.ts';
import { spawnSupplyChecks } from './supply.ts';

export const imagesFeature: Feature = {
  recordRules: ({ view }) => [imageSettingsRule, knownImagesRule(view), loadedImagesRule],
  start: ({ options, parts, node, ports: { clock } }) => {
    if (node !== undefined) spawnLoadedImages(parts, node);
    if (node?.driver.images !== undefined)
      spawnSupplyChecks(options.name, parts, node.images?.supply);
    return {
      prepareStop: serveImagesToZones(parts, node?.images, clock),
      resources: [
        imageSettingsResource(parts),
        imageResource(parts),
        imageHandoverResource(parts, clock),
        podImageResource(parts, clock),
        loadedImagesResource(parts, clock),
        namespaceImagesResource(parts, clock),
      ],
      survey: async () => {
        const problem = await node?.images?.problem();
        return problem === undefined ? {} : { imageSharing: problem.slice(0, 512) };
      },
      stop: () => node?.images?.close(),
    };
  },
};

export async function shareImages(
  driver: ContainerDriver,
  { pods, clock, random, log }: PeerPorts,
  parts: OpenedParts,
): Promise<{ readonly driver: ContainerDriver; readonly images: SharedImages | undefined }> {
  const { mesh, store, objects } = parts;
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
    openRemoteBlob: (digest, offset) => fetchLoadedBlob(parts, clock, digest, offset),
    clock,
    random,
    log: log.child({ part: 'images' }),
  });
  return { driver: withImages(driver, images.images), images };
}

/** Keeps replicas of the images that users have loaded. */
export function spawnLoadedImages(parts: OpenedParts, { images }: NodeParts): void {
  const { system, mesh, store, objects } = parts;
  if (images === undefined) return;
  const options: LoadedImagesOptions = {
    self: mesh.self,
    loadedBlobs: images.loadedBlobs,
    loaded: () => keptImages(objects.view, store.view),
    peers: () =>
      mesh
        .members()
        .filter(({ status, facts }) => status !== 'left' && facts.drivers?.includes('cri') === true)
        .map(({ peer, status }) => ({ peer, isAlive: peer === mesh.self || status === 'alive' })),
    fetchBlob: images.fetchBlob,
    watch: (changed) => {
      const stops = [
        watchPrefix(store, LOADED_PREFIX, changed),
        watchReports(store, changed),
        mesh.onMember((event) => {
          if (event.type === 'status' || event.keys.includes('drivers')) changed();
        }),
      ];
      return () => stops.forEach((stop) => stop());
    },
  };
  spawnLoop(system.spawn, 'kept-images', loadedImagesLoop(options));
}

function withImages(driver: ContainerDriver, images: ImageStore): ContainerDriver {
  const { forHandler } = driver;
  return {
    ...driver,
    ...(driver.images !== undefined && { images }),
    ...(forHandler && { forHandler: (handler) => withImages(forHandler(handler), images) }),
  };
}

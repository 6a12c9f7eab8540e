// Connects loaded images to the federation: which zones may have a blob, and which zones are asked for it.

import { failed, SkeinError, type Clock, type Result } from '../../../runtime/index.ts';
import { requestLoadedBlob, type SharedImages } from '../../node/images/open-images.ts';
import { requestZoneBlob, serveZoneBlobs } from '../../node/images/zone-blobs.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import { kindsReport } from '../../objects/federation/optional-kinds.ts';
import { allSpreadImages } from '../../objects/federation/spread-images.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import type { OpenedParts } from '../peer-parts.ts';

type Dependencies = Pick<OpenedParts, 'store' | 'objects' | 'mesh' | 'federation'>;

/** The other zones of the namespaces that use this blob, those that loaded it first. */
function zonesWith({ store, objects }: Dependencies, digest: string): readonly string[] {
  const images = allSpreadImages(objects.view, store.view).filter(({ blobs }) =>
    blobs.some((blob) => blob.digest === digest),
  );
  const zones = images.flatMap(({ zone, namespace }) => {
    const { self = '', among = [] } = spreadOf(store.view, namespace) ?? {};
    const isCapable = (one: string): boolean =>
      kindsReport.read(store.view, one, namespace) !== undefined;
    return isCapable(self) ? [zone, ...among].filter((one) => one !== self && isCapable(one)) : [];
  });
  return [...new Set(zones)];
}

/** Any peer may get the request, also one without images. Returns a function that stops serving. */
export const serveImagesToZones = (
  deps: Dependencies,
  images: SharedImages | undefined,
  clock: Clock,
): (() => void) =>
  serveZoneBlobs(deps.federation, async (zone, { digest, offset }) => {
    if (!zonesWith(deps, digest).includes(zone)) {
      return failed(new SkeinError('forbidden', `no namespace of zone ${zone} uses ${digest}`));
    }
    const here = await images?.loadedBlobs.open(digest, offset);
    return here?.ok === true ? here : requestLoadedBlob(deps.mesh, clock, digest, offset);
  });

/** Asks this zone's peers for a blob of a loaded image, and then other zones. */
export async function fetchLoadedBlob(
  deps: Dependencies,
  clock: Clock,
  digest: string,
  offset: number,
): Promise<Result<OpenBlob>> {
  let given = await requestLoadedBlob(deps.mesh, clock, digest, offset);
  for (const zone of zonesWith(deps, digest)) {
    if (given.ok) break;
    given = await requestZoneBlob(deps.federation, clock, zone, { digest, offset });
  }
  return given;
}

// The loaded images that spread namespaces would lose with a zone. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { namespaceOfImage } from '../../kinds/values/namespace-image.ts';
import { spreadOf } from '../federation/charter.ts';
import { allSpreadImages, type SpreadImage } from '../federation/spread-images.ts';
import { isZoneAdministrator } from '../federation/zone-administrators.ts';
import type { ObjectView } from '../objects.ts';
import { loadedImage } from './loaded-images.ts';

export interface SoleImage extends SpreadImage {
  /**
   * Whether this zone can load it in the other zone's place: the other zones must accept this zone's images, and the
   * name must belong to the namespace, or it would change its meaning in other namespaces.
   */
  readonly isAdoptable: boolean;
}

/** The images of spread namespaces that only `zone` has loaded. */
export function soleImagesOf(
  view: Pick<ObjectView, 'get'>,
  records: Pick<StoreView, 'get' | 'range'>,
  zone: string,
): readonly SoleImage[] {
  const all = allSpreadImages(view, records);
  const isElsewhere = ({ name, namespace }: SpreadImage): boolean =>
    all.some(
      (other) => other.zone !== zone && other.name === name && other.namespace === namespace,
    );
  return all
    .filter((image) => image.zone === zone && !isElsewhere(image))
    .flatMap((image) => {
      const { self, home } = spreadOf(records, image.namespace)!;
      const isAccepted =
        self !== zone &&
        ([self, zone].includes(home) || isZoneAdministrator(view, image.namespace, self));
      // This zone has loaded it, and has not reported that yet.
      if (isAccepted && loadedImage(records, image.name) !== undefined) return [];
      return {
        ...image,
        isAdoptable: isAccepted && namespaceOfImage(image.name) === image.namespace,
      };
    });
}

/** The warnings for a Placement that leaves out a zone from which alone its namespace has images. */
export function droppedImageWarnings(
  view: Pick<ObjectView, 'get'>,
  records: Pick<StoreView, 'get' | 'range'>,
  { metadata: { namespace }, spec }: Stored<'Placement'>,
): readonly string[] {
  const { among = [], home } = spreadOf(records, namespace) ?? {};
  const dropped = among.filter((zone) => zone !== home && spec?.zones?.includes(zone) === false);
  return dropped.flatMap((zone) =>
    soleImagesOf(view, records, zone)
      .filter((image) => image.namespace === namespace)
      .map(
        ({ name }) =>
          `the image ${name} was loaded only in zone ${zone}, so the other zones lose it: load it in zone ${home}`,
      ),
  );
}

// The loaded images that spread namespaces would lose with a zone. Pure.

import type { StoreView } from '../../../consensus/index.ts';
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

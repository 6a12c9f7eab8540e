// The catalog of the kinds that are served now. It is rebuilt when custom kinds change.

import type { ServedKinds } from '../../kinds/served-kinds.ts';
import type { ExtraResources } from '../extra-resources.ts';
import { buildCatalog, type GroupVersion, type ServedResource } from './catalog.ts';

/** Returns the same value until the kinds change. */
export type PresentCatalog = () => readonly GroupVersion[];

export function createPresentCatalog(
  kinds: () => ServedKinds,
  reviews: readonly ServedResource[],
  extras: ExtraResources,
): PresentCatalog {
  let known: { readonly of: ServedKinds; readonly catalog: readonly GroupVersion[] } | undefined;
  return () => {
    const now = kinds();
    if (known?.of !== now) known = { of: now, catalog: buildCatalog(now, reviews, extras) };
    return known.catalog;
  };
}

// Finds a claim's storage class, and whether its volume waits for the first pod. Pure.

import type { ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { parseTimestamp } from '../../kinds/meta/meta.ts';

const DEFAULT_MARK = 'storageclass.kubernetes.io/is-default-class';

/** The newest class that is marked as the default; among equals the first by name. */
export function defaultClass(view: Pick<ObjectView, 'list'>): Stored<'StorageClass'> | undefined {
  const madeAt = ({ metadata }: Stored<'StorageClass'>): number =>
    parseTimestamp(metadata.creationTimestamp) ?? 0;
  return view
    .list('StorageClass')
    .filter(({ metadata }) => metadata.annotations?.[DEFAULT_MARK] === 'true')
    .sort((a, b) => madeAt(b) - madeAt(a))[0];
}

export const waitsForConsumer = (storageClass: Stored<'StorageClass'> | undefined): boolean =>
  storageClass?.volumeBindingMode === 'WaitForFirstConsumer';

// When the data of a Secret or ConfigMap was changed.

import type { KubernetesObject } from '../kinds.ts';
import { parseTimestamp } from './meta.ts';

/** When a writer of the data last changed the object. The API does not record which keys it changed. */
export const dataChangedMs = ({ metadata }: KubernetesObject): number =>
  Math.max(
    0,
    ...(metadata?.managedFields ?? [])
      .filter(({ fieldsV1 = {} }) => 'f:data' in fieldsV1)
      .map(({ time }) => parseTimestamp(time) ?? 0),
  );

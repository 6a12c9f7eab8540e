// Who goes before whom: by priority, and at the same priority services before Jobs.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { givesWay, jobOf } from '../../kinds/batch/batch-options.ts';

/** Less than the difference of any two priorities. */
const HALF = 0.5;

export const priorityOf = ({ spec }: Readonly<Pod>): number => spec?.priority ?? 0;

/** How strongly a waiting pod asks for room. */
export const rankOf = (pod: Readonly<Pod>): number =>
  priorityOf(pod) - (jobOf(pod) === undefined ? 0 : HALF);

/** How firmly a running pod keeps its room: it gives way to whoever has a higher rank. */
export const firmnessOf = (pod: Readonly<Pod>): number =>
  priorityOf(pod) - (givesWay(pod) ? HALF : 0);

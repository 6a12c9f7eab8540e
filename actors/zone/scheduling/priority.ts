// Scheduling and preemption order: by priority, and at the same priority services before Jobs.

import { givesWay, jobOf } from '../../kinds/batch/batch-options.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** A rank offset that is smaller than the difference between any two priorities. */
const HALF = 0.5;

export const priorityOf = ({ spec }: Stored<'Pod'>): number => spec?.priority ?? 0;

/** The rank with which a waiting pod competes for capacity. */
export const rankOf = (pod: Stored<'Pod'>): number =>
  priorityOf(pod) - (jobOf(pod) === undefined ? 0 : HALF);

/** A running pod's resistance to preemption: it yields to any pod whose rank is higher. */
export const firmnessOf = (pod: Stored<'Pod'>): number =>
  priorityOf(pod) - (givesWay(pod) ? HALF : 0);

// The type of one step of pod admission.

import type { ObjectView } from '../objects.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Random } from '../../../runtime/index.ts';

/** What the steps of admission can read. */
export interface PodAdmissionContext {
  readonly view: Pick<ObjectView, 'get' | 'keys' | 'list'>;
  readonly random: Random;
}

/** Returns the admitted pod, or the reason for a refusal, which completes the sentence `pods "a" is forbidden: `. */
export type Admission = (pod: Pod, admitting: PodAdmissionContext) => Pod | string;

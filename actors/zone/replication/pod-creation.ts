// Creates pods for controllers, with the same admission as users' pods: defaults, limits and quotas of the namespace.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { SkeinError } from '../../../runtime/index.ts';
import type { Moment } from '../duties/controller.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import { formatFieldErrors } from '../../kinds/rules/field-errors.ts';
import { completed } from '../../kinds/write-preparation.ts';
import { admitPod, type Refusal } from '../../objects/pod-admission/admission.ts';
import { chargeQuotas } from '../../objects/pod-admission/quota.ts';

/**
 * After a refusal, creation is tried again after this time, since a quota may have space or a missing class may exist
 * by then.
 */
export const RETRY_MS = 10_000;

export interface PodCreation {
  /**
   * The pods to create: the requested pods up to the first that the namespace refused, without pods that webhooks or
   * policies refused.
   */
  readonly pods: readonly Pod[];
  /** The changed usage of the namespace's quotas. */
  readonly writes: readonly ObjectWrite[];
  /** Why not all requested pods are created, such as `pods "web-" is forbidden: ...`. */
  readonly refusal?: string;
}

export function createPods(
  view: ObjectView,
  wanted: readonly Pod[],
  { random, refusedPods }: Moment,
): PodCreation {
  const pods: Pod[] = [];
  const admitting = { view, random };
  let refusal: string | undefined;
  for (const pod of wanted) {
    const why = refusedPods?.get(pod.metadata?.uid ?? '');
    if (why !== undefined) {
      refusal ??= why;
      continue;
    }
    const admitted = admitPod(completed('Pod', pod), admitting);
    if ('forbidden' in admitted) {
      refusal = sentenceOf(pod, admitted);
      break;
    }
    pods.push(admitted);
  }
  const namespace = wanted[0]?.metadata?.namespace ?? '';
  const charged = () =>
    chargeQuotas(
      view,
      namespace,
      pods.map((object) => ({ kind: 'Pod', object })),
    );
  let charges = charged();
  while (charges instanceof SkeinError) {
    refusal = sentenceOf(pods.pop()!, { forbidden: charges.message, invalid: [] });
    charges = charged();
  }
  return {
    pods,
    writes: [
      ...pods.map((object) => ({ type: 'create', kind: 'Pod', object }) as const),
      ...charges,
    ],
    ...(refusal !== undefined && { refusal }),
  };
}

function sentenceOf({ metadata }: Pod, { forbidden, invalid }: Refusal): string {
  const name = JSON.stringify(metadata?.name ?? '');
  return invalid.length > 0
    ? `Pod ${name} is invalid: ${formatFieldErrors(invalid)}`
    : `pods ${name} is forbidden: ${forbidden}`;
}

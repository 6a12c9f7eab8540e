// Admits new pods of users and controllers: applies the defaults, limits and accounts of the namespace before the write.
//
//   bounds and defaults of the namespace -> its account -> its priority -> its runtime's overhead --> counted (quota.ts)

import type { PodAdmissionContext, Admission } from './pod-admission.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { FieldError } from '../../kinds/rules/field-errors.ts';
import { validateResources } from '../../kinds/pod/resource-validation.ts';
import { qosClassOf } from '../../kinds/pod/pod-status.ts';
import { withLimits } from './limit-range.ts';
import { withPriority } from './priority.ts';
import { withRuntimeClass } from './runtime-class.ts';
import { withServiceAccount } from './service-account.ts';
import { withWriterMark } from './volume-writer.ts';

const admissions: readonly Admission[] = [
  withLimits,
  withServiceAccount,
  withPriority,
  withRuntimeClass,
  withWriterMark,
];

/** The reasons why a pod is not admitted. */
export interface Refusal {
  readonly forbidden: string;
  readonly invalid: readonly FieldError[];
}

/** Returns the admitted pod or the refusal. The given pod is not modified. */
export function admitPod(pod: Pod, admitting: PodAdmissionContext): Pod | Refusal {
  let admitted = pod;
  for (const admit of admissions) {
    const next = admit(admitted, admitting);
    if (typeof next === 'string') return { forbidden: next, invalid: [] };
    admitted = next;
  }
  if (admitted === pod) return pod;
  const errors = misfits(admitted);
  if (errors.length > 0) return { forbidden: '', invalid: errors };
  return { ...admitted, status: { ...admitted.status, qosClass: qosClassOf(admitted) } };
}

/** A container's own values may conflict with the defaults of its namespace. */
const misfits = ({ spec }: Pod): readonly FieldError[] =>
  (['containers', 'initContainers'] as const).flatMap((list) =>
    (spec?.[list] ?? []).flatMap(({ resources }, i) =>
      validateResources(resources, `spec.${list}[${i}].resources`),
    ),
  );

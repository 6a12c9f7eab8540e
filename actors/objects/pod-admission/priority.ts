// Sets a pod's priority from its PriorityClass.

import type { PriorityClass } from 'kubernetes-types/scheduling/v1.d.ts';
import type { Admission, PodAdmissionContext } from './pod-admission.ts';

/** If several classes are the global default, the one with the lowest value counts. */
function globalDefault({ view }: PodAdmissionContext): Readonly<PriorityClass> | undefined {
  return view
    .list('PriorityClass')
    .filter((one) => one.globalDefault === true)
    .sort((a, b) => a.value - b.value)[0];
}

export const withPriority: Admission = (pod, admitting) => {
  const { spec } = pod;
  if (spec === undefined) return pod;
  const given = spec.priorityClassName ?? '';
  const found =
    given === '' ? globalDefault(admitting) : admitting.view.get('PriorityClass', '', given);
  if (given !== '' && found === undefined) return `no PriorityClass with name ${given} was found`;
  const priority = found?.value ?? 0;
  if (spec.priority !== undefined && spec.priority !== priority) {
    return (
      `the integer value of priority (${spec.priority}) must not be provided in pod spec; ` +
      `priority admission controller computed ${priority} from the given PriorityClass name`
    );
  }
  const preemptionPolicy = found?.preemptionPolicy ?? 'PreemptLowerPriority';
  if (spec.preemptionPolicy !== undefined && spec.preemptionPolicy !== preemptionPolicy) {
    return (
      `the string value of PreemptionPolicy (${spec.preemptionPolicy}) must not be provided in pod spec; ` +
      `priority admission controller computed ${preemptionPolicy} from the given PriorityClass name`
    );
  }
  const name = found?.metadata?.name;
  return {
    ...pod,
    spec: {
      ...spec,
      ...(name === undefined ? {} : { priorityClassName: name }),
      priority,
      preemptionPolicy,
    },
  };
};

// Applies a Job's podFailurePolicy to a failed pod: the first rule that matches decides. Pure.

import type { Job, PodFailurePolicyRule } from 'kubernetes-types/batch/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { hasYielded } from '../../../kinds/batch/batch-options.ts';
import { wasLostWithNode } from '../../../kinds/pod/disruption.ts';

type ExitCodes = NonNullable<PodFailurePolicyRule['onExitCodes']>;

export interface Ruling {
  readonly action: 'Ignore' | 'FailIndex' | 'FailJob' | 'Count';
  /** Why the rule matched. */
  readonly message: string;
}

/** The exit code that matches, with its container. */
function findExit({ status }: Readonly<Pod>, { containerName, operator, values }: ExitCodes) {
  return [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])]
    .map(({ name, state }) => ({ name, code: state?.terminated?.exitCode ?? 0 }))
    .filter(({ name, code }) => code !== 0 && (containerName ?? name) === name)
    .find(({ code }) => values.includes(code) === (operator === 'In'));
}

function causeOf(rule: PodFailurePolicyRule, pod: Readonly<Pod>): string | undefined {
  const name = `${pod.metadata?.namespace}/${pod.metadata?.name}`;
  if (rule.onExitCodes !== undefined) {
    const exit = findExit(pod, rule.onExitCodes);
    return exit && `Container ${exit.name} for pod ${name} failed with exit code ${exit.code}`;
  }
  const condition = (pod.status?.conditions ?? []).find(({ type, status }) =>
    (rule.onPodConditions ?? []).some((one) => one.type === type && one.status === status),
  );
  return condition && `Pod ${name} has condition ${condition.type}`;
}

/**
 * The policy's action for a failed pod. Without a matching rule the failure counts, unless the pod's node was lost, or
 * the pod was preempted and its Job is preemptible or a gang.
 */
export function rulingOn({ spec }: Readonly<Job>, pod: Readonly<Pod>): Ruling {
  for (const [at, rule] of (spec?.podFailurePolicy?.rules ?? []).entries()) {
    const cause = causeOf(rule, pod);
    if (cause === undefined) continue;
    const message = `${cause} matching ${rule.action} rule at index ${at}`;
    return { action: rule.action as Ruling['action'], message };
  }
  return { action: hasYielded(pod) || wasLostWithNode(pod) ? 'Ignore' : 'Count', message: '' };
}

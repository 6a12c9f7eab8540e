// The workloads that would get at the machines as soon as their namespace became privileged. Pure.

import { controllerOf } from '../../kinds/meta/meta.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { baselineViolations, podIn, TEMPLATED_KINDS } from './default-level.ts';
import { accountName } from './trusted-writers.ts';

/** As KIND/NAME. Their pods need more than `baseline`, or have the token of one of these writers. */
export function plantedWorkloads(
  view: Pick<ObjectView, 'list'>,
  namespace: string,
  writers: readonly string[],
): readonly string[] {
  const gainsAccess = (workload: KubernetesObject): boolean =>
    baselineViolations(workload).length > 0 ||
    writers.includes(accountName(namespace, podIn(workload).spec?.serviceAccountName || 'default'));
  const found = [...TEMPLATED_KINDS, 'Pod' as const].flatMap((kind) =>
    view
      .list(kind, namespace)
      .filter(gainsAccess)
      .map((workload) => ({ kind, workload })),
  );
  const uids = new Set<string | undefined>(found.map(({ workload }) => workload.metadata.uid));
  return found
    .filter(({ workload }) => !uids.has(controllerOf(workload)?.uid))
    .map(({ kind, workload }) => `${kind.toLowerCase()}/${workload.metadata.name}`);
}

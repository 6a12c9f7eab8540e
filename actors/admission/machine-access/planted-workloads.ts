// The workloads that would get at the machines as soon as their namespace became privileged. Pure.

import { controllerOf } from '../../kinds/meta/meta.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { baselineViolations, podIn, TEMPLATED_KINDS } from './default-level.ts';
import { accountName, namespaceOfAccount } from './trusted-writers.ts';

const WORKLOAD_KINDS = [...TEMPLATED_KINDS, 'Pod'] as const;

const accountOf = (namespace: string, workload: KubernetesObject): string =>
  accountName(namespace, podIn(workload).spec?.serviceAccountName || 'default');

/**
 * The writers of a namespace who may act against the administrator. The accounts of the namespace itself are the
 * administrator's own. So is that of an operator which serves all namespaces, unless such a writer can take its token.
 */
export function outsidersAmong(
  view: Pick<ObjectView, 'list'>,
  namespace: string,
  writersIn: (namespace: string) => readonly string[],
): readonly string[] {
  // No binding is in the namespace without a name, so only the cluster-wide ones count.
  const ofAllNamespaces = writersIn('');
  const isOperator = (writer: string, home: string): boolean =>
    ofAllNamespaces.includes(writer) &&
    WORKLOAD_KINDS.some((kind) =>
      view.list(kind, home).some((one) => accountOf(home, one) === writer),
    );
  const isOutsider = (writer: string, target: string, seen: Set<string>): boolean => {
    const home = namespaceOfAccount(writer);
    if (home === target || home === namespace) return false;
    if (home === undefined || !isOperator(writer, home)) return true;
    if (seen.has(home)) return false;
    seen.add(home);
    return writersIn(home).some((other) => isOutsider(other, home, seen));
  };
  return writersIn(namespace).filter((writer) =>
    isOutsider(writer, namespace, new Set([namespace])),
  );
}

/** As KIND/NAME. Their pods need more than `baseline`, or have the token of one of these writers. */
export function plantedWorkloads(
  view: Pick<ObjectView, 'list'>,
  namespace: string,
  writers: readonly string[],
): readonly string[] {
  const gainsAccess = (workload: KubernetesObject): boolean =>
    baselineViolations(workload).length > 0 || writers.includes(accountOf(namespace, workload));
  const found = WORKLOAD_KINDS.flatMap((kind) =>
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

// The migration to confined namespaces: those whose pods control their machines keep that, and keep their writers. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView, Operation } from '../../../consensus/index.ts';
import type { KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { withInherited } from '../../objects/access/namespace-grants.ts';
import type { Migration } from '../../objects/upgrade/migration.ts';
import { convertObjects, storedObjects } from '../../objects/upgrade/stored-objects.ts';
import {
  baselineViolations,
  ENFORCE_LABEL,
  enforcedLevel,
  INHERITED_LEVEL,
  podIn,
  TEMPLATED_KINDS,
} from './default-level.ts';
import { administratorNamespaces, writersOf, type RoleSource } from './trusted-writers.ts';
import { isMirror } from '../../kinds/pod/mirror-pod.ts';

function storedRoles(view: StoreView): RoleSource {
  const roles = [...storedObjects(view, 'ClusterRole'), ...storedObjects(view, 'Role')];
  const rules = new Map(
    roles.map(({ metadata, rules = [] }) => [
      `${metadata.namespace ?? ''}/${metadata.name}`,
      rules,
    ]),
  );
  return {
    bindings: [...storedObjects(view, 'ClusterRoleBinding'), ...storedObjects(view, 'RoleBinding')],
    rulesOf: ({ kind, name }, namespace) =>
      rules.get(`${kind === 'Role' ? namespace : ''}/${name}`),
  };
}

function asPrivileged(namespace: Stored<'Namespace'>, isMirror: boolean): Stored<'Namespace'> {
  const { metadata } = namespace;
  if (metadata.labels?.[ENFORCE_LABEL] !== undefined || enforcedLevel(namespace) === 'privileged')
    return namespace;
  const level = isMirror
    ? { annotations: { ...metadata.annotations, [INHERITED_LEVEL]: 'privileged' } }
    : { labels: { ...metadata.labels, [ENFORCE_LABEL]: 'privileged' } };
  return { ...namespace, metadata: { ...metadata, ...level } };
}

function planMachineAccess(view: StoreView): readonly Operation[] {
  const workloads = (['Pod', ...TEMPLATED_KINDS] as const)
    .flatMap((kind): readonly KubernetesObject[] => storedObjects(view, kind))
    .filter((object) => !isMirror(object as Pod));
  const needy = new Set(
    workloads
      .filter((object) => baselineViolations(object).length > 0)
      .map(({ metadata }) => metadata!.namespace),
  );
  const withLevel = (namespace: Stored<'Namespace'>, isMirror: boolean): Stored<'Namespace'> =>
    needy.has(namespace.metadata.name) ? asPrivileged(namespace, isMirror) : namespace;
  const roles = storedRoles(view);
  const privileged = storedObjects(view, 'Namespace')
    .filter((namespace) => enforcedLevel(withLevel(namespace, false)) === 'privileged')
    .map(({ metadata }) => metadata.name);
  const guarded = administratorNamespaces(roles).union(new Set(privileged));
  // The pods of a guarded namespace are trusted without an entry.
  const trusted = new Set(
    workloads
      .filter(({ metadata }) => guarded.has(metadata!.namespace!))
      .map((object) => {
        const account = podIn(object).spec?.serviceAccountName ?? 'default';
        return `system:serviceaccount:${object.metadata!.namespace}:${account}`;
      }),
  );
  return convertObjects(view, 'Namespace', (namespace, isMirror) => {
    const { name } = namespace.metadata;
    if (!guarded.has(name)) return namespace;
    const next = withLevel(namespace, isMirror);
    const writers = writersOf(name, roles, view).filter((writer) => !trusted.has(writer));
    return writers.length === 0 ? next : withInherited(next, 'trusted-writers', writers);
  });
}

export const machineAccessMigration: Migration = {
  name: 'machine-access',
  description:
    'Pods get no access to their machines, except in the namespaces that use it now. `skein doctor` lists who may write there.',
  offUntilThen: 'the editor of any namespace may still run a privileged pod',
  plan: planMachineAccess,
};

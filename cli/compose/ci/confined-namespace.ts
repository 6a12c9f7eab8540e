// Confines a namespace for a CI credential: enforces Pod Security, and checks that nothing in it has further rights.

import type { RoleBinding, Subject } from 'kubernetes-types/rbac/v1.d.ts';
import { warningsOf, type Client } from '../../client/client.ts';
import { isForbidden, refused } from '../../shell/failure.ts';
import { ENFORCE_LABEL } from '../../../actors/index.ts';

const ELSEWHERE = 'give the project a namespace of its own with -n';

type Binding = Pick<RoleBinding, 'metadata' | 'subjects'>;

/** Undefined if the user may not list them. */
const listBindings = (bindings: {
  readonly list: () => Promise<readonly Binding[]>;
}): Promise<readonly Binding[] | undefined> =>
  bindings.list().catch((error: unknown) => {
    if (!isForbidden(error)) throw error;
    return undefined;
  });

function isAccountOf(namespace: string, subject: Subject, home: string | undefined): boolean {
  const { kind, name } = subject;
  if (kind === 'ServiceAccount') return (subject.namespace || home) === namespace;
  const local = name.replace(/^zone:[^:]+:/, '');
  return kind === 'Group'
    ? local === `system:serviceaccounts:${namespace}`
    : local.startsWith(`system:serviceaccount:${namespace}:`);
}

/** Whoever may create pods gets the tokens of the namespace's ServiceAccounts, and keeps them after a revocation. */
async function checkAccounts(client: Client, namespace: string): Promise<void> {
  const bindings = [
    ...((await listBindings(client.api.clusterRoleBindings)) ?? []),
    ...((await listBindings(client.api.roleBindings(''))) ??
      (await listBindings(client.api.roleBindings(namespace))) ??
      []),
  ];
  const { metadata } =
    bindings.find((one) =>
      one.subjects?.some((subject) => isAccountOf(namespace, subject, one.metadata?.namespace)),
    ) ?? {};
  if (metadata === undefined) return;
  const binding =
    metadata.namespace === undefined
      ? `ClusterRoleBinding ${metadata.name}`
      : `RoleBinding ${metadata.namespace}/${metadata.name}`;
  throw refused(
    `The ${binding} gives rights to a ServiceAccount of namespace ${namespace}, and a credential could take that account's token. Delete the binding, or ${ELSEWHERE}.`,
  );
}

/** The credential could run commands in a privileged pod, and the pod could not be replaced under the new label. */
async function enforceBaseline(client: Client, namespace: string): Promise<void> {
  const body = { metadata: { labels: { [ENFORCE_LABEL]: 'baseline' } } };
  const trial = await client.answer({
    method: 'PATCH',
    path: client.api.namespaces.path(namespace, { query: { dryRun: 'All' } }),
    contentType: 'application/merge-patch+json',
    body,
  });
  trial.resume();
  const warnings = warningsOf(trial.headers['warning']);
  if (warnings.some((warning) => warning.includes('PodSecurity'))) {
    throw refused(`${warnings.join('\n  ')}\nChange or remove these pods, or ${ELSEWHERE}.`);
  }
  await client.api.namespaces.patch(namespace, body);
}

/** Creates the namespace if it is missing. Returns the level that it enforces. A refusal changes nothing. */
export async function confineNamespace(client: Client, namespace: string): Promise<string> {
  if (namespace === 'default' || namespace.startsWith('kube-'))
    throw refused(`Namespace ${namespace} has objects of the cluster itself: ${ELSEWHERE}.`);
  await checkAccounts(client, namespace);
  const found = await client.api.namespaces.find(namespace);
  const level = found?.metadata?.labels?.[ENFORCE_LABEL];
  if (level === 'privileged') {
    throw refused(
      `Namespace ${namespace} has the label ${ENFORCE_LABEL}=privileged, so its pods can control their machines. Remove the label, or ${ELSEWHERE}.`,
    );
  }
  if (found === undefined) {
    const metadata = { name: namespace, labels: { [ENFORCE_LABEL]: 'baseline' } };
    await client.api.namespaces.create({ metadata });
  } else if (level === undefined) await enforceBaseline(client, namespace);
  return level ?? 'baseline';
}

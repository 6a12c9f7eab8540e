// Confines a namespace for a CI credential: enforces Pod Security, and checks that nothing in it has further rights.

import type { Namespace } from 'kubernetes-types/core/v1.d.ts';
import type { RoleBinding, Subject } from 'kubernetes-types/rbac/v1.d.ts';
import { warningsOf, type Client } from '../../client/client.ts';
import type { ApiList } from '../../client/watch.ts';
import { isForbidden, isNotFound, refused } from '../../shell/failure.ts';

const ENFORCE = 'pod-security.kubernetes.io/enforce';
const NAMESPACES = '/api/v1/namespaces';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const ELSEWHERE = 'give the project a namespace of its own with -n';

/** Undefined if the user may not list them. */
const listBindings = (client: Client, path: string): Promise<readonly RoleBinding[] | undefined> =>
  client.json<ApiList<RoleBinding>>({ path: `${RBAC}/${path}` }).then(
    ({ items }) => items,
    (error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error as Error)),
  );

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
    ...((await listBindings(client, 'clusterrolebindings')) ?? []),
    ...((await listBindings(client, 'rolebindings')) ??
      (await listBindings(client, `namespaces/${namespace}/rolebindings`)) ??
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
  const path = `${NAMESPACES}/${namespace}`;
  const patch = {
    method: 'PATCH',
    contentType: 'application/merge-patch+json',
    body: { metadata: { labels: { [ENFORCE]: 'baseline' } } },
  };
  const trial = await client.answer({ ...patch, path: `${path}?dryRun=All` });
  trial.resume();
  const warnings = warningsOf(trial.headers['warning']);
  if (warnings.some((warning) => warning.includes('PodSecurity'))) {
    throw refused(`${warnings.join('\n  ')}\nChange or remove these pods, or ${ELSEWHERE}.`);
  }
  await client.json({ ...patch, path });
}

/** Creates the namespace if it is missing. Returns the level that it enforces. A refusal changes nothing. */
export async function confineNamespace(client: Client, namespace: string): Promise<string> {
  if (namespace === 'default' || namespace.startsWith('kube-'))
    throw refused(`Namespace ${namespace} has objects of the cluster itself: ${ELSEWHERE}.`);
  await checkAccounts(client, namespace);
  const found = await client
    .json<Namespace>({ path: `${NAMESPACES}/${namespace}` })
    .catch((error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error as Error)));
  const level = found?.metadata?.labels?.[ENFORCE];
  if (level === 'privileged') {
    throw refused(
      `Namespace ${namespace} has the label ${ENFORCE}=privileged, so its pods can control their machines. Remove the label, or ${ELSEWHERE}.`,
    );
  }
  if (found === undefined) {
    const metadata = { name: namespace, labels: { [ENFORCE]: 'baseline' } };
    const body = { apiVersion: 'v1', kind: 'Namespace', metadata };
    await client.json({ method: 'POST', path: NAMESPACES, body });
  } else if (level === undefined) await enforceBaseline(client, namespace);
  return level ?? 'baseline';
}

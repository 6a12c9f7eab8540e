// Grants: what a cluster administrator allows a namespace beyond the safe defaults, as annotations of it. Pure.
//
//   skein.dev/GRANT             the administrator's decision, a list
//   inherited.skein.dev/GRANT   what a migration found in use. It counts until there is a decision

import type { KubernetesObject } from '../../kinds/kinds.ts';
import { shellWord } from '../../kinds/pod/concealed-command.ts';

const GRANTS = ['trusted-writers', 'metadata-access', 'firewall-exceptions'] as const;
export type NamespaceGrant = (typeof GRANTS)[number];

/** These annotations are not mirrored, because each zone migrates on its own. */
export const INHERITED_PREFIX = 'inherited.skein.dev/';

export const grantKey = (grant: NamespaceGrant): string => `skein.dev/${grant}`;
export const inheritedKey = (grant: NamespaceGrant): string => `${INHERITED_PREFIX}${grant}`;

/** The annotations that only cluster administrators may change. */
export const GRANT_KEYS: readonly string[] = [...GRANTS.map(grantKey), ...GRANTS.map(inheritedKey)];

type Granted = Pick<KubernetesObject, 'metadata'> | undefined;

const entriesOf = (text = ''): readonly string[] =>
  text
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '');

/** The annotation that counts. */
export const keyInEffect = (namespace: Granted, grant: NamespaceGrant): string =>
  namespace?.metadata?.annotations?.[grantKey(grant)] === undefined
    ? inheritedKey(grant)
    : grantKey(grant);

/** The entries that are in effect. */
export const grantedTo = (namespace: Granted, grant: NamespaceGrant): readonly string[] =>
  entriesOf(namespace?.metadata?.annotations?.[keyInEffect(namespace, grant)]);

/** The entries that are in effect although no administrator has confirmed them. */
export const unconfirmedIn = (namespace: Granted, grant: NamespaceGrant): readonly string[] =>
  keyInEffect(namespace, grant) === inheritedKey(grant) ? grantedTo(namespace, grant) : [];

const quoted = (text: string): string => (/^[\w@%+=:,./-]*$/.test(text) ? text : shellWord(text));

/** The command that sets a grant. `namespaces` are separated by spaces. */
export const grantCommand = (
  namespaces: string,
  grant: NamespaceGrant,
  entries: readonly string[],
): string =>
  `skein annotate namespace ${namespaces} --overwrite ${quoted(`${grantKey(grant)}=${entries.join()}`)}`;

/** The Namespace with these entries among its inherited ones. */
export function withInherited<N extends KubernetesObject>(
  namespace: N,
  grant: NamespaceGrant,
  entries: readonly string[],
): N {
  const key = inheritedKey(grant);
  const all = new Set([...entriesOf(namespace.metadata?.annotations?.[key]), ...entries]);
  const annotations = { ...namespace.metadata?.annotations, [key]: [...all].toSorted().join() };
  return { ...namespace, metadata: { ...namespace.metadata, annotations } };
}

// Checks that a token's ServiceAccount, and the pod or node it is bound to, still exist.

import {
  ACCOUNT_ISSUER,
  ACCOUNT_PREFIX,
  PRIVATE_CLAIMS,
} from '../../objects/pki/account-claims.ts';
import type { AccountClaims, ClaimedObject } from '../../objects/pki/account-claims.ts';
import { isReplacedIn } from '../../objects/pki/token-secret.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { ReviewedUser } from '../authentication.ts';

const ACCOUNTS_GROUP = 'system:serviceaccounts';

/** The groups to which every ServiceAccount of the namespace belongs. */
export const accountGroups = (namespace: string): readonly string[] => [
  ACCOUNTS_GROUP,
  `${ACCOUNTS_GROUP}:${namespace}`,
];

const isThere = (found: KubernetesObject | undefined, claimed: ClaimedObject): boolean =>
  found?.metadata?.uid === claimed.uid;

const PROOF = 'authentication.kubernetes.io';

/** Identifies the token and the objects that it is bound to, in the extra fields that Kubernetes uses. */
function proofOf(claims: AccountClaims): Readonly<Record<string, readonly string[]>> {
  const { pod, node } = claims[PRIVATE_CLAIMS];
  const fields = {
    'credential-id': `JTI=${claims.jti}`,
    'pod-name': pod?.name,
    'pod-uid': pod?.uid,
    'node-name': node?.name,
    'node-uid': node?.uid,
  };
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, value]) =>
      value === undefined ? [] : [[`${PROOF}/${name}`, [value]]],
    ),
  );
}

/**
 * The user of a token for one of `audiences` (by default the API); undefined when the account, or an object that the
 * token is bound to, no longer exists.
 */
export function userOfClaims(
  claims: AccountClaims,
  view: Pick<ObjectView, 'get'>,
  audiences: readonly string[] = [ACCOUNT_ISSUER],
): ReviewedUser | undefined {
  const shared = claims.aud.filter((audience) => audiences.includes(audience));
  if (shared.length === 0) return undefined;
  const { namespace, serviceaccount, pod, secret, node } = claims[PRIVATE_CLAIMS];
  const account = view.get('ServiceAccount', namespace, serviceaccount.name);
  if (!isThere(account, serviceaccount)) return undefined;
  if (pod !== undefined && !isThere(view.get('Pod', namespace, pod.name), pod)) return undefined;
  if (secret !== undefined) {
    const found = view.get('Secret', namespace, secret.name);
    if (!isThere(found, secret) || isReplacedIn(found!, claims)) return undefined;
  }
  if (node !== undefined && pod === undefined) {
    if (!isThere(view.get('Node', '', node.name), node)) return undefined;
  }
  return {
    name: `${ACCOUNT_PREFIX}${namespace}:${serviceaccount.name}`,
    uid: serviceaccount.uid,
    groups: accountGroups(namespace),
    extra: proofOf(claims),
    audiences: shared,
  };
}

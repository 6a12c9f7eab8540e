// Asks this peer's own API whether the owner of a bearer token may have tokens made for a ServiceAccount.

import { PRIVATE_CLAIMS, type AccountClaims } from '../../../objects/pki/account-claims.ts';
import type { ApiHandler } from '../../../api/api-server.ts';

/**
 * A peer that asks for a token to be signed passes on its user's bearer token, because the peer's own claim about the
 * user is not trusted.
 */
export async function mayMakeTokens(
  gateway: ApiHandler,
  proof: string,
  claims: AccountClaims,
): Promise<boolean> {
  const { namespace, serviceaccount } = claims[PRIVATE_CLAIMS];
  const resourceAttributes = {
    verb: 'create',
    resource: 'serviceaccounts',
    subresource: 'token',
    namespace,
    name: serviceaccount.name,
  };
  const review = {
    kind: 'SelfSubjectAccessReview',
    apiVersion: 'authorization.k8s.io/v1',
    spec: { resourceAttributes },
  };
  const response = await gateway.handle({
    method: 'POST',
    path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
    query: new URLSearchParams(),
    headers: { 'content-type': 'application/json', authorization: `Bearer ${proof}` },
    body: Buffer.from(JSON.stringify(review)),
  });
  const reviewBody =
    response.type === 'json' ? (response.body as { status?: { allowed?: unknown } }) : {};
  return reviewBody.status?.allowed === true;
}

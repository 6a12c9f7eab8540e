// Finds the user of a bearer token: one of the cluster's own tokens, or one of a ServiceAccount that still exists.

import { ACCOUNT_ISSUER } from '../../objects/pki/account-claims.ts';
import type { TokenReview } from '../authentication.ts';
import type { ApiOptions } from '../options.ts';
import { userOfClaims } from './account-review.ts';

/** If a valid token names an account that is unknown here, the request waits this long for this peer to catch up. */
const CATCH_UP_MS = 1_000;

/** Tokens that do not belong to ServiceAccounts are valid for the API only. */
export function createTokenReview({
  accountTokens,
  objects,
  store,
  reviewToken,
}: Pick<ApiOptions, 'accountTokens' | 'objects' | 'store' | 'reviewToken'>): TokenReview {
  const reviewOwn: TokenReview = async (token, audiences = [ACCOUNT_ISSUER]) => {
    const user = audiences.includes(ACCOUNT_ISSUER) ? await reviewToken(token) : undefined;
    return user === undefined ? undefined : { ...user, audiences: [ACCOUNT_ISSUER] };
  };
  return async (token, audiences) => {
    const claims = accountTokens.read(token);
    if (claims === undefined) return reviewOwn(token, audiences);
    const known = userOfClaims(claims, objects.view, audiences);
    if (known !== undefined) return known;
    // The ServiceAccount may be so new that it has not been replicated to this peer yet.
    const caughtUp = await store.barrier(CATCH_UP_MS);
    return caughtUp.ok ? userOfClaims(claims, objects.view, audiences) : undefined;
  };
}

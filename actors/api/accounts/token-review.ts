// Finds the user of a bearer token: of a ServiceAccount that still exists, an API token, a login or an OIDC provider.

import { ACCOUNT_ISSUER } from '../../objects/pki/account-claims.ts';
import { timeOf, unverifiedClaims } from '../../objects/users/credentials.ts';
import { nameInToken } from '../../objects/users/logins.ts';
import { hashOf } from '../../objects/users/records.ts';
import type { TokenReview } from '../authentication.ts';
import type { ApiOptions } from '../options.ts';
import type { User } from '../request/api-request.ts';
import { unauthorized } from '../status.ts';
import { userOfClaims } from './account-review.ts';

/** If a valid token names an account that is unknown here, the request waits this long for this peer to catch up. */
const CATCH_UP_MS = 1_000;

type TokenOptions = Pick<
  ApiOptions,
  | 'accountTokens'
  | 'objects'
  | 'store'
  | 'reviewToken'
  | 'credentials'
  | 'oidc'
  | 'clock'
  | 'reviewAccountToken'
>;

/** The claims need no check for this: the message says only what the holder can read in the token. */
function refuseExpired(token: string, nowMs: number): void {
  const { exp, expiresAtMs = Number(exp) * 1_000, iss } = unverifiedClaims(token);
  if (typeof expiresAtMs !== 'number' || !(expiresAtMs > 0 && expiresAtMs <= nowMs)) return;
  const remedy =
    iss === undefined
      ? 'get a new one with `skein token create --api`'
      : iss === ACCOUNT_ISSUER
        ? 'get a new one with `skein create token`'
        : 'sign in again';
  throw unauthorized(`the token expired on ${timeOf(expiresAtMs)}: ${remedy}`);
}

async function userOfToken(
  { reviewToken, credentials, oidc, clock }: TokenOptions,
  token: string,
): Promise<User | undefined> {
  const name = nameInToken(token);
  if (name !== undefined) return credentials?.ofLogin(name, hashOf(token), 'browser');
  refuseExpired(token, clock.wallMs());
  const signed = await reviewToken(token);
  if (signed === undefined) return oidc?.userOf(token);
  const user = credentials?.ofToken(signed, token) ?? signed;
  credentials?.admit(user);
  return user;
}

/** Tokens that do not belong to ServiceAccounts are valid for the API only. */
export function createTokenReview(options: TokenOptions): TokenReview {
  const { accountTokens, objects, store } = options;
  const reviewOwn: TokenReview = async (token, audiences = [ACCOUNT_ISSUER]) => {
    const user = audiences.includes(ACCOUNT_ISSUER) ? await userOfToken(options, token) : undefined;
    return user === undefined ? undefined : { ...user, audiences: [ACCOUNT_ISSUER] };
  };
  return async (token, audiences) => {
    const claims = accountTokens.read(token);
    if (claims === undefined) return reviewOwn(token, audiences);
    const known = userOfClaims(claims, objects.view, audiences);
    if (known !== undefined) return known;
    if (options.reviewAccountToken !== undefined)
      return options.reviewAccountToken(token, audiences);
    // The ServiceAccount may be so new that it has not been replicated to this peer yet.
    const caughtUp = await store.barrier(CATCH_UP_MS);
    return caughtUp.ok ? userOfClaims(claims, objects.view, audiences) : undefined;
  };
}

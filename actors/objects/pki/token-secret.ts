// Secrets of type kubernetes.io/service-account-token, which hold a long-lived token of a ServiceAccount. Pure.

import { ACCOUNT_PREFIX, PRIVATE_CLAIMS, type AccountClaims } from './account-claims.ts';
import type { Stored } from '../../kinds/kinds.ts';

export const ACCOUNT_NAME_KEY = 'kubernetes.io/service-account.name';
export const ACCOUNT_UID_KEY = 'kubernetes.io/service-account.uid';
/** The id of such a token begins with this, which tells it from a requested token that is bound to a Secret. */
export const SECRET_TOKEN_ID = 'secret-';

export const isTokenSecret = (secret: Stored<'Secret'> | undefined): boolean =>
  secret?.type === 'kubernetes.io/service-account-token';

export const tokenIn = ({ data }: Stored<'Secret'>): string =>
  Buffer.from(data?.['token'] ?? '', 'base64').toString();

/** Whether the claims are those of a token for this Secret, and for the account that it names. */
export function isForSecret(claims: AccountClaims, secret: Stored<'Secret'> | undefined): boolean {
  const { namespace, serviceaccount, secret: bound } = claims[PRIVATE_CLAIMS];
  return (
    isTokenSecret(secret) &&
    claims.jti.startsWith(SECRET_TOKEN_ID) &&
    claims.sub === `${ACCOUNT_PREFIX}${namespace}:${serviceaccount.name}` &&
    secret?.metadata.uid === bound?.uid &&
    secret?.metadata.annotations?.[ACCOUNT_NAME_KEY] === serviceaccount.name
  );
}

/** Whether the token was issued for a Secret that no longer holds it. A token that is signed again keeps its id. */
export function isReplacedIn(secret: Stored<'Secret'>, { jti }: AccountClaims): boolean {
  if (!jti.startsWith(SECRET_TOKEN_ID)) return false;
  const [, body = ''] = tokenIn(secret).split('.');
  return !Buffer.from(body, 'base64url').includes(JSON.stringify(jti));
}

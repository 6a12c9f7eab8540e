// Authenticates a request: by its client certificate or its bearer token.

import { LOGIN_ORGANIZATION } from '../objects/users/credentials.ts';
import { LOGINS_PATH, nameInToken } from '../objects/users/logins.ts';
import { hashOf } from '../objects/users/records.ts';
import type { ApiRequest, User } from './request/api-request.ts';
import { unauthorized } from './status.ts';
import type { CredentialChecks } from './users/credential-checks.ts';

/** A user, with the requested audiences for which the token is valid. */
export type ReviewedUser = User & { readonly audiences?: readonly string[] };

/**
 * Finds the owner of a token for one of `audiences` (by default the API); undefined for an unknown token. Throws 401
 * if it can say why the token is refused.
 */
export type TokenReview = (
  token: string,
  audiences?: readonly string[],
) => Promise<ReviewedUser | undefined>;

/** Longer tokens are not looked up. */
const TOKEN_LENGTH_LIMIT = 16_384;

const ANONYMOUS: User = { name: 'system:anonymous', groups: ['system:unauthenticated'] };

const AUTHENTICATED = 'system:authenticated';

const withAuthenticated = (user: User): User =>
  user.groups.includes(AUTHENTICATED) ? user : { ...user, groups: [...user.groups, AUTHENTICATED] };

/** The bearer token of a request. */
export const bearerIn = ({ authorization = '' }: ApiRequest['headers']): string | undefined =>
  /^Bearer +([^\s]+)$/i.exec(authorization)?.[1];

/** True for a user without a certificate or token. */
export const isAnonymous = (user: User): boolean => user.name === ANONYMOUS.name;

/** Browsers cannot set headers on a WebSocket, so they offer the token as a subprotocol, as in Kubernetes. */
export const TOKEN_PROTOCOL = /(?:^|,) *base64url\.bearer\.authorization\.k8s\.io\.([^,]*)/g;

/** The request's Authorization header, or its equivalent for a token in a WebSocket's subprotocols. */
export function authorizationOf(headers: ApiRequest['headers']): string | undefined {
  const { authorization, 'sec-websocket-protocol': offers } = headers;
  if (authorization !== undefined || offers === undefined) return authorization;
  const [[, encoded] = []] = offers.matchAll(TOKEN_PROTOCOL);
  return encoded && `Bearer ${Buffer.from(encoded, 'base64url').toString()}`;
}

interface Checks {
  readonly hasEnded?: ((user: User) => boolean) | undefined;
  readonly credentials?: CredentialChecks;
}

async function identify(
  { method, path, headers, certificateUser, certificate }: ApiRequest,
  review: TokenReview,
  { hasEnded, credentials }: Checks,
): Promise<User> {
  const authorization = authorizationOf(headers);
  const token = authorization === undefined ? undefined : bearerIn({ authorization });
  const invited = method === 'POST' && path === LOGINS_PATH ? nameInToken(token ?? '') : undefined;
  if (credentials !== undefined && invited !== undefined)
    return credentials.ofLogin(invited, hashOf(token!), 'invitation');
  if (certificateUser !== undefined) {
    if (hasEnded?.(certificateUser) === true) throw unauthorized();
    return (
      (certificate && credentials?.ofCertificate(certificateUser, certificate)) ?? certificateUser
    );
  }
  if (credentials !== undefined && certificate?.record.groups[0] === LOGIN_ORGANIZATION)
    return credentials.ofLogin(certificate.record.user, certificate.hash, 'terminal');
  if (authorization === undefined) return ANONYMOUS;
  if (token === undefined || token.length > TOKEN_LENGTH_LIMIT) throw unauthorized();
  const reviewed = await review(token);
  if (reviewed === undefined) throw unauthorized();
  const { audiences: _, ...user } = reviewed;
  return user;
}

/**
 * The user of a request. Throws 401 for a credential that is unknown, expired or revoked. A certificate takes
 * precedence over a token.
 */
export async function authenticate(
  request: ApiRequest,
  review: TokenReview,
  checks: Checks = {},
): Promise<User> {
  const user = await identify(request, review, checks);
  if (user === ANONYMOUS) return user;
  checks.credentials?.admit(user, request.connection);
  return withAuthenticated(user);
}

/** The error message for a refused anonymous request. */
export const whyAnonymous = ({ certificateExpiredAt }: ApiRequest): string =>
  certificateExpiredAt === undefined
    ? 'Unauthorized: send a client certificate or a bearer token of this cluster'
    : `Unauthorized: the client certificate expired on ${certificateExpiredAt}; to get a new one, run \`skein kubeconfig > config\` on a machine of this cluster`;

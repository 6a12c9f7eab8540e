// Authenticates a request: by its client certificate or its bearer token.

import type { ApiRequest, User } from './request/api-request.ts';
import { unauthorized } from './status.ts';

/** A user, with the requested audiences for which the token is valid. */
export type ReviewedUser = User & { readonly audiences?: readonly string[] };

/** Finds the owner of a token for one of `audiences` (by default the API); undefined for an unknown token. */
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

/**
 * The user of a request. Throws 401 for an unknown token, and for a certificate that `hasEnded`. A certificate takes
 * precedence over a token.
 */
export async function authenticate(
  request: ApiRequest,
  review: TokenReview,
  hasEnded: (user: User) => boolean = () => false,
): Promise<User> {
  const { certificateUser } = request;
  if (certificateUser !== undefined) {
    if (hasEnded(certificateUser)) throw unauthorized();
    return withAuthenticated(certificateUser);
  }
  if (request.headers['authorization'] === undefined) return ANONYMOUS;
  const token = bearerIn(request.headers);
  if (token === undefined || token.length > TOKEN_LENGTH_LIMIT) throw unauthorized();
  const reviewed = await review(token);
  if (reviewed === undefined) throw unauthorized();
  const { audiences: _, ...user } = reviewed;
  return withAuthenticated(user);
}

/** The error message for a refused anonymous request. */
export const whyAnonymous = ({ certificateExpiredAt }: ApiRequest): string =>
  certificateExpiredAt === undefined
    ? 'Unauthorized: send a client certificate or a bearer token of this cluster'
    : `Unauthorized: the client certificate expired on ${certificateExpiredAt}; to get a new one, run \`skein kubeconfig > config\` on a machine of this cluster`;

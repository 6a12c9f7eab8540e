// The rights of an administrator or invited user whose request comes through a zone other than their own.
//
// Zone paris' administrator is `zone:paris:admin` in office, and office forwards the request as
// `zone:office:zone:paris:admin`. Only office vouches for that, so the request gets what the administrators of both
// paris and office may do here. A zone gains nothing by naming another zone's administrator.

import { ownZone } from '../../objects/federation/charter.ts';
import { GRANT_PREFIX } from '../../objects/users/grants.ts';
import type { ApiHandler } from '../api-server.ts';
import type { ApiOptions } from '../options.ts';
import type { ApiRequest, User } from '../request/api-request.ts';
import { accessOf, validRoute } from './request-access.ts';

const MASTERS = 'system:masters';
const RELAYED = /^zone:([^:]+):zone:([^:]+):/;

/** The user, as an administrator or invited user of the relaying zone if `isAllowed` holds for their own zone's. */
function withRelayRights(user: User, self: string, isAllowed: (as: User) => boolean): User {
  const [prefix, relay, origin] = RELAYED.exec(user.name) ?? [];
  if (prefix === undefined) return user;
  const added = user.groups
    .flatMap((group) => (group.startsWith(prefix) ? group.slice(prefix.length) : []))
    .filter((group) => group === MASTERS || group.startsWith(GRANT_PREFIX))
    .map((group) => `zone:${relay}:${group}`);
  const groups = [origin === self ? MASTERS : `zone:${origin}:${MASTERS}`];
  return added.length > 0 && isAllowed({ name: user.name, groups })
    ? { ...user, groups: [...user.groups, ...added] }
    : user;
}

export function withRelayedUsers(
  own: ApiHandler,
  { store, authorization }: ApiOptions,
): ApiHandler {
  const relayed = (request: ApiRequest): ApiRequest => {
    const { certificateUser: user } = request;
    if (user?.name.startsWith('zone:') !== true) return request;
    const certificateUser = withRelayRights(user, ownZone(store.view) ?? '', (as) => {
      const route = validRoute(request);
      return !!route && authorization.authorize(as, accessOf(route, request)).allowed;
    });
    return { ...request, certificateUser };
  };
  return {
    counters: own.counters,
    handle: (request) => own.handle(relayed(request)),
    upgrade: (request) => own.upgrade(relayed(request)),
  };
}

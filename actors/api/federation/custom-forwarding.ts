// The API server's steps for custom resources of spread namespaces: discovery, forwarding, and the check on arrival.

import type { StoreView } from '../../../consensus/index.ts';
import type { ServedKinds } from '../../kinds/served-kinds.ts';
import { ownZone, spreadOf } from '../../objects/federation/charter.ts';
import { isBoundAdministrator } from '../../objects/federation/zone-administrators.ts';
import type { ExtensionServers } from '../aggregation/extension-servers.ts';
import type { Decision } from '../authorization/attributes.ts';
import { isExtraRoute } from '../extra-requests.ts';
import { reviewOf } from '../reviews/review-table.ts';
import type { DiscoveryOptions } from '../discovery/discovery.ts';
import type { ApiOptions } from '../options.ts';
import type { ApiRequest, ApiResponse, User } from '../request/api-request.ts';
import type { Route } from '../request/route.ts';
import { StatusError } from '../status.ts';
import { holderOf, userDefinedKind, type AdmittedRequest } from './custom-holder.ts';
import { forwardRequest } from './forwarded-request.ts';
import { createRemoteKinds, withRemoteKinds } from './remote-kinds.ts';
import { isPerson } from './remote-user.ts';

export interface CustomForwarding {
  /** Throws 403 for a request that another zone should not have forwarded. */
  readonly check: (request: ApiRequest, route: Route) => void;
  /** Lets a zone administrator pass for a kind that only other zones serve, since the zone that has it decides. */
  readonly delegated: (route: Route, user: User) => Decision | undefined;
  /** People also discover the kinds of other zones. Operators do not, because they would start to watch them. */
  readonly discovery: (
    local: DiscoveryOptions,
    path: string,
    user: User,
  ) => Promise<DiscoveryOptions>;
  /** The response of another zone; undefined, at once or later, if this zone answers. */
  readonly answer: (admitted: AdmittedRequest) => Promise<ApiResponse | undefined> | undefined;
}

/** Refuses forwarded requests, except those for custom resources in a namespace that the zone has. Throws 403. */
function checkForwarded(
  records: Pick<StoreView, 'get'>,
  kinds: ServedKinds,
  route: Route,
  zone: string,
): void {
  if (
    route.type === 'resource' &&
    spreadOf(records, route.namespace)?.among.includes(zone) === true
  ) {
    const kind = userDefinedKind(route);
    if (kind !== undefined && kinds.stored(kind) !== undefined) return;
  }
  const why = `this zone accepts from zone ${zone} only requests for its custom resources in namespaces that both have`;
  throw new StatusError(403, 'Forbidden', why, {});
}

export function createCustomForwarding(
  options: ApiOptions,
  servers: ExtensionServers,
): CustomForwarding {
  const { store, objects } = options;
  const kindsOf = createRemoteKinds(options);
  return {
    check: ({ forwardedBy }, route) => {
      if (forwardedBy !== undefined)
        checkForwarded(store.view, objects.view.kinds(), route, forwardedBy);
    },
    delegated: (route, user) => {
      if (route.type !== 'resource' || userDefinedKind(route) === undefined) return undefined;
      const { group, version, plural, namespace } = route;
      const isServed =
        objects.view.kinds().at(group, version, plural) !== undefined ||
        isExtraRoute(options.extras, route) ||
        (servers.at(route) ?? reviewOf(route)) !== undefined;
      if (isServed || !isBoundAdministrator(objects.view, namespace, user)) return undefined;
      return { allowed: true, reason: 'left to the zone that defines the kind' };
    },
    discovery: async (local, path, user) => {
      if (!path.startsWith('/apis') || !isPerson(user) || ownZone(store.view) === undefined)
        return local;
      const catalog = await withRemoteKinds(local.catalog(), store.view, kindsOf);
      return { ...local, catalog: () => catalog };
    },
    answer: (admitted) => {
      const { route } = admitted;
      if (
        userDefinedKind(route) === undefined ||
        spreadOf(store.view, route.namespace) === undefined
      )
        return undefined;
      return holderOf(options, kindsOf, admitted).then((zone) =>
        zone === undefined ? undefined : forwardRequest(options, { ...admitted, zone }),
      );
    },
  };
}

// The route of a request and the right that it uses, for the steps that come before this zone's API. Pure.

import { orUndefined } from '../../../runtime/index.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';
import { attributesOf, type Attributes } from '../authorization/attributes.ts';
import { isPrometheusPath } from '../prometheus/prometheus-path.ts';
import type { ApiRequest } from '../request/api-request.ts';
import { parseRoute, type Route } from '../request/route.ts';

export const isLogSearch = (route: Route): boolean =>
  route.type === 'resource' &&
  route.group === SKEIN_GROUP &&
  route.plural === 'logs' &&
  route.verb === 'list';

/** The route, unless it is invalid; this zone's API reports that. */
export const validRoute = ({ method, path, query }: ApiRequest): Route | undefined =>
  orUndefined(() => parseRoute(method, path, query));

/** The right that a request uses. Anybody may query logs and metrics, and gets what these rights allow. */
export function accessOf(route: Route, { method, query }: ApiRequest): Attributes {
  const pods = { type: 'resource', verb: 'get', resource: 'pods', name: '' } as const;
  if (route.type === 'path' && isPrometheusPath(route.path)) {
    return { ...pods, group: 'metrics.k8s.io', subresource: '', namespace: '' };
  }
  return isLogSearch(route)
    ? { ...pods, group: '', subresource: 'log', namespace: query.get('namespace') ?? '' }
    : attributesOf(route, method, query);
}

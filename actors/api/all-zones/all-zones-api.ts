// The API across zones: wraps a peer's API, and takes over the requests that ask for other zones too.
//
//   request --no scope, or only this zone is concerned--> this zone's API
//           --authenticate here--> each zone's API, which authorizes and audits --> one response

import { SkeinError } from '../../../runtime/index.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';
import { charterOf, charterRecord, ownZone } from '../../objects/federation/charter.ts';
import { createTokenReview } from '../accounts/token-review.ts';
import type { ApiHandler, UpgradeOutcome } from '../api-server.ts';
import { authenticate, isAnonymous } from '../authentication.ts';
import { impersonated } from '../authorization/impersonation.ts';
import { inAskedForm } from '../content-negotiation.ts';
import { refuseForeignSite } from '../cross-site-requests.ts';
import { extraGroupVersion } from '../extra-resources.ts';
import type { ApiOptions } from '../options.ts';
import { refusal, type ApiRequest, type ApiResponse, type User } from '../request/api-request.ts';
import type { ResourceRoute, Route } from '../request/route.ts';
import { reviewOf } from '../reviews/review-table.ts';
import { badRequest, StatusError, statusOfError } from '../status.ts';
import { oneWayProtocol } from '../streams/one-way-websocket.ts';
import { withJobPodScope } from './job-pod-scope.ts';
import { mergedList, type ListExchange } from './merged-list.ts';
import { mergedLogs } from './merged-logs.ts';
import { mergedWatch, type WatchDependencies } from './merged-watch.ts';
import { isLogSearch, validRoute } from './request-access.ts';
import { routedRequest, streamTarget } from './routed-request.ts';
import { zoneClients, type ZoneClient, type ZoneClientDependencies } from './zone-client.ts';
import type { CreateZoneHttp } from './zone-http.ts';
import { scopeOf, ZONES_HEADER, zonesFor } from './zone-scope.ts';

const STREAMS: readonly string[] = ['log', 'exec', 'attach', 'portforward', 'proxy'];
const QUERIES = /^\/prometheus\/api\/v1\/(query|query_range|series|labels|metadata|label\/.*)$/;
const OF_ONE_ZONE = /^\/prometheus\/(federate|api\/v1\/(alerts|rules))$/;
/** The resources of skein.dev whose content is about the whole federation. */
const FEDERATION_WIDE: readonly string[] = [
  'zones',
  'evacuations',
  'moves',
  'lossforecasts',
  'survivalreports',
  'delegateddomains',
  'users',
  'invitations',
  'logins',
];

function exchangeOf(
  { objects, extras }: ApiOptions,
  client: ZoneClient,
  request: ApiRequest,
  route: ResourceRoute,
): ListExchange {
  const { group, version, plural } = route;
  const served = objects.view.kinds().at(group, version, plural);
  const extra = extras.find(
    (one) => one.plural === plural && extraGroupVersion(one).group === group,
  );
  const kind = served?.id ?? (extra === undefined ? 'unknown' : 'computed');
  const isNamespaced =
    served?.names.namespaced ?? (extra === undefined || extra.namespaced === true);
  return { client, request, route, kind, isNamespaced };
}

/** A watch of one object as the watch of its collection. */
function ofCollection(exchange: ListExchange): ListExchange {
  const { request, route } = exchange;
  if (route.name === '') return exchange;
  const query = new URLSearchParams(request.query);
  query.set('fieldSelector', `metadata.name=${route.name}`);
  return { ...exchange, request: { ...request, query } };
}

/** Whether no other zone has a part in the request. */
function isOwn({ client: { view }, route, isNamespaced }: ListExchange): boolean {
  if (reviewOf(route) !== undefined) return true;
  if (route.group === SKEIN_GROUP && FEDERATION_WIDE.includes(route.plural)) return true;
  if (view.scope === 'all') return false;
  // A watch of all namespaces must notice when one of them is spread later.
  return !isNamespaced || (route.namespace !== '' && zonesFor(view, route.namespace).length === 1);
}

/** Undefined if this zone's API answers the request. */
async function answerAcross(
  options: ApiOptions,
  ports: WatchDependencies,
  { client, request, route }: Pick<ListExchange, 'client' | 'request'> & { readonly route: Route },
): Promise<ApiResponse | undefined> {
  if (route.type === 'path') {
    if (client.view.scope === 'all' && OF_ONE_ZONE.test(route.path)) {
      throw badRequest(`${route.path} covers a single zone: use that zone's context`);
    }
    if (!QUERIES.test(route.path)) return undefined;
    // Most peers never get a PromQL query, so the engine is loaded on demand.
    const { mergedPrometheus } = await import('./merged-series.ts');
    return mergedPrometheus(options, client, request, route.path);
  }
  if (isLogSearch(route)) {
    const isOne = zonesFor(client.view, request.query.get('namespace') ?? '').length === 1;
    return isOne ? undefined : mergedLogs(client, request);
  }
  const exchange = exchangeOf(options, client, request, route);
  if (isOwn(exchange)) return undefined;
  if (route.verb === 'list') return mergedList(exchange);
  if (route.verb === 'watch') return mergedWatch(ofCollection(exchange), ports);
  if (!STREAMS.includes(route.subresource))
    return routedRequest(exchange, { view: options.objects.view, records: options.store.view });
  const target = await streamTarget(exchange);
  return target && { type: 'proxy', status: 200, headers: {}, target };
}

function refused({ log }: ApiOptions, error: unknown): ApiResponse {
  if (error instanceof StatusError) return refusal(error.status);
  if (error instanceof SkeinError) return refusal(statusOfError(error));
  log.error('a request across zones failed', { why: String(error) });
  return refusal(new StatusError(500, 'InternalError', `Internal error: ${String(error)}`).status);
}

function upgradeOf(request: ApiRequest, response: ApiResponse): UpgradeOutcome {
  if (response.type === 'proxy') return { type: 'proxy', target: response.target };
  return response.type === 'watch'
    ? { type: 'told', told: response, protocol: oneWayProtocol(request.headers) }
    : { type: 'refused', response };
}

export function withAllZones(
  own: ApiHandler,
  options: ApiOptions,
  links: ZoneClientDependencies['links'],
  createHttp: CreateZoneHttp,
): ApiHandler {
  const { store, clock, authorization } = options;
  const tokens = createTokenReview(options);
  const ports: WatchDependencies = {
    clock,
    charterVersion: () => charterOf(store.view)?.version,
    onChange: (changed) => {
      const stops = [links.onZones(changed), charterRecord.watch(store, changed)];
      return () => stops.forEach((stop) => stop());
    },
  };

  /** Undefined if the request is not authenticated; this zone's API then refuses and audits it. */
  const userOf = async (request: ApiRequest): Promise<User | undefined> => {
    try {
      refuseForeignSite(request, store.view);
      const proven = await authenticate(request, tokens, options);
      const user = impersonated(request, proven, authorization.authorize);
      return isAnonymous(user) ? undefined : user;
    } catch {
      return undefined;
    }
  };

  const across = async (request: ApiRequest): Promise<ApiResponse | undefined> => {
    const scope = scopeOf(request);
    const self = ownZone(store.view);
    const charter = charterOf(store.view);
    if (scope === undefined || self === undefined || charter === undefined) return undefined;
    if (Object.keys(charter.zones).length < 2) return undefined;
    const route = validRoute(request);
    const user = await userOf(request);
    if (route === undefined || user === undefined) return undefined;
    const client = clientFor({ scope, self, charter, records: store.view }, request, user);
    return answerAcross(options, ports, { client, request, route }).catch((error: unknown) =>
      refused(options, error),
    );
  };

  const handler: ApiHandler = {
    counters: own.counters,
    handle: (given) => {
      const request = withJobPodScope(options.objects.view, store.view, given);
      return scopeOf(request) ? handleScoped(request) : own.handle(request);
    },
    upgrade: async (request) => {
      const response = await across(request);
      if (response === undefined) return own.upgrade(request);
      try {
        return upgradeOf(request, response);
      } catch (error) {
        if (response.type === 'watch') response.start(CLOSED_SINK)();
        return { type: 'refused', response: refused(options, error) };
      }
    },
  };
  const handleScoped = async (request: ApiRequest): Promise<ApiResponse> => {
    const merged = await across(request);
    const response = merged
      ? inAskedForm(request.headers['accept'], merged)
      : await own.handle(request);
    // The header tells the client that this peer understands the scope.
    const headers = { [ZONES_HEADER]: ownZone(store.view) ?? '', ...response.headers };
    return { ...response, headers };
  };
  const clientFor = zoneClients({ links, clock, http: createHttp(handler) });
  return handler;
}

const CLOSED_SINK = { event: () => false, ready: () => Promise.resolve(), end: () => undefined };

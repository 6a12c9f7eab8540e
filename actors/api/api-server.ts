// The Kubernetes API server as a function from requests to responses, without sockets.
//
//   request --> authenticate --> route --> authorize --> discovery | Skein's own resources | a kind --> response
//                 any stage may throw a StatusError, which becomes the response

import { asSkeinError, SkeinError, createTurns } from '../../runtime/index.ts';
import { admissionRevision } from '../objects/store/admission-record.ts';
import { closed } from '../objects/store/sealing/closed-secret.ts';
import { isCustom } from '../kinds/kinds.ts';
import { deprecationOf } from '../kinds/warnings/kind-warnings.ts';
import { createTokenReview } from './accounts/token-review.ts';
import { answerApiServices } from './aggregation/api-service-requests.ts';
import { createExtensionCatalog } from './aggregation/extension-catalog.ts';
import { createExtensionServers, targetOf } from './aggregation/extension-servers.ts';
import { createMergedCatalog } from './aggregation/merged-catalog.ts';
import { createAuditLog, type AuditEntry } from './audit/audit-log.ts';
import { followRequest } from './audit/audit-trail.ts';
import { authenticate, isAnonymous, whyAnonymous } from './authentication.ts';
import { attributesOf, type Attributes } from './authorization/attributes.ts';
import { impersonated } from './authorization/impersonation.ts';
import { mayNot } from './authorization/refusal.ts';
import { createPresentCatalog } from './discovery/current-catalog.ts';
import { answerPath } from './discovery/discovery.ts';
import { createCustomForwarding } from './federation/custom-forwarding.ts';
import { writeAtHome } from './federation/forwarded-write.ts';
import { checkRemoteWrite, homeOfWrite } from './federation/spread-write.ts';
import { refuseForeignSite } from './cross-site-requests.ts';
import { warningHeaders, type Exchange } from './exchange.ts';
import { answerExtra, isExtraRoute } from './extra-requests.ts';
import { answerKind } from './kind-requests.ts';
import { inAskedForm } from './content-negotiation.ts';
import { EXECUTABLE_PATH } from './machines/executable-download.ts';
import { createEncodedCache } from './protobuf/encoded-cache.ts';
import { createKindFinder } from './kind-finder.ts';
import { createFlowControl } from './flow/flow-control.ts';
import { createFlowOrder } from './flow/flow-order.ts';
import { createLargeRequests } from './flow/large-requests.ts';
import { tenantOf } from './flow/tenant.ts';
import { createWriteGate } from './flow/write-gate.ts';
import { createRequestAccount } from './request-labels.ts';
import { createPublication } from './openapi/publication.ts';
import type { ApiCounters, ApiOptions } from './options.ts';
import { isPrometheusPath } from './prometheus/prometheus-path.ts';
import type { ApiRequest, ApiResponse, User, ProxyTarget } from './request/api-request.ts';
import { refusal } from './request/api-request.ts';
import { checkTimeout, isPretty } from './request/parameters.ts';
import type { ResourceRoute, Route } from './request/route.ts';
import {
  badRequest,
  fromSkeinError,
  noSuchPath,
  StatusError,
  tooManyRequests,
  unauthorized,
} from './status.ts';
import { REVIEWS, reviewOf } from './reviews/review-table.ts';
import { answerReview } from './reviews/reviews.ts';
import { answerKubelet, routeOf, withKubeletSubresource } from './streams/kubelet-requests.ts';
import { connectPod, type PodConnection } from './streams/pod-connection.ts';
import { answerProxy, proxyTarget } from './streams/proxy-target.ts';
import { oneWayProtocol, type StreamingResponse } from './streams/one-way-websocket.ts';
import { isSignInPath } from './users/sign-in.ts';
import { createWatchCount } from './watch/watch-count.ts';
import { ATTEMPTS_LIMIT, USER_WRITES } from './writes/commit.ts';
import { DefinitionChanged } from './writes/definition-writes.ts';
import { heapOfWrite } from './writes/write-limits.ts';
import { apiWarning } from './warning-codes.ts';

export type UpgradeOutcome = (
  | PodConnection
  | { readonly type: 'proxy'; readonly target: ProxyTarget }
  /** A log or a watch, sent as messages of this protocol. */
  | { readonly type: 'told'; readonly told: StreamingResponse; readonly protocol: string }
  | { readonly type: 'refused'; readonly response: ApiResponse }
) & {
  /** Call this when the upgraded connection has ended. */
  readonly ended?: () => void;
};

export interface ApiHandler {
  /** Never rejects: every error becomes a Status. */
  readonly handle: (request: ApiRequest) => Promise<ApiResponse>;
  /**
   * Handles a request with an Upgrade header: exec, attach, port-forward or log of a pod, a watch, or a proxied
   * upgrade. Never rejects.
   */
  readonly upgrade: (request: ApiRequest) => Promise<UpgradeOutcome>;
  readonly counters: () => ApiCounters;
}

/** Code 500 means a bug: its cause is logged, and the client gets no details. */
function refuse(options: ApiOptions, request: ApiRequest, error: unknown): ApiResponse {
  if (error instanceof StatusError) return refusal(error.status);
  if (error instanceof SkeinError) {
    return refusal(fromSkeinError(error, { group: '', plural: '', kind: '' }, '').status);
  }
  const { message } = asSkeinError(error);
  options.log.error('request failed', {
    method: request.method,
    path: request.path,
    why: message,
    stack: error instanceof Error ? (error.stack ?? '') : '',
  });
  return refusal(
    new StatusError(500, 'InternalError', `Internal error occurred: ${message}`).status,
  );
}

/** A request's audit entry, and its flow control seat. */
interface Turn {
  readonly entry: AuditEntry;
  readonly releaseSeat: () => void;
  readonly pause?: Exchange['pause'];
}

/** A turn for a request that needs no flow control seat. */
const standing = (entry: AuditEntry): Turn => ({ entry, releaseSeat: () => undefined });

/** Handles the API requests of one peer. */
export function createApiHandler(options: ApiOptions): ApiHandler {
  const { authorization } = options;
  const takeTurns = createTurns();
  const encodedItems = createEncodedCache(options.memoryBytes);
  const count = createWatchCount();
  const servers = createExtensionServers(options.objects.view);
  const order = createFlowOrder(options.objects.view);
  const flow = createFlowControl(options.clock, order.levels);
  const enterLarge = createLargeRequests(options.clock, options.memoryBytes);
  const writeGate = createWriteGate(options.clock, USER_WRITES);
  const kindAt = createKindFinder(options);
  const forwarding = createCustomForwarding(options, servers);
  const own = createPresentCatalog(options.objects.view.kinds, REVIEWS, options.extras);
  const offers = createExtensionCatalog(options, servers);
  const catalog = createMergedCatalog(own, offers);
  const counters = (): ApiCounters => ({
    watches: count.open(),
    watchUse: count.use(),
    ...flow.counters(),
    levels: order.levels().values(),
  });
  const metrics = (): { type: string; text: string } => options.metrics(counters());
  const { keys } = options.accountTokens;
  const discovery = { ...options, keys, catalog, metrics };
  const tokens = createTokenReview(options);
  const reviewing = { authorization, reviewToken: tokens };

  const { audit: desk } = options;
  const audit = desk === undefined ? createAuditLog(options.clock, options.log) : undefined;
  const account = createRequestAccount(catalog);
  /** Called once for each request, when its response begins. */
  const record = (entry: AuditEntry, code: number, beganMs: number): void => {
    audit?.record(entry, code, beganMs);
    const seconds = (options.clock.monotonicMs() - beganMs) / 1_000;
    options.onAnswered({ ...account(entry.asked), code, seconds });
  };
  const publication = createPublication({
    catalog: own,
    offers,
    version: options.version,
    clock: options.clock,
  });

  const admit = async (
    request: ApiRequest,
    entry: AuditEntry,
  ): Promise<{ readonly user: User; readonly route: Route; readonly asked: Attributes }> => {
    const route = routeOf(request);
    const isPassedOn = route.type === 'resource' && route.proxyPath !== undefined;
    if (!isPassedOn) checkTimeout(request.query);
    const routed = attributesOf(route, request.method, request.query);
    entry.asked = routed;
    refuseForeignSite(request, options.store.view);
    const proven = await authenticate(request, tokens, options);
    entry.user = proven;
    entry.authenticated?.();
    const user = impersonated(request, proven, authorization.authorize);
    if (user !== proven) Object.assign(entry, { user, impersonator: proven });
    const isAllowed = (one: Attributes): boolean => authorization.authorize(user, one).allowed;
    const asked = withKubeletSubresource(routed, request, isAllowed);
    entry.asked = asked;
    const local = authorization.authorize(user, asked);
    const decision = local.allowed ? local : (forwarding.delegated(route, user) ?? local);
    const { allowed, reason } = decision;
    entry.decision = decision;
    if (!allowed && isAnonymous(proven)) {
      throw unauthorized(whyAnonymous(request));
    }
    if (!allowed) throw mayNot(user, asked, reason);
    return { user, route, asked };
  };

  const exchangeOf = async (
    request: ApiRequest,
    route: ResourceRoute,
    user: User,
    { entry, releaseSeat, pause }: Turn,
  ): Promise<Exchange> => {
    const definition = await kindAt(route);
    if (definition.id === 'Secret' && options.canOpenSecrets?.() === false) throw closed();
    const context = { gateway: options, request, route, definition, user, authorization };
    const { id, deprecation } = definition;
    const extra = deprecation === undefined ? [] : [deprecation];
    const warnings = (isCustom(id) ? extra : deprecationOf(id)).map((text) =>
      apiWarning('as-in-kubernetes', text),
    );
    const annotations = new Map<string, string>();
    entry.annotations = annotations;
    const admittedAt = admissionRevision(options.store.view);
    return {
      ...context,
      admittedAt,
      takeTurns,
      writeGate,
      encodedItems,
      warnings,
      annotations,
      releaseSeat,
      pause,
    };
  };

  /** Watches and logs hold a flow control seat only until they have started. */
  const respond = async (request: ApiRequest, entry: AuditEntry): Promise<ApiResponse> => {
    if (isSignInPath(request.path) && options.signIn !== undefined) {
      refuseForeignSite(request, options.store.view);
      return options.signIn(request);
    }
    if (request.path === EXECUTABLE_PATH && options.executable !== undefined)
      return options.executable(request);
    const { user, route, asked } = await admit(request, entry);
    const seat = order.placeOf(user, asked, request.query.get('limit') ?? '');
    entry.headers = seat.headers;
    if (seat.width === 0) return answerAdmitted(request, user, route, standing(entry));
    // Writes keep their seats while they wait for an overloaded zone. The user's other requests must not queue behind them.
    const queued =
      request.method === 'GET' ? seat : { ...seat, flow: `${seat.flow} ${request.method}` };
    const releaseSeat = await flow.enter(queued);
    return answerAdmitted(request, user, route, { entry, releaseSeat }).finally(releaseSeat);
  };

  const answerAdmitted = async (
    arrived: ApiRequest,
    user: User,
    route: Route,
    turn: Turn,
  ): Promise<ApiResponse> => {
    forwarding.check(arrived, route);
    if (route.type === 'resource' && route.proxyPath !== undefined) {
      const exchange = await exchangeOf(arrived, route, user, turn);
      // The body is streamed on to the target.
      return exchange.definition.id === 'Node' ? answerKubelet(exchange) : answerProxy(exchange);
    }
    const server = servers.at(route);
    if (server !== undefined) {
      const target = targetOf(options, server, arrived, user);
      return { type: 'proxy', status: 200, headers: {}, target };
    }
    if (arrived.remoteOrigin !== undefined) checkRemoteWrite(options, route, arrived.remoteOrigin);
    const { readBody } = arrived;
    // The body of a GET is not read: a watch would keep its body in memory for as long as the watch lasts.
    const hasBody = readBody !== undefined && arrived.method !== 'GET';
    const request = hasBody ? { ...arrived, body: await readBody() } : arrived;
    if (route.type === 'path') {
      if (isPrometheusPath(route.path)) {
        // Most peers never get a PromQL query, so the engine is loaded on demand.
        const { answerPrometheus } = await import('./prometheus/prometheus-api.ts');
        return answerPrometheus(options, request, route.path, user);
      }
      return /^\/openapi(\/|$)/.test(route.path)
        ? publication.answer(request, route.path)
        : answerPath(await forwarding.discovery(discovery, route.path, user), request, route.path);
    }
    if (request.method === 'GET') return answerResource(request, route, user, turn);
    const entering = enterLarge(tenantOf(user.name), heapOfWrite(options, request, route));
    if (entering === undefined) return answerResource(request, route, user, turn);
    const { pause, leave } = await entering;
    await pause();
    return answerResource(request, route, user, { ...turn, pause }).finally(leave);
  };

  const answerResource = async (
    request: ApiRequest,
    route: ResourceRoute,
    user: User,
    turn: Turn,
  ): Promise<ApiResponse> => {
    if (isExtraRoute(options.extras, route)) return answerExtra(options, request, route, user);
    const review = reviewOf(route);
    if (review !== undefined) return answerReview(reviewing, review, request, route, user);
    const forwarded = forwarding.answer({ request, route, user });
    return (forwarded && (await forwarded)) ?? answerObjects(request, route, user, turn);
  };

  const answerHere = (exchange: Exchange): Promise<ApiResponse> =>
    exchange.definition.id === 'APIService'
      ? answerApiServices(exchange, own, (of) => answerKind(of, count))
      : answerKind(exchange, count);

  const answerObjects = async (
    request: ApiRequest,
    route: ResourceRoute,
    user: User,
    turn: Turn,
    triesLeft = ATTEMPTS_LIMIT,
  ): Promise<ApiResponse> => {
    const exchange = await exchangeOf(request, route, user, turn);
    const home = homeOfWrite(exchange);
    const answered =
      home === undefined ? answerHere(exchange) : writeAtHome(exchange, options.federation!, home);
    return answered.catch((error: unknown) => {
      if (error instanceof DefinitionChanged) {
        if (triesLeft > 0) return answerObjects(request, route, user, turn, triesLeft - 1);
        // Nothing was written, and clients repeat the request by themselves.
        return refusal(tooManyRequests(`${error.message} too often during the request`).status);
      }
      // On a partitioned peer even "not found" may be outdated, so error responses carry the warnings too.
      if (error instanceof StatusError) return refusal(error.status, warningHeaders(exchange));
      throw error;
    });
  };

  const upgrade = async (request: ApiRequest, entry: AuditEntry): Promise<UpgradeOutcome> => {
    const { user, route } = await admit(request, entry);
    const server = servers.at(route);
    if (server !== undefined) {
      return { type: 'proxy', target: targetOf(options, server, request, user) };
    }
    if (route.type !== 'resource' || isExtraRoute(options.extras, route)) throw noSuchPath();
    const exchange = await exchangeOf(request, route, user, standing(entry));
    if (route.subresource === 'log' || route.verb === 'watch') {
      const protocol = oneWayProtocol(request.headers);
      const response = await answerKind(exchange, count);
      return response.type === 'stream' || response.type === 'watch'
        ? { type: 'told', told: response, protocol }
        : { type: 'refused', response };
    }
    if (!exchange.definition.subresources.some((name) => name === route.subresource)) {
      throw badRequest(
        'only a watch, exec, attach, portforward, log and proxy of a pod, and proxy of a service, can be upgraded',
      );
    }
    if (route.proxyPath === undefined) return connectPod(exchange);
    return { type: 'proxy', target: await proxyTarget(exchange) };
  };

  return {
    handle: async (request) => {
      const entry: AuditEntry = {};
      const beganMs = options.clock.monotonicMs();
      const trail = desk && followRequest(desk, options, request, entry);
      const answered = await respond(trail?.request ?? request, entry).catch((error: unknown) =>
        refuse(options, request, error),
      );
      record(entry, answered.status, beganMs);
      const extra = { ...answered.headers, ...entry.headers };
      const headed = { ...answered, headers: extra } as ApiResponse;
      const response = inAskedForm(request.headers['accept'], trail?.answered(headed) ?? headed);
      const { query, headers } = request;
      const isJson = response.type === 'json' || response.type === 'list';
      return isJson && isPretty(query, headers['user-agent'])
        ? { ...response, pretty: true }
        : response;
    },
    upgrade: async (request) => {
      const entry: AuditEntry = {};
      const beganMs = options.clock.monotonicMs();
      const trail = desk && followRequest(desk, options, request, entry);
      const outcome = await upgrade(request, entry).catch((error: unknown) => ({
        type: 'refused' as const,
        response: refuse(options, request, error),
      }));
      record(entry, outcome.type === 'refused' ? outcome.response.status : 101, beganMs);
      if (trail === undefined) return outcome;
      return outcome.type === 'refused'
        ? { ...outcome, response: trail.answered(outcome.response) }
        : { ...outcome, ended: trail.upgraded() };
    },
    counters,
  };
}

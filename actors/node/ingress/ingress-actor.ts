// The ingress controller on each node: the actor that configures the HTTP proxy from Ingresses, and reports the result
// on its Node.
//
//   Ingress, class, Service, Secret --> routes --+
//   slice, member, path to a pod ----> servers --+--> site --> proxy --done--> status; rejected parts are left out

import { ok, unreachable, type Actor, type Context, type Result } from '../../../runtime/index.ts';
import { challengeResponses } from '../../objects/ingress/acme-challenges.ts';
import { readClaimRecords } from '../../objects/ingress/claims.ts';
import { readIngressConfig } from '../../objects/ingress/nginx/zone-config.ts';
import { createPacedTable } from '../../objects/ingress/paced-table.ts';
import type { Rejection } from '../../objects/ingress/rejections.ts';
import { httpRouteSteps, type TableSteps } from '../../objects/ingress/route-table.ts';
import type { HttpBackend } from '../../objects/ingress/http-routes.ts';
import type { IngressReadiness } from '../../objects/ingress/ingress-readiness.ts';
import { withProbeResponse } from '../../objects/global-dns/public-addresses.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import {
  topologyZoneOf,
  createEndpointHealthTracker,
  nodeHealthOf,
} from '../routing/endpoint-health.ts';
import { externalUses, resolveHosts, unreachableUses } from './external-hosts.ts';
import { watchChanges, type PendingChanges } from './ingress-changes.ts';
import type { IngressMessage, IngressOptions, IngressState } from './ingress-state.ts';
import { serversOf } from './proxy-servers.ts';
import { portMark, portOfMark, siteOf, type ProxyServer, type ProxySection } from './proxy-site.ts';
import {
  currentStatus,
  statusAfterError,
  statusWithOldConfiguration,
  statusWithOldProgram,
} from './proxy-status.ts';
import { startServerExclusion } from './exclusion/server-exclusion.ts';
import { hasLocalEndpoint } from './holds/service-readiness.ts';

/** Changes within this time are handled together. */
const SETTLE_MS = 50;
/** The delay before a failure is retried. */
const RETRY_MS = 10_000;
/** A running proxy that rejects an update keeps its old configuration. The update gets this many quick retries. */
const QUICK_RETRIES_LIMIT = 5;
const QUICK_RETRY_MS = 1_000;
/** This machine's addresses and the proxy's program may change without notification, so they are polled. */
const POLL_INTERVAL_MS = 60_000;
/** How long a shutdown waits for the requests in progress. */
const DRAIN_TIMEOUT_MS = 10_000;
const RESOLVE_INTERVAL_MS = 30_000;
/** How long after its start the peer waits for its paths to the pods. A visitor tries another machine if the port is closed, but not after a 503. */
const PATHS_TIMEOUT_MS = 5_000;

type Ctx = Context<IngressMessage>;

export const ingressActor: Actor<IngressMessage, IngressState, IngressOptions> = {
  start: (options, ctx) => {
    const pending: PendingChanges = { ofServers: false, services: new Set() };
    const noted = (): void => ctx.self.tell({ type: 'changed' });
    const { view, nodeName, store } = options;
    const build = (): TableSteps =>
      httpRouteSteps(view, nodeName, readClaimRecords(store.view), readIngressConfig(store.view));
    const paced = createPacedTable(build, ctx.clock, noted);
    const state: IngressState = {
      ...options,
      paced,
      exclude: startServerExclusion({
        proxy: options.proxy,
        sendRequest: options.sendRequest,
        routes: () => state.routes,
        changed: noted,
        clock: ctx.clock,
        spawn: ctx.spawn,
      }),
      changes: pending,
      endpointHealth: createEndpointHealthTracker(
        { node: options.nodeName },
        (node) => nodeHealthOf(options, node),
        () => topologyZoneOf(options.view, options.nodeName),
      ),
      servers: new Map(),
      externals: [],
      hostAddresses: new Map(),
      isResolving: false,
      refused: new Set(),
      taken: new Map(),
      rejections: [],
      logged: '',
      stops: [
        ...watchChanges(options, pending, noted, () => state),
        paced.reset,
        options.machine?.watch(noted) ?? (() => undefined),
        options.proxy.onEnd(() => ctx.self.tell({ type: 'ended' })),
      ],
      routes: undefined,
      isSettling: false,
      isServing: false,
      isStale: false,
      lastReported: '',
      isAnswering: false,
      mayRun: true,
      failures: 0,
      endedAtMs: -Infinity,
      awaitsPathsUntilMs: ctx.clock.monotonicMs() + PATHS_TIMEOUT_MS,
      isClosed: false,
      departed: undefined,
      flushes: [],
      flushing: [],
    };
    noted();
    return state;
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'changed':
        if (!state.isSettling) ctx.after('settled', SETTLE_MS, { type: 'settled' });
        state.isSettling = true;
        break;
      case 'settled':
        state.isSettling = false;
        reconcile(state, ctx);
        break;
      case 'reconcile':
        // Another program may have released its port since.
        for (const port of state.taken.keys()) state.refused.delete(portMark(port));
        state.taken.clear();
        reconcile(state, ctx);
        break;
      case 'ended':
        handleProxyExit(state, ctx);
        break;
      case 'depart':
        state.departed = message.done;
        state.endpointHealth.depart(state.podPaths);
        state.changes.ofServers = true;
        reconcile(state, ctx);
        break;
      case 'close':
        state.departed = message.done;
        state.isClosed = true;
        reconcile(state, ctx);
        break;
      case 'flush':
        state.flushes.push(message.done);
        reconcile(state, ctx);
        break;
      case 'resolve':
        resolve(state, ctx);
        break;
      case 'resolved':
        state.isResolving = false;
        if (message.outcome.ok) state.hostAddresses = message.outcome.value;
        state.servers.delete(EXTERNAL);
        if (state.externals.length > 0)
          ctx.after('resolve', RESOLVE_INTERVAL_MS, { type: 'resolve' });
        reconcile(state, ctx);
        break;
      case 'served':
        state.isServing = false;
        if (message.outcome.ok) for (const done of state.flushing) done();
        state.flushing = [];
        handleServed(state, message.outcome, ctx);
        if (state.isStale) reconcile(state, ctx);
        break;
      default:
        unreachable(message);
    }
    if (!state.isServing) state.departed?.();
    return state;
  },
  // The proxy keeps running when this actor stops.
  stopped: ({ stops }) => stops.forEach((stop) => stop()),
};

/**
 * Without a delay, a proxy that exits soon after starting would be restarted in a tight loop and flood the peer log.
 */
function handleProxyExit(state: IngressState, ctx: Ctx): void {
  const nowMs = ctx.clock.monotonicMs();
  const isAgain = nowMs - state.endedAtMs < POLL_INTERVAL_MS;
  state.endedAtMs = nowMs;
  state.isAnswering = false;
  if (isAgain) return ctx.after('restart', RETRY_MS, { type: 'reconcile' });
  if (state.mayRun) ctx.log.warn('the proxy has exited; restarting it');
  reconcile(state, ctx);
}

function reconcile(state: IngressState, ctx: Ctx): void {
  if (state.isServing) state.isStale = true;
  else serve(state, ctx);
}

function serve(state: IngressState, ctx: Ctx): void {
  const { view, changes, servers, proxy, refused } = state;
  const routes = state.paced.table();
  const hasNewRoutes = routes !== state.routes;
  state.routes = routes;
  if (hasNewRoutes) state.externals = externalUses(routes);
  if (state.externals.some(({ host }) => !state.hostAddresses.has(host))) resolve(state, ctx);
  if (changes.ofServers || hasNewRoutes) servers.clear();
  for (const service of changes.services) servers.delete(service);
  changes.ofServers = false;
  changes.services.clear();
  state.isStale = false;
  if (state.routes.doors.length === 0 || state.isClosed) return stopProxy(state, ctx);
  const responses = withProbeResponse(state, challengeResponses(view, state.routes));
  const rejections: Rejection[] = [];
  state.refused = new Set([...state.taken.keys()].map(portMark));
  const serversFor = (backend: HttpBackend): readonly ProxyServer[] => known(state, backend);
  const site = siteOf(state.routes, serversFor, responses, refused, (mark, rejection) => {
    state.refused.add(mark);
    rejections.push(rejection);
  });
  if (ctx.clock.monotonicMs() < state.awaitsPathsUntilMs && lacksPaths(view, site.sections)) {
    changes.ofServers = true;
    return ctx.after('reconcile', SETTLE_MS, { type: 'reconcile' });
  }
  state.awaitsPathsUntilMs = -Infinity;
  state.rejections = [
    ...rejections,
    ...unreachableUses(state.externals, state.hostAddresses, serversFor),
  ];
  state.isServing = true;
  state.mayRun = true;
  state.flushing = state.flushes.splice(0);
  state.holds?.show(routes, site.sections);
  const maps = { ...site.maps, holds: state.holds?.entries() ?? {} };
  const sections = state.exclude(site.sections);
  ctx.run(
    () => proxy.serve({ ...site, sections, maps }),
    (outcome) => ({ type: 'served', outcome }),
  );
}

/** Whether a Service has a ready pod, and the proxy no way to it. */
const lacksPaths = (view: IngressState['view'], sections: readonly ProxySection[]): boolean =>
  sections
    .flatMap(({ servers, services = [] }) => (servers.length === 0 ? services : []))
    .some((key) => {
      const [namespace = '', service = ''] = key.split('/');
      return hasLocalEndpoint(view, namespace, service, []);
    });

function resolve(state: IngressState, ctx: Ctx): void {
  if (state.isResolving) return;
  state.isResolving = true;
  const hosts = [...new Set(state.externals.map(({ host }) => host))];
  ctx.run(
    async () => ok(await resolveHosts(state.proxy.resolver, hosts, state.hostAddresses)),
    (outcome) => ({ type: 'resolved', outcome }),
  );
}

/** The key of all external backends among the cached servers. */
const EXTERNAL = '';

function known(state: IngressState, backend: HttpBackend): readonly ProxyServer[] {
  const { servers, podPaths, store, proxy } = state;
  const isExternal = backend.externalHost !== undefined;
  const key = isExternal ? EXTERNAL : `${backend.namespace}/${backend.service}`;
  const ofService = servers.getOrInsertComputed(
    key,
    () => new Map<string, readonly ProxyServer[]>(),
  );
  const id = JSON.stringify(backend);
  const found =
    ofService.get(id) ??
    serversOf(backend, {
      ...state,
      isDirect: (node, address) => podPaths?.isDirect(node, address) === true,
      network: networkOf(store.view),
      ownAddresses: isExternal ? (proxy.resolver?.ownAddresses() ?? []) : [],
    });
  ofService.set(id, found);
  return found;
}

/** There is nothing to serve: stops the proxy, which frees its ports for other programs. */
function stopProxy(state: IngressState, ctx: Ctx): void {
  state.holds?.show(undefined, []);
  state.exclude([]);
  for (const done of state.flushes.splice(0)) done();
  if (!state.mayRun) return;
  state.mayRun = false;
  state.isServing = true;
  ctx.run(
    () => state.proxy.end(state.isClosed ? DRAIN_TIMEOUT_MS : 0),
    (outcome) => ({ type: 'served', outcome }),
  );
}

const OLD_PROGRAM = 'the proxy cannot change to its new program; it keeps running the old one';

function handleServed(state: IngressState, outcome: Result<void>, ctx: Ctx): void {
  const problem = state.proxy.programProblem?.();
  if (outcome.ok) {
    state.failures = 0;
    const isNews = reportStatus(state, state.mayRun ? currentStatus(state) : undefined);
    if (isNews && problem !== undefined) ctx.log.warn(OLD_PROGRAM, { why: problem });
    const delayMs = problem === undefined ? POLL_INTERVAL_MS : RETRY_MS;
    if (state.mayRun) ctx.after('reconcile', delayMs, { type: 'reconcile' });
    return;
  }
  const { error } = outcome;
  const { refused } = error.details;
  const marks = typeof refused === 'string' ? refused.split('\n') : [];
  for (const port of marks.flatMap((mark) => portOfMark(mark) ?? [])) {
    state.taken.set(port, error.message);
  }
  if (marks.some((mark) => !state.refused.has(mark))) {
    // Everything else is served without the rejected parts.
    for (const mark of marks) state.refused.add(mark);
    if (state.logged !== error.message) {
      ctx.log.warn('the proxy rejected a part of its configuration; continuing without that part', {
        why: error.message,
      });
    }
    state.logged = error.message;
    state.isStale = true;
    return;
  }
  state.failures += 1;
  if (error.code === 'invalid' && problem !== undefined) {
    const why = `${problem}; changes that need a reload wait`;
    if (reportStatus(state, statusWithOldProgram(why))) ctx.log.warn(OLD_PROGRAM, { why });
    ctx.after('reconcile', RETRY_MS, { type: 'reconcile' });
    return;
  }
  if (error.code === 'unavailable' && state.isAnswering && state.failures < QUICK_RETRIES_LIMIT) {
    ctx.after('reconcile', QUICK_RETRY_MS, { type: 'reconcile' });
    return;
  }
  if (error.code === 'invalid' && state.isAnswering) {
    // Moving traffic to another node would not help: all proxies get the same configuration and reject it.
    if (reportStatus(state, statusWithOldConfiguration(error))) {
      ctx.log.warn('failed to update the proxy; it keeps its previous configuration', {
        why: error.message,
      });
    }
    ctx.after('reconcile', RETRY_MS, { type: 'reconcile' });
    return;
  }
  if (reportStatus(state, statusAfterError(error))) {
    ctx.log.warn('this machine does not serve Ingresses', { why: error.message });
  }
  ctx.after('reconcile', RETRY_MS, { type: 'reconcile' });
}

/** Reports the status, and returns whether it has changed. */
function reportStatus(state: IngressState, readiness: IngressReadiness | undefined): boolean {
  state.isAnswering = readiness?.isReady === true;
  const text = JSON.stringify(readiness) ?? 'none';
  if (text === state.lastReported) return false;
  state.lastReported = text;
  state.report(readiness);
  return true;
}

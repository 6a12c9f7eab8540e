// The actor that does kube-proxy's job on this machine: keeps the routes of all Services up to date, and opens their
// listeners.
//
//   Service, slice, member --changed--> routes of the affected Services --> open and close their listeners
//   connection at a listener --(not through the mailbox)--> forwarder --> endpoint

import type { Duplex } from 'node:stream';
import type { Mesh } from '../../../mesh/index.ts';
import type { Actor, Context, Result } from '../../../runtime/index.ts';

import type { AddressSource } from '../../objects/routing/own-addresses.ts';
import { serviceOfSlice } from '../../objects/routing/service-slices.ts';
import type { Balancer } from './balancer.ts';
import type { RemoteZones } from './federation/remote-zones.ts';
import type { Forwarder } from './forwarder.ts';
import { listenerStatusesOf, type ListenerRegistry, type OpenSocket } from './listener-status.ts';
import type { ProxyListener, ListeningSocket } from './proxy-listener.ts';
import { onMachine } from './services/machine-frontends.ts';
import { proxyHostsOf, restName, routeAt, socketsOf } from './proxy-sockets.ts';
import type { ListenAddresses, ProxySocket } from './proxy-sockets.ts';
import { createEndpointHealthTracker, nodeHealthOf, topologyZoneOf } from './endpoint-health.ts';
import type { EndpointHealthTracker } from './endpoint-health.ts';
import { createRouteTable, type Route, type RouteTable } from './route-table.ts';
import {
  allServices,
  watchChanges,
  watchOwnAddresses,
  type PendingChanges,
} from './routing-changes.ts';
import { directness, type PodPaths } from './pod-network/pod-paths.ts';

import { answerHealth } from './services/health-check-node-port.ts';
import { routesNow } from './service-routes.ts';
import {
  contestedPorts,
  furtherHere,
  watchHostPorts,
  ownedFrontends,
} from './services/owned-ports.ts';
import type { PortOwnership } from './services/owned-ports.ts';
import type { KernelServices } from './services/kernel-services.ts';
import { familyOf, withoutProxy, type Frontend } from './services/frontends.ts';

/** Changes within this time are handled together. */
const SETTLE_MS = 20;
/** The most Services that are updated in one turn of the event loop. */
const SERVICES_LIMIT = 100;
/** Beyond this many listeners, each tries the port after the last one's: the kernel's search would take milliseconds. */
const MANY_LISTENERS = 1_000;
/** The most loopback listeners that are opened at once. */
const OPENING_LIMIT = 32;
/** A socket that could not be opened is tried again after this time. */
const RETRY_MS = 5_000;

export interface RoutingOptions extends ListenAddresses, PortOwnership {
  readonly machine: AddressSource;
  readonly mesh: Pick<Mesh, 'member' | 'memberNamed' | 'onMember'>;
  readonly listener: ProxyListener;
  /** For UDP. Absent if only the kernel routes datagrams, or nothing does. */
  readonly datagramListener?: ProxyListener;
  readonly forwarder: Forwarder;
  readonly balancer: Balancer;
  readonly remoteZones: RemoteZones;
  readonly listeners: ListenerRegistry;
  /** The cluster IP that the DNS server serves itself, so that its Service gets no routes. */
  readonly dnsAddress?: string;
  /** Absent if Services go only through the userspace proxy. */
  readonly kernel?: KernelServices;
  /** The zone's Service ranges. */
  readonly serviceRanges?: readonly string[];
  /** The pods of other machines that the kernel reaches. Default: none. */
  readonly podPaths?: PodPaths;
}

export type RoutingMessage =
  | { readonly type: 'changed' }
  | { readonly type: 'settled' }
  | { readonly type: 'retry' }
  | { readonly type: 'ports' }
  | { readonly type: 'moved' }
  /** The peer stops. `done` is called when the kernel routes only to pods that it reaches without the peer. */
  | { readonly type: 'depart'; readonly done: () => void }
  /** `done` is called when all changes so far have reached the listeners and the kernel. */
  | { readonly type: 'flush'; readonly done: () => void }
  | {
      readonly type: 'opened';
      readonly slot: string;
      readonly wanted: number;
      readonly outcome: Result<ListeningSocket>;
    };

interface Slot extends OpenSocket {
  listening: ListeningSocket | undefined;
}

interface RoutingState extends RoutingOptions {
  readonly routes: RouteTable;
  readonly endpointHealth: EndpointHealthTracker;
  readonly changes: PendingChanges;
  readonly slots: Map<string, Slot>;
  /** The loopback listeners that wait to be opened, by name, and how many sockets are being opened. */
  readonly queued: Map<string, ProxySocket>;
  opening: number;
  /** The port of the last loopback listener that could not have its Service's port. */
  movedPort: number;
  /** Whether some Services have had no routes since the start. */
  isLoading: boolean;
  /** The sockets that could not be opened, by name: logged once, then tried again. */
  readonly refused: Map<string, ProxySocket>;
  readonly stops: readonly (() => void)[];
  /** The sockets that the kernel's rules need and that are still being opened at startup. */
  readonly first: Set<string>;
  /** Tells the nftables writer that all of these sockets are open. */
  readonly notifyFirst: () => void;
  readonly refreshPods: (() => void) | undefined;
  /** The ports that had several claimants at the last update of the kernel. */
  contested: readonly number[];
  isSettling: boolean;
  /** Called when the pending changes have taken effect. */
  readonly flushes: (() => void)[];
}

export const routingActor: Actor<RoutingMessage, RoutingState, RoutingOptions> = {
  start: (options, ctx) => {
    const { view, nodeName } = options;
    const pending: PendingChanges = {
      services: new Set(allServices(view)),
      nodes: new Set(),
      isNotified: false,
    };
    const { kernel } = options;
    const markSynced = kernel?.begin() ?? (() => undefined);
    const zone = (): string | undefined => topologyZoneOf(view, nodeName);
    const stopPorts = options.ports?.watch(() => ctx.self.tell({ type: 'ports' }));
    kernel?.putFurther(furtherHere(options), options.machine.current().linkSources);
    const pods = kernel && watchHostPorts(options, kernel, ctx.log);
    const state: RoutingState = {
      ...options,
      refreshPods: pods?.refresh,
      contested: contestedPorts(options),
      routes: createRouteTable(),
      endpointHealth: createEndpointHealthTracker(
        {
          node: nodeName,
          ...(kernel !== undefined && { isDirect: directness(nodeName, options.podPaths) }),
        },
        (node) => nodeHealthOf(options, node),
        zone,
      ),
      changes: pending,
      slots: new Map(),
      queued: new Map(),
      opening: 0,
      movedPort: 0,
      isLoading: true,
      refused: new Map(),
      stops: [
        ...watchChanges(options, pending, () => ctx.self.tell({ type: 'changed' })),
        ...watchOwnAddresses(options, () => ctx.self.tell({ type: 'moved' })),
        ...[stopPorts, pods?.stop].filter((stop) => stop !== undefined),
      ],
      first: new Set(),
      notifyFirst: markSynced,
      isSettling: false,
      flushes: [],
    };
    options.listeners.show(() =>
      listenerStatusesOf(state, kernel && ((route) => ownedFrontends(state, route))),
    );
    refresh(state, ctx);
    return state;
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'changed':
        state.changes.isNotified = false;
        // The first change is handled at once, and those that follow closely are handled together.
        if (!state.isSettling) {
          state.isSettling = true;
          ctx.after('settled', SETTLE_MS, { type: 'settled' });
          refresh(state, ctx);
        }
        break;
      case 'settled':
        state.isSettling = false;
        refresh(state, ctx);
        break;
      case 'retry':
        for (const [name, socket] of state.refused) {
          if (!state.slots.has(name)) open(state, ctx, socket);
        }
        break;
      case 'ports':
        reassignPorts(state);
        break;
      case 'moved':
        state.kernel?.putFurther(furtherHere(state), state.machine.current().linkSources);
        for (const service of allServices(state.view)) state.changes.services.add(service);
        refresh(state, ctx);
        state.refreshPods?.();
        break;
      case 'depart':
        state.flushes.push(message.done);
        state.endpointHealth.depart(state.podPaths);
        for (const service of allServices(state.view)) state.changes.services.add(service);
        refresh(state, ctx);
        break;
      case 'flush':
        state.flushes.push(message.done);
        refresh(state, ctx);
        break;
      case 'opened':
        state.opening--;
        handleOpened(state, ctx, message);
        openQueued(state, ctx);
        if (state.first.delete(message.slot) && state.first.size === 0) state.notifyFirst();
        break;
    }
    if (state.flushes.length > 0 && state.changes.services.size === 0 && state.opening === 0) {
      const waiting = state.flushes.splice(0);
      void Promise.resolve(state.kernel?.settled()).then(() => waiting.forEach((done) => done()));
    }
    return state;
  },
  stopped: (state) => {
    for (const stop of state.stops) stop();
    for (const { listening } of state.slots.values()) listening?.close();
  },
};

type Ctx = Context<RoutingMessage>;

/** Updates the routes and sockets of the changed Services. */
function refresh(state: RoutingState, ctx: Ctx): void {
  const { view, changes: pending, routes, endpointHealth, slots } = state;
  const slices = endpointHealth
    .renew([...pending.nodes])
    .flatMap((target) => view.listLeadingTo('EndpointSlice', target));
  for (const service of slices.flatMap(serviceOfSlice)) pending.services.add(service);
  pending.nodes.clear();
  const batch = [...pending.services].slice(0, SERVICES_LIMIT);
  for (const key of batch) pending.services.delete(key);
  const node = view.get('Node', '', state.nodeName);
  const here = (route: Route): Route =>
    onMachine(route, state.machine.current(), node, state.serviceRanges ?? []);
  const changes = batch.flatMap((key) => routes.put(key, routesNow(state, key).map(here)));
  const isKernel = state.kernel !== undefined;
  const sockets = (route: Route): readonly ProxySocket[] =>
    socketsOf(route, state, isKernel).filter((one) => listenerOf(state, one) !== undefined);
  const wanted = changes.flatMap(({ next }) => (next === undefined ? [] : sockets(next)));
  const wantedNames = new Set(wanted.map(({ name }) => name));
  // Sockets are closed first, because another Service may need the same address.
  for (const { old, next } of changes) {
    if (old === undefined) continue;
    if (next === undefined) state.balancer.forget(old.key);
    for (const { name } of sockets(old)) if (!wantedNames.has(name)) close(state, name);
  }
  for (const socket of wanted) if (!slots.has(socket.name)) open(state, ctx, socket);
  for (const { old, next } of changes) syncKernelRoute(state, (next ?? old)!.key);
  if (pending.services.size > 0) return ctx.after('settled', 0, { type: 'settled' });
  if (state.isLoading) finishLoading(state);
}

/** The first nftables write replaces the rules of the previous run, so it waits for all routes and their sockets. */
function finishLoading(state: RoutingState): void {
  state.isLoading = false;
  for (const [name, { socket, listening }] of state.slots)
    if (socket.takes === 'rest' && listening === undefined) state.first.add(name);
  if (state.first.size === 0) state.notifyFirst();
}

/** Updates the kernel's DNAT rules for the addresses of a route. */
function syncKernelRoute(state: RoutingState, key: string): void {
  const { kernel, routes, slots } = state;
  if (kernel === undefined) return;
  const route = routes.get(key);
  const listenerOf = ({
    address,
    side,
  }: Frontend): ReturnType<Parameters<typeof kernel.put>[2]> => {
    const host = route && proxyHostsOf(route).find((one) => familyOf(one) === familyOf(address));
    if (route === undefined || host === undefined) return undefined;
    // The endpoints for internal and external clients are the same unless the traffic policy is `Local`.
    const listening = slots.get(`${key}${restName(side, host)}`)?.listening;
    if (listening === undefined) return withoutProxy(route, side, host);
    return { address: host, port: listening.port };
  };
  kernel.put(key, route === undefined ? [] : ownedFrontends(state, route), listenerOf);
}

/** Assigns each port that has or had several claimants to its rightful owner. */
function reassignPorts(state: RoutingState): void {
  const before = state.contested;
  state.contested = contestedPorts(state);
  const ports = new Set([...before, ...state.contested]);
  if (ports.size === 0) return;
  for (const { key, port, nodePort = 0 } of state.routes.all()) {
    if (ports.has(port) || ports.has(nodePort)) syncKernelRoute(state, key);
  }
  state.refreshPods?.();
}

function close({ slots, queued, refused, kernel }: RoutingState, name: string): void {
  const slot = slots.get(name);
  if (slot?.socket.takes === 'rest') {
    // The kernel still routes connections to this socket until the rules written at the end of this refresh are
    // applied.
    void Promise.resolve()
      .then(() => kernel?.settled())
      .then(() => slot.listening?.close());
  } else slot?.listening?.close();
  slots.delete(name);
  queued.delete(name);
  refused.delete(name);
}

function open(state: RoutingState, ctx: Ctx, socket: ProxySocket): void {
  state.slots.set(socket.name, { socket, listening: undefined });
  if (!socket.isMovable) return listen(state, ctx, socket, socket.port);
  state.queued.set(socket.name, socket);
  openQueued(state, ctx);
}

function openQueued(state: RoutingState, ctx: Ctx): void {
  for (const [name, socket] of state.queued) {
    if (state.opening >= OPENING_LIMIT) return;
    state.queued.delete(name);
    listen(state, ctx, socket, socket.port);
  }
}

const listenerOf = (
  { listener, datagramListener }: RoutingState,
  { protocol }: ProxySocket,
): ProxyListener | undefined => (protocol === 'UDP' ? datagramListener : listener);

function listen(state: RoutingState, ctx: Ctx, socket: ProxySocket, wanted: number): void {
  const { name, routeKey, host } = socket;
  const onConnection = (connection: Duplex, client: string): void => {
    const route = state.routes.get(routeKey);
    if (socket.takes === 'health') answerHealth(route, connection);
    else void state.forwarder.accept(route && routeAt(route, socket), connection, client);
  };
  state.opening++;
  ctx.run<ListeningSocket>(
    async (signal) => {
      const listening = await listenerOf(state, socket)!.listen(host, wanted, onConnection);
      // The actor has stopped meanwhile, so the port must be released.
      if (signal.aborted && listening.ok) listening.value.close();
      return listening;
    },
    (outcome) => ({ type: 'opened', slot: name, wanted, outcome }),
  );
}

function handleOpened(
  state: RoutingState,
  ctx: Ctx,
  { slot: name, wanted, outcome }: Extract<RoutingMessage, { type: 'opened' }>,
): void {
  const slot = state.slots.get(name);
  // The route was removed, or it returned meanwhile and has its socket already.
  if (slot === undefined || slot.listening !== undefined) {
    if (outcome.ok) outcome.value.close();
    return;
  }
  if (outcome.ok) {
    slot.listening = outcome.value;
    state.refused.delete(name);
    if (wanted === 0 && slot.socket.isMovable) state.movedPort = outcome.value.port;
    if (slot.socket.takes === 'rest') syncKernelRoute(state, slot.socket.routeKey);
    return;
  }
  const isTaken = outcome.error.code === 'conflict' || outcome.error.code === 'forbidden';
  if (isTaken && slot.socket.isMovable && wanted !== 0) {
    if (state.slots.size > MANY_LISTENERS) {
      const hasNext =
        wanted === slot.socket.port && state.movedPort > 0 && state.movedPort < 65_535;
      return listen(state, ctx, slot.socket, hasNext ? ++state.movedPort : 0);
    }
    ctx.log.info('the port of a proxy listener is in use; choosing another', {
      front: name,
      why: outcome.error.message,
    });
    return listen(state, ctx, slot.socket, 0);
  }
  if (!state.refused.has(name)) {
    ctx.log.warn('failed to open a proxy listener; retrying', {
      front: name,
      why: outcome.error.message,
    });
  }
  state.refused.set(name, slot.socket);
  state.slots.delete(name);
  ctx.after('retry', RETRY_MS, { type: 'retry' });
}

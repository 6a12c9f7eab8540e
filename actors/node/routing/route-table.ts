// Builds the routes from a Service's ports to its endpoints, one Service at a time, and finds which routes changed.
//
//   Service + slices + endpoint health --routesOf--> its routes --put--> the changed routes, one for each port

import { API_SERVICE } from '../../objects/routing/cluster-addresses.ts';
import { canonicalAddress, widestRanges } from '../../values/cidr.ts';
import { usesUnreadyPods } from '../../kinds/core/service-annotations.ts';
import { sourceRangeTexts } from '../../kinds/core/service-size.ts';
import { specialIpProblems } from '../../values/ip-addresses.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { endpointsHere, nearestEndpoints } from './services/endpoint-choice.ts';
import type { Candidate, NodeLocation } from './services/endpoint-choice.ts';

/** The default session affinity timeout, as in Kubernetes. */
export const DEFAULT_AFFINITY_SECONDS = 10_800;

/** The port of a route for all ports of a virtual IP, and of its endpoints: the client's port is left unchanged. */
export const ANY_PORT = 0;

/** A source range that matches no client. */
const NO_CLIENT_RANGE = '255.255.255.255/32';

/** A ready pod behind a port. */
export interface PodEndpoint {
  readonly node: string;
  readonly podUid: string;
  /** The port of the pod itself. */
  readonly port: number;
  /** The pod's addresses, one per IP family, if this machine's kernel can route to them. */
  readonly addresses?: readonly string[];
}

/** An endpoint that is not a pod: a peer's API server, or an address that a user wrote into an EndpointSlice. */
export interface AddressEndpoint {
  readonly address: string;
  readonly port: number;
}

export type Endpoint = PodEndpoint | AddressEndpoint;

export type TransportProtocol = 'TCP' | 'UDP' | 'SCTP';

/** How a port is reached from outside the cluster, besides its node port. */
export interface ExternalAccess {
  /** The Service's external IPs. */
  readonly addresses: readonly string[];
  /** Load balancer addresses. If `sources` is not empty, only those ranges may use them. */
  readonly balancers: readonly string[];
  readonly sources: readonly string[];
  /** `externalTrafficPolicy: Local`. It does not apply to this machine's own pods and host processes. */
  readonly isLocal: boolean;
  /** The endpoints for connections from outside the cluster. */
  readonly endpoints: readonly Endpoint[];
  /** The `healthCheckNodePort`, at which load balancers ask whether this machine has local pods. */
  readonly healthPort: number | undefined;
  /** How many local pods are ready. Terminating pods still serve, but must not attract new traffic. */
  readonly readyHere: number;
}

/** One port of a Service, with its endpoints. */
export interface Route {
  /** NAMESPACE/NAME:PORT, followed by /UDP or /SCTP for those protocols. */
  readonly key: string;
  readonly namespace: string;
  readonly service: string;
  readonly portName: string;
  readonly port: number;
  readonly protocol: TransportProtocol;
  readonly clusterIP: string;
  /** The cluster IPs of all IP families. */
  readonly clusterIPs: readonly string[];
  readonly nodePort: number | undefined;
  /** Whether the Service has session affinity. */
  readonly isSticky: boolean;
  /** The session affinity timeout, counted from the start of a client's last connection. */
  readonly staySeconds: number;
  /** The endpoints for connections from inside the cluster. */
  readonly endpoints: readonly Endpoint[];
  readonly outside: ExternalAccess;
  /** This machine's addresses for the route's node port and load balancer, if it has one. */
  readonly machineAddresses?: readonly string[];
  /** The addresses at which the userspace proxy listens for the node port, if the kernel does not route it. */
  readonly listenAddresses?: readonly string[];
  /**
   * Set if clients reach this machine only by an IP family that the Service lacks: the local address of the userspace
   * proxy listener that serves them.
   */
  readonly foreignHost?: string;
  /** Whether other zones may have pods of the Service, so that a listener is needed even without endpoints here. */
  readonly isSpread?: boolean;
  /** Whether a traffic policy `Local` keeps connections from going to other zones. */
  readonly isNodeLocal?: boolean;
  /** Set for a route of an alias, whose connections all go to this pod of another zone. */
  readonly remotePod?: { readonly zone: string; readonly name: string };
  /** Whether the route belongs to a virtual IP, whose ports are those of the pods. */
  readonly isVirtual?: boolean;
  /** Whether a client that one endpoint refuses is sent to another endpoint; see services/frontends.ts. */
  readonly isRetried?: boolean;
}

/** What this peer knows about endpoint health beyond what is in the store. */
export interface EndpointHealth extends NodeLocation {
  readonly isReachable: (node: string) => boolean;
  /** Whether a node that is not reachable may still be alive. Absent if such nodes are never used. */
  readonly isSuspected?: ((node: string) => boolean) | undefined;
  /** Whether the pod's own peer reports it as not ready. */
  readonly isDoubted: (node: string, podUid: string) => boolean;
  /** Whether this machine's kernel reaches a pod by its address. Absent where it reaches none. */
  readonly isDirect?: (node: string, address: string) => boolean;
  /** Whether this peer is stopping, and this machine cannot reach the pod without it. */
  readonly isCutOff?: (node: string, address: string) => boolean;
}

/**
 * The routes for the ports of a Service with a cluster IP. An endpoint counts if it is ready and its node is not
 * suspected. So the endpoints of a dead peer disappear at once, without waiting for a write to the store, as do pods
 * that their own peer reports as not ready. Only if none is left, suspected nodes are better than a refusal. Pure.
 */
export function routesOf(
  service: Stored<'Service'>,
  slices: readonly Stored<'EndpointSlice'>[],
  health: EndpointHealth,
): readonly Route[] {
  const { type, clusterIP = '', sessionAffinity, ports = [], ...spec } = service.spec ?? {};
  if (type === 'ExternalName' || clusterIP === 'None') return [];
  const { namespace, name } = service.metadata;
  // There is one health check port for the whole Service.
  const asked = ports.findIndex(({ protocol }) => protocol !== 'SCTP');
  const frontends = {
    addresses: addressesOf(spec.externalIPs ?? []),
    balancers: balancersOf(service),
    sources: sourceRangesOf(service),
  };
  return ports.map(({ name: portName = '', port, nodePort, protocol = 'TCP' }, index) => {
    const find = (isUsableNode: (node: string) => boolean): readonly Candidate<Endpoint>[] =>
      slices.flatMap((slice) => candidatesOf(service, slice, portName, health, isUsableNode));
    const found = find(health.isReachable);
    const { isSuspected } = health;
    const candidates = joinFamilies(found.length === 0 && isSuspected ? find(isSuspected) : found);
    const all = nearestEndpoints(candidates, health);
    const isLocal = spec.externalTrafficPolicy === 'Local';
    const isInnerLocal = spec.internalTrafficPolicy === 'Local';
    const here = isLocal || isInnerLocal ? endpointsHere(candidates, health) : [];
    return {
      key: `${namespace}/${name}:${port}${protocol === 'TCP' ? '' : `/${protocol}`}`,
      namespace,
      service: name,
      portName,
      port,
      protocol: protocol as TransportProtocol,
      clusterIP,
      clusterIPs: addressesOf(spec.clusterIPs ?? [clusterIP]),
      nodePort,
      isSticky: sessionAffinity === 'ClientIP',
      staySeconds: spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? DEFAULT_AFFINITY_SECONDS,
      endpoints: isInnerLocal ? here : all,
      outside: {
        ...frontends,
        isLocal,
        endpoints: isLocal ? here : all,
        healthPort: isLocal && index === asked ? spec.healthCheckNodePort : undefined,
        readyHere: isLocal ? readyAt(health.node, candidates) : 0,
      },
      // A killed peer refuses connections at once, but other peers notice only a moment later.
      ...(isApi(service) && { isRetried: true }),
    };
  });
}

const readyAt = (here: string, candidates: readonly Candidate<Endpoint>[]): number =>
  candidates.filter(({ node, isFallback }) => node === here && !isFallback).length;

/**
 * nftables rejects a whole transaction that has a duplicate or invalid address, so user input never gets there
 * verbatim.
 */
const addressesOf = (texts: readonly string[]): readonly string[] => [
  ...new Set(texts.flatMap((text) => canonicalAddress(text) ?? [])),
];

function sourceRangesOf({ metadata, spec }: Stored<'Service'>): readonly string[] {
  const texts = sourceRangeTexts(metadata, spec?.loadBalancerSourceRanges);
  const sources = widestRanges(texts);
  // An empty list allows all sources, so an invalid list must not become empty.
  return sources.length === 0 && texts.length > 0 ? [NO_CLIENT_RANGE] : sources;
}

/** With `ipMode: Proxy`, traffic must really pass through the load balancer, so its address is not routed here. */
const balancersOf = ({ status }: Stored<'Service'>): readonly string[] =>
  addressesOf(
    (status?.loadBalancer?.ingress ?? []).flatMap((ingress) => {
      const { ip = '', ipMode } = ingress as { readonly ip?: string; readonly ipMode?: string };
      return ipMode === 'Proxy' ? [] : [ip];
    }),
  );

function candidatesOf(
  service: Stored<'Service'>,
  slice: Stored<'EndpointSlice'>,
  portName: string,
  health: EndpointHealth,
  isUsableNode: (node: string) => boolean,
): readonly Candidate<Endpoint>[] {
  const port = slice.ports?.find(({ name = '' }) => name === portName)?.port;
  if (port === undefined) return [];
  // With `publishNotReadyAddresses`, the Service also uses pods that are not ready, so readiness reports are ignored.
  const isAlwaysReady = service.spec?.publishNotReadyAddresses === true;
  const usesUnready = usesUnreadyPods(service);
  return slice.endpoints.flatMap((one): Candidate<Endpoint>[] => {
    const { addresses, conditions, nodeName: node, targetRef } = one;
    const isReady = conditions?.ready !== false;
    const isUsable = conditions?.terminating === true ? conditions.serving === true : usesUnready;
    if (!isReady && !isUsable) return [];
    if (node !== undefined && !isUsableNode(node)) return [];
    const [text = ''] = addresses;
    const ip = canonicalAddress(text);
    // EndpointSlices may contain host names, which only the userspace proxy can resolve.
    const address = ip ?? text;
    const podUid = targetRef?.uid;
    // Terminating pods are reported as not ready too, so the report is ignored for them.
    const isDoubted =
      isReady && !isAlwaysReady && podUid !== undefined && health.isDoubted(node ?? '', podUid);
    const isFallback = !isReady || isDoubted;
    const candidate = (endpoint: Endpoint) => [{ endpoint, node, isFallback, hints: hintsOf(one) }];
    if (podUid === undefined) {
      return mayRouteTo(service, address, node === health.node) ? candidate({ address, port }) : [];
    }
    const isServing = !isDoubted || usesUnready;
    if (node === undefined || !isServing || health.isCutOff?.(node, address) === true) return [];
    const isDirect = ip !== undefined && health.isDirect?.(node, ip) === true;
    return candidate({ node, podUid, port, ...(isDirect && { addresses: [address] }) });
  });
}

/** A dual-stack pod appears in two EndpointSlices but is one endpoint. */
function joinFamilies(candidates: readonly Candidate<Endpoint>[]): readonly Candidate<Endpoint>[] {
  const joined = new Map<string, Candidate<Endpoint>>();
  for (const candidate of candidates) {
    const { endpoint } = candidate;
    const key =
      'podUid' in endpoint ? `${endpoint.podUid} ${endpoint.port}` : `${joined.size} address`;
    const other = joined.get(key)?.endpoint;
    if (other === undefined || !('podUid' in other) || !('podUid' in endpoint)) {
      joined.set(key, candidate);
      continue;
    }
    const addresses = [...new Set([...(other.addresses ?? []), ...(endpoint.addresses ?? [])])];
    joined.set(key, {
      ...candidate,
      endpoint: { ...other, ...(addresses.length > 0 && { addresses }) },
    });
  }
  return [...joined.values()];
}

type SliceEndpoint = Stored<'EndpointSlice'>['endpoints'][number];

function hintsOf({ hints }: SliceEndpoint): Candidate<Endpoint>['hints'] {
  if (hints === undefined) return undefined;
  const { forNodes = [], forZones = [] } = hints as Partial<
    Record<'forNodes' | 'forZones', readonly { readonly name: string }[]>
  >;
  const namesOf = (all: readonly { readonly name: string }[]) => all.map(({ name }) => name);
  return { nodes: namesOf(forNodes), zones: namesOf(forZones) };
}

/**
 * An EndpointSlice must not give access to a machine's private ports. The only exception is a peer reaching its own API
 * server.
 */
const mayRouteTo = (service: Stored<'Service'>, address: string, isHere: boolean): boolean =>
  specialIpProblems(address).length === 0 || (isApi(service) && isHere);

const isApi = ({ metadata }: Stored<'Service'>): boolean =>
  metadata.namespace === API_SERVICE.namespace && metadata.name === API_SERVICE.name;

/** A route before and after a change; undefined where it does not exist. */
export interface RouteChange {
  readonly old: Route | undefined;
  readonly next: Route | undefined;
}

/**
 * The routes of all Services. The data plane, whether the userspace proxy or the kernel, only has to apply its changes.
 */
export interface RouteTable {
  readonly get: (key: string) => Route | undefined;
  readonly all: () => readonly Route[];
  /** Replaces all routes of a Service, which is given by a unique name, and returns those that changed. */
  readonly put: (service: string, routes: readonly Route[]) => readonly RouteChange[];
}

export function createRouteTable(): RouteTable {
  const table = new Map<string, Route>();
  const keysOf = new Map<string, readonly string[]>();
  return {
    get: (key) => table.get(key),
    all: () => [...table.values()],
    put: (service, routes) => {
      const wanted = new Map(routes.map((route) => [route.key, route]));
      const changes: RouteChange[] = [];
      for (const key of new Set([...(keysOf.get(service) ?? []), ...wanted.keys()])) {
        const old = table.get(key);
        const next = wanted.get(key);
        if (sameValue(old, next)) continue;
        if (next === undefined) table.delete(key);
        else table.set(key, next);
        changes.push({ old, next });
      }
      if (wanted.size === 0) keysOf.delete(service);
      else keysOf.set(service, [...wanted.keys()]);
      return changes;
    },
  };
}

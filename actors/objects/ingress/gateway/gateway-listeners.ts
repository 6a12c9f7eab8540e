// Evaluates each listener of a Gateway: whether it is served, with which certificates, or why not. Pure.

import { SSH_PORT } from '../../routing/machine-ports.ts';
import type { ObjectView } from '../../objects.ts';
import { pemOf } from '../certificates.ts';
import { compareTickets, type Claim, type Claims } from '../claims.ts';
import { DEFAULT_LISTEN_PORTS, type Certificate, type ListenPort } from '../http-routes.ts';
import { listenPortOf, serviceOf } from './gateway-address.ts';
import {
  byAge,
  GATEWAY_CONTROLLER,
  GATEWAY_GROUP,
  GATEWAY_KINDS,
  listGateway,
} from './gateway-kinds.ts';
import type { Gateway, GatewayClass, Listener, Reference, RouteKind } from './gateway-kinds.ts';
import { mayRefer } from './reference-grants.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

/** A Gateway API condition reason, with a message. */
export interface ConditionReason {
  readonly reason: string;
  readonly message: string;
}

export interface EvaluatedListener {
  readonly listener: Listener;
  /** The port on which machines listen for this listener. */
  readonly listenPort: ListenPort;
  /** The route kinds that the listener accepts. */
  readonly kinds: readonly RouteKind[];
  /** Why the listener is not accepted, is conflicted, or has unresolved references; each is absent if all is well. */
  readonly refusal?: ConditionReason;
  readonly conflict?: ConditionReason;
  readonly unresolved?: ConditionReason;
  readonly certificates: readonly Certificate[];
}

export const isServed = ({ refusal, conflict, unresolved }: EvaluatedListener): boolean =>
  refusal === undefined && conflict === undefined && unresolved === undefined;

/** Whether this cluster serves a Gateway itself. */
export function isOurs({ spec }: Gateway, view: Pick<ObjectView, 'get'>): boolean {
  const found = view.get(GATEWAY_KINDS.GatewayClass, '', spec.gatewayClassName);
  return (found as unknown as GatewayClass | undefined)?.spec.controllerName === GATEWAY_CONTROLLER;
}

/** For each protocol, the type of port and the route kinds that it accepts. */
const PROTOCOLS: Readonly<
  Record<string, { readonly type: ListenPort['type']; readonly kinds: readonly RouteKind[] }>
> = {
  HTTP: { type: 'http', kinds: ['HTTPRoute', 'GRPCRoute'] },
  HTTPS: { type: 'https', kinds: ['HTTPRoute', 'GRPCRoute'] },
  TLS: { type: 'tls', kinds: ['TLSRoute'] },
  TCP: { type: 'tcp', kinds: ['TCPRoute'] },
};

export const isProtocolServed = ({ protocol }: Listener): boolean =>
  Object.hasOwn(PROTOCOLS, protocol);

/** HTTPS and TLS listeners can share a port, because SNI names the host before anything else is sent. */
const PORT_SHARING_GROUPS: Readonly<Record<ListenPort['type'], string>> = {
  http: 'HTTP',
  https: 'TLS',
  tls: 'TLS',
  tcp: 'TCP',
};

/** Evaluates the listeners of a Gateway. `shared` is the result of `sharedPorts`. */
export function listenersOf(
  gateway: Gateway,
  view: View,
  shared: ReadonlyMap<number, PortOwner>,
): readonly EvaluatedListener[] {
  const service = serviceOf(gateway, view);
  const taken = service === undefined ? shared : new Map<number, PortOwner>();
  return gateway.spec.listeners.map((listener) => {
    const { type = 'tcp' } = PROTOCOLS[listener.protocol] ?? {};
    const port = listenPortOf(service, listener.port);
    const listenPort = { port: port ?? listener.port, shown: listener.port, type };
    const evaluated = evaluateListener(gateway, listener, listenPort, taken, view);
    if (port !== undefined || evaluated.refusal !== undefined) return evaluated;
    // Do not fall back to the listener's own port number: on the machines, that port belongs to something else.
    const message = `Service ${service?.metadata.name} does not have port ${listener.port} yet`;
    return { ...evaluated, refusal: { reason: 'Pending', message } };
  });
}

/** A port's protocol and owner. */
interface PortOwner {
  readonly type: ListenPort['type'];
  readonly owner: string;
}

/** A listener's claim to use a port for its protocol. */
export const portClaim = (
  claims: Claims,
  { metadata }: Gateway,
  { port, protocol }: Listener,
): Claim =>
  claims.declare(metadata?.namespace ?? '', `Gateway ${metadata?.name} port ${port} ${protocol}`);

/**
 * Gateways without addresses of their own share the machines' ports. The first claim on a port decides the port's
 * protocol.
 */
export function sharedPorts(view: View, claims: Claims): ReadonlyMap<number, PortOwner> {
  const listeners = listGateway(view, 'Gateway')
    .filter((one) => isOurs(one, view) && serviceOf(one, view) === undefined)
    .toSorted(byAge)
    .flatMap((gateway) =>
      gateway.spec.listeners.filter(isProtocolServed).map((listener) => ({
        port: listener.port,
        type: PROTOCOLS[listener.protocol]!.type,
        owner: `Gateway ${gateway.metadata?.namespace}/${gateway.metadata?.name}`,
        ticket: portClaim(claims, gateway, listener).ticket,
      })),
    )
    .sort((a, b) => compareTickets(a.ticket, b.ticket));
  const usual = DEFAULT_LISTEN_PORTS.map(({ port, type }) => ({ port, type, owner: 'Ingresses' }));
  // The first entry for a port wins.
  return new Map([...usual, ...listeners].toReversed().map((one) => [one.port, one]));
}

function evaluateListener(
  gateway: Gateway,
  listener: Listener,
  listenPort: ListenPort,
  taken: ReadonlyMap<number, PortOwner>,
  view: View,
): EvaluatedListener {
  const { port, protocol, allowedRoutes, tls } = listener;
  const refused = (reason: string, message: string): EvaluatedListener => {
    return {
      listener,
      listenPort,
      kinds: [],
      refusal: { reason, message },
      certificates: [],
    };
  };
  if (listenPort.port === SSH_PORT) {
    return refused('PortUnavailable', `port ${port} is reserved for SSH`);
  }
  const served = PROTOCOLS[protocol]?.kinds;
  if (served === undefined) {
    return refused('UnsupportedProtocol', `listeners of protocol ${protocol} are not supported`);
  }
  const isOpened = protocol === 'HTTPS' || (protocol === 'TLS' && tls?.mode !== 'Passthrough');
  if (isOpened && gateway.spec.tls?.frontend !== undefined) {
    // Ignoring the setting would admit clients that the owner wants to keep out.
    return refused('UnsupportedValue', 'client certificate validation is not supported');
  }
  const asked = allowedRoutes?.kinds ?? served.map((kind) => ({ group: GATEWAY_GROUP, kind }));
  const kinds = served.filter((known) =>
    asked.some(({ group = GATEWAY_GROUP, kind }) => group === GATEWAY_GROUP && kind === known),
  );
  const certificates = isOpened ? certificatesOf(gateway, listener, listenPort, view) : [];
  const invalid = certificates.find((one): one is ConditionReason => 'reason' in one);
  const unresolved =
    kinds.length < asked.length
      ? {
          reason: 'InvalidRouteKinds',
          message: `the listener supports only ${served.join('s and ')}s`,
        }
      : invalid;
  const conflict = conflictOf(gateway, listener, listenPort, taken);
  return {
    listener,
    listenPort,
    kinds,
    certificates: certificates.filter((one): one is Certificate => 'pem' in one),
    ...(conflict !== undefined && { conflict }),
    ...(unresolved !== undefined && { unresolved }),
  };
}

function conflictOf(
  { metadata, spec }: Gateway,
  listener: Listener,
  { type }: ListenPort,
  taken: ReadonlyMap<number, PortOwner>,
): ConditionReason | undefined {
  const { name, port, hostname = '' } = listener;
  const isKindred = (other: ListenPort['type'] | undefined): boolean =>
    other === undefined || PORT_SHARING_GROUPS[other] === PORT_SHARING_GROUPS[type];
  // Listeners that are not served cause no conflicts: DNS, for example, uses the same port for UDP and TCP.
  const others = spec.listeners.filter(
    (one) => one.port === port && one.name !== name && isProtocolServed(one),
  );
  if (others.some(({ protocol }) => !isKindred(PROTOCOLS[protocol]?.type))) {
    return { reason: 'ProtocolConflict', message: `port ${port} has another protocol as well` };
  }
  if (others.some((one) => (one.hostname ?? '') === hostname)) {
    const message = `another listener of port ${port} has this host name`;
    return { reason: 'HostnameConflict', message };
  }
  const before = taken.get(port);
  if (before?.owner === `Gateway ${metadata?.namespace}/${metadata?.name}`) return undefined;
  if (before === undefined || (isKindred(before.type) && type !== 'tcp')) return undefined;
  const message = `port ${port} is used for ${PORT_SHARING_GROUPS[before.type]} of ${before.owner}: choose another port, or give Gateways addresses of their own with skein network set --pool`;
  return { reason: 'ProtocolConflict', message };
}

function certificatesOf(
  { metadata }: Gateway,
  { tls, hostname = '' }: Listener,
  { port }: ListenPort,
  view: View,
): readonly (Certificate | ConditionReason)[] {
  const own = metadata?.namespace ?? '';
  const owner = { kind: 'Gateway', namespace: own, name: metadata?.name ?? '' } as const;
  const { mode = 'Terminate', certificateRefs = [] } = tls ?? {};
  const invalid = (message: string): ConditionReason => ({
    reason: 'InvalidCertificateRef',
    message,
  });
  if (mode !== 'Terminate')
    return [{ reason: 'UnsupportedValue', message: `mode ${mode} is not supported` }];
  if (certificateRefs.length === 0) return [invalid('it names no certificate')];
  return certificateRefs.map(
    ({ group = '', kind = 'Secret', name, namespace = own }: Reference) => {
      if (group !== '' || kind !== 'Secret') return invalid(`${kind} ${name} is not a Secret`);
      if (!mayRefer(view, { kind: 'Gateway', namespace: own }, { kind, namespace, name })) {
        const message = `no ReferenceGrant in ${namespace} lets Gateways of ${own} use Secret ${name}`;
        return { reason: 'RefNotPermitted', message };
      }
      const secret = view.get('Secret', namespace, name);
      const found = secret === undefined ? { problem: 'does not exist' } : pemOf(secret);
      if ('problem' in found) return invalid(`Secret ${namespace}/${name} ${found.problem}`);
      return { owner, secret: `${namespace}/${name}`, port, hosts: [hostname], pem: found.pem };
    },
  );
}

// The ports that Services, pods, Ingresses and Gateways claim outside the cluster network. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { KindId, KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { hostPortsOf } from '../../kinds/pod/host-ports.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { canonicalAddress } from '../../values/cidr.ts';
import { serviceOf } from '../ingress/gateway/gateway-address.ts';
import type { Gateway } from '../ingress/gateway/gateway-kinds.ts';
import { isOurs, isProtocolServed } from '../ingress/gateway/gateway-listeners.ts';
import { DEFAULT_LISTEN_PORTS } from '../ingress/http-routes.ts';
import { servedClassOf } from '../ingress/ingress-classes.ts';
import type { ObjectView } from '../objects.ts';
import { rangeOwnerOf } from './foreign-addresses.ts';
import { isLeftToOthers } from './load-balancing.ts';
import { networkOf } from './zone-network.ts';

/** Ingresses and Gateways share their ports, so they are one claimant. Claimants are stored: do not reword them. */
export const PROXY = 'the proxy for Ingresses and Gateways';
/** The prefix of the name of a claimant whose pods replace each other. */
export const WORKLOAD = 'the pods of ';

export interface PortClaim {
  /** The claimant's name as users see it, such as `Service shop/web`. Claims of one claimant never conflict. */
  readonly claimant: string;
  /** `loadBalancer` is for the addresses of machines, and `address` for any other external address of a Service. */
  readonly type: 'loadBalancer' | 'address' | 'nodePort' | 'hostPort' | 'hostNetwork' | 'proxy';
  readonly protocol: string;
  readonly port: number;
  /** The address at which the port is claimed; absent if the claim covers all addresses of the machines. */
  readonly address?: string;
  /** The node on which the port is claimed; absent if the claim covers all machines. */
  readonly node?: string;
  /**
   * For a `loadBalancer` claim: whether the Service's status lists no address. `localAddresses` has its addresses if
   * its traffic policy is `Local`.
   */
  readonly isPending?: boolean;
  readonly localAddresses?: readonly string[];
  /** For an `address` claim: the zone's range that contains the address, if any. Such a claim never gets its port. */
  readonly rangeOwner?: string;
  readonly kind: KindId;
  readonly namespace: string;
  readonly name: string;
  readonly createdAt: string;
}

const sourceOf = (kind: KindId, { metadata }: KubernetesObject) => ({
  kind,
  namespace: metadata?.namespace ?? '',
  name: metadata?.name ?? '',
  createdAt: metadata?.creationTimestamp ?? '',
});

export const serviceClaimant = (namespace: string, name: string): string =>
  `Service ${namespace}/${name}`;

/** Whether this zone gives the Service its addresses. Each zone does so for its own mirror of a spread Service. */
export function isBalancedHere(service: Stored<'Service'>, records: StoreView): boolean {
  return (
    service.spec?.type === 'LoadBalancer' &&
    service.metadata.deletionTimestamp === undefined &&
    !isLeftToOthers(service, networkOf(records))
  );
}

export function serviceClaims(service: Stored<'Service'>, records: StoreView): PortClaim[] {
  const { type, ports = [], externalIPs = [], externalTrafficPolicy } = service.spec ?? {};
  // Most Services claim nothing, and a port table reads all of them.
  if (type === 'ClusterIP' && externalIPs.length === 0 && !service.status?.loadBalancer?.ingress)
    return [];
  const source = sourceOf('Service', service);
  const claimant = serviceClaimant(source.namespace, source.name);
  const listed = (service.status?.loadBalancer?.ingress ?? []).flatMap((entry) =>
    (entry as { readonly ipMode?: string }).ipMode === 'Proxy' ? [] : (entry.ip ?? []),
  );
  const network = networkOf(records);
  const isOnMachines = isBalancedHere(service, records) && network.pool.length === 0;
  const balancers = new Set(listed);
  const addresses = [...externalIPs, ...(isOnMachines ? [] : listed)].flatMap((text) => {
    const address = canonicalAddress(text);
    if (address === undefined) return [];
    const rangeOwner = balancers.has(text) ? undefined : rangeOwnerOf(address, network);
    return { address, ...(rangeOwner !== undefined && { rangeOwner }) };
  });
  const state =
    externalTrafficPolicy === 'Local'
      ? { localAddresses: listed }
      : { isPending: listed.length === 0 };
  return ports.flatMap(({ port, nodePort, protocol = 'TCP' }): PortClaim[] => {
    const claim = { ...source, claimant, protocol, port };
    return [
      ...(isOnMachines ? [{ ...claim, ...state, type: 'loadBalancer' } as const] : []),
      ...addresses.map((address) => ({ ...claim, type: 'address', ...address }) as const),
      ...(nodePort ? [{ ...claim, type: 'nodePort', port: nodePort } as const] : []),
    ];
  });
}

/** A pod claims ports in the name of its workload, so that a rollout does not pass a port to a waiting claimant. */
export function podClaimant(pod: Stored<'Pod'>): string {
  const { namespace, name, labels } = pod.metadata;
  const owner = controllerOf(pod);
  if (owner === undefined) return `Pod ${namespace}/${name}`;
  const hash = `-${labels?.['pod-template-hash']}`;
  return owner.kind === 'ReplicaSet' && owner.name.endsWith(hash)
    ? `${WORKLOAD}Deployment ${namespace}/${owner.name.slice(0, -hash.length)}`
    : `${WORKLOAD}${owner.kind} ${namespace}/${owner.name}`;
}

export function podClaims(pod: Stored<'Pod'>): PortClaim[] {
  const { nodeName: node = '', hostNetwork } = pod.spec ?? {};
  if (node === '' || isPodTerminal(pod)) return [];
  // The ports of init containers are routed for the whole life of the pod, too.
  const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];
  return hostPortsOf({ containers }).map((text) => {
    const [protocol = '', port, hostIP = ''] = text.split('/');
    const address = canonicalAddress(hostIP);
    return {
      ...sourceOf('Pod', pod),
      claimant: podClaimant(pod),
      type: hostNetwork === true ? 'hostNetwork' : 'hostPort',
      protocol,
      port: Number(port),
      node,
      ...(address !== undefined && { address }),
    };
  });
}

type View = Pick<ObjectView, 'get' | 'list'>;

const proxyClaim = (source: ReturnType<typeof sourceOf>, port: number): PortClaim => ({
  ...source,
  claimant: PROXY,
  type: 'proxy',
  protocol: 'TCP',
  port,
});

export const ingressClaims = (ingress: Stored<'Ingress'>, view: View): PortClaim[] =>
  servedClassOf(ingress, view) === undefined
    ? []
    : DEFAULT_LISTEN_PORTS.map(({ port }) => proxyClaim(sourceOf('Ingress', ingress), port));

/** A Gateway with an address of its own listens on the node ports of its Service. */
export function gatewayClaims(kind: KindId, gateway: Gateway, view: View): PortClaim[] {
  if (!isOurs(gateway, view) || serviceOf(gateway, view) !== undefined) return [];
  const ports = new Set(gateway.spec.listeners.filter(isProtocolServed).map(({ port }) => port));
  return [...ports].map((port) => proxyClaim(sourceOf(kind, gateway), port));
}

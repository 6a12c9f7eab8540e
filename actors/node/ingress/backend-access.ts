// Decides which backends the proxy connects to for a namespace. Pure.
//
// The proxy is a host process, and many network policies admit it. So a reference that leaves the namespace gets no
// further than a pod of that namespace would, and never reaches the machines themselves.

import type { Stored } from '../../kinds/kinds.ts';
import type { EndpointGroup } from '../../objects/federation/endpoint-reports.ts';
import type { HttpBackend } from '../../objects/ingress/http-routes.ts';
import { isInPool } from '../../objects/routing/address-pool.ts';
import { isWithin } from '../../objects/routing/foreign-addresses.ts';
import { addressesOfNode } from '../../objects/routing/machine-ports.ts';
import type { ZoneNetwork } from '../../objects/routing/zone-network.ts';
import { formatAddress } from '../../values/cidr.ts';
import { specialIpProblems } from '../../values/ip-addresses.ts';
import { remotePodEnd } from '../routing/federation/remote-policies.ts';
import {
  labelsOfNamespace,
  partyOfPod,
  plainAddress,
} from '../routing/policies/policies-in-view.ts';
import { partyAt, refusalIn, type PolicyView } from '../routing/policies/policy-evaluator.ts';
import type { ConnectionEnd, PolicyDenial } from '../routing/policies/verdict.ts';

/** Besides loopback and link-local addresses: "this network", multicast, and the metadata services of clouds. */
const NEVER: readonly string[] = [
  '0.0.0.0/8',
  '224.0.0.0/3',
  'ff00::/8',
  '100.100.100.200/32',
  '168.63.129.16/32',
  'fd00:ec2::/32',
];

/** A pod of the namespace without any labels. */
const anyPodOf = (view: PolicyView, namespace: string): ConnectionEnd => ({
  addresses: [],
  pod: {
    uid: '',
    namespace,
    namespaceLabels: labelsOfNamespace(view, namespace),
    labels: {},
    ports: [],
  },
});

/** Whether the backend's user may reach pods that another zone has described. Undefined stands for unknown pods. */
export function mayUseRemotePods(
  { view, network }: AddressRules,
  { namespace, client = namespace }: HttpBackend,
  portName: string,
  groups: readonly EndpointGroup[] | undefined,
): boolean {
  if (client === namespace) return true;
  const isAllowed = (group: EndpointGroup): boolean => {
    const port = group.served.find(({ name }) => name === portName)?.port;
    if (port === undefined) return true;
    const from = anyPodOf(view, client);
    const to = remotePodEnd(view, network, namespace, group);
    return to.pod !== undefined && !refusalIn(view, { from, to, port, protocol: 'TCP' });
  };
  return groups?.every(isAllowed) ?? false;
}

/** The policies that keep the backend's user away from a pod of another namespace. */
export function crossNamespaceRefusal(
  view: PolicyView,
  { namespace, client = namespace }: HttpBackend,
  pod: Stored<'Pod'>,
  port: number,
): PolicyDenial | undefined {
  if (pod.metadata.namespace === client) return undefined;
  const from = anyPodOf(view, client);
  const to = partyOfPod(view, pod);
  return refusalIn(view, { from, to, port, protocol: 'TCP' });
}

export interface AddressRules {
  readonly view: PolicyView;
  readonly network: ZoneNetwork;
  /** The addresses of all of this machine's interfaces. */
  readonly ownAddresses: readonly string[];
}

/** Whether the proxy may connect to an address that a namespace has named through DNS. */
export function mayConnect(
  { view, network, ownAddresses }: AddressRules,
  { client, isAuthServer = false }: HttpBackend,
  text: string,
  port: number,
): boolean {
  const parsed = plainAddress(text);
  if (parsed === undefined) return false;
  const address = formatAddress(parsed);
  // An IPv4 address may also be written in hexadecimal behind these prefixes.
  const inner = [...NEVER, '::/96', '::ffff:0:0/96', ...network.services, ...network.pods];
  if (specialIpProblems(address).length > 0 || isWithin(inner, address)) return false;
  const isOfCluster =
    ownAddresses.includes(address) ||
    isInPool(network.pool, address) ||
    view.listLeadingTo('Service', { address }).length > 0 ||
    view.list('Node').some((node) => addressesOfNode(node).includes(address));
  // An authentication server is often published by an Ingress of the same cluster.
  if (isOfCluster && !(isAuthServer && [80, 443].includes(port))) return false;
  if (client === undefined) return true;
  const from = anyPodOf(view, client);
  const to = partyAt(view, address);
  return refusalIn(view, { from, to, port, protocol: 'TCP' }) === undefined;
}

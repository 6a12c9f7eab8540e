// The identity of the ingress proxy under network policies: its source address, and the labels that select it. Pure.
//
// Host processes and clients of node ports share the first address of their machine's pod range. The proxy's
// connections are translated to the last address, so that a policy can admit the proxy alone.

import type { Stored } from '../../../kinds/kinds.ts';
import { isWithin } from '../../../objects/routing/foreign-addresses.ts';
import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { addressOfNumber, intervalOf } from '../../../values/address-intervals.ts';
import { firstAddress, formatAddress, parseCidr, type Address } from '../../../values/cidr.ts';
import type { TrafficRule } from './traffic-policy.ts';
import { isChosen, type ConnectionEnd, type PodTraits } from './verdict.ts';

/** The proxy has the labels of ingress-nginx's chart, so that policies written for that controller admit it. */
export const PROXY_NAMESPACE = 'ingress-nginx';

const CHART = {
  'app.kubernetes.io/name': PROXY_NAMESPACE,
  'app.kubernetes.io/instance': PROXY_NAMESPACE,
};

const PROXY: PodTraits = {
  uid: '',
  namespace: PROXY_NAMESPACE,
  namespaceLabels: {
    ...CHART,
    'kubernetes.io/metadata.name': PROXY_NAMESPACE,
    name: PROXY_NAMESPACE,
  },
  labels: {
    ...CHART,
    'app.kubernetes.io/component': 'controller',
    'app.kubernetes.io/part-of': PROXY_NAMESPACE,
  },
  ports: [],
};

/** Adds the proxy to the peers of an ingress rule that allows pods with its labels. Other rules never select it. */
export function admittingProxy(rule: TrafficRule): TrafficRule {
  const { action, ends } = rule;
  if (action !== 'allow' || ends === 'all') return rule;
  const isSelected = ends.some((end) => end.type === 'pods' && isChosen(end.choice, PROXY));
  return isSelected ? { ...rule, ends: [...ends, { type: 'proxy' }] } : rule;
}

const rangesOf = (node: Stored<'Node'> | undefined): readonly string[] =>
  node?.spec?.podCIDRs ?? (node?.spec?.podCIDR === undefined ? [] : [node.spec.podCIDR]);

/** The source addresses of a node's proxy, as pods on other nodes see them. */
export const proxyAddresses = (node: Stored<'Node'>): readonly Address[] =>
  rangesOf(node)
    .flatMap((text) => parseCidr(text) ?? [])
    .map((range) =>
      addressOfNumber(intervalOf(range).last, range.address.kind() === 'ipv4' ? 4 : 16),
    );

/**
 * The source addresses of this machine's proxy, as listeners of the userspace proxy see them: the first address of each
 * Service range, which no Service can have.
 */
export const proxyListenerSources = ({ services }: ZoneNetwork): readonly string[] =>
  services.map((range) => formatAddress(firstAddress(parseCidr(range)!)));

export interface RemoteDependencies {
  readonly node: string;
  readonly host: ConnectionEnd;
  readonly proxy: ConnectionEnd;
}

/**
 * How a pod sees the host processes and the proxy of another node, by default of any other. Undefined if there is no
 * such node, or the pod is not in the zone's pod network.
 */
export function remoteSources(
  view: Pick<ObjectView, 'get' | 'list'>,
  pod: Stored<'Pod'>,
  from?: Stored<'Node'>,
): RemoteDependencies | undefined {
  const own = view.get('Node', '', pod.spec?.nodeName ?? '');
  const node = from ?? view.list('Node').find((one) => one !== own && rangesOf(one).length > 0);
  if (node === undefined || !isWithin(rangesOf(own), pod.status?.podIP ?? '')) return undefined;
  const addresses = rangesOf(node)
    .flatMap((text) => parseCidr(text) ?? [])
    .map(firstAddress);
  return {
    node: node.metadata.name,
    host: { addresses },
    proxy: { addresses: proxyAddresses(node), isProxy: true },
  };
}

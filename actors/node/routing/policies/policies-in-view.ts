// Reads policies, pods and nodes from the store, in the form that policy evaluation uses.

import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import type { CustomKind, Stored } from '../../../kinds/kinds.ts';
import { parseAddress, type Address } from '../../../values/cidr.ts';
import type { Labels } from '../../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { clusterPolicyOf, type ClusterNetworkPolicy } from './cluster-policy-rules.ts';
import { trafficPolicyOf } from './network-policy-rules.ts';
import type { TrafficPolicy } from './traffic-policy.ts';
import type { NamedPort, ConnectionEnd, PodTraits } from './verdict.ts';

/** Served by a CRD, which users may replace or delete. */
export const CLUSTER_POLICY: CustomKind = 'clusternetworkpolicies.policy.networking.k8s.io';

type View = Pick<ObjectView, 'get' | 'list' | 'kinds'>;

/** Memoises `read` per object. Objects in the store are immutable: an update makes a new object. */
function memoise<O extends object, P>(read: (object: O) => P): (object: O) => P {
  const known = new WeakMap<O, { readonly policy: P }>();
  return (object) => {
    const found = known.getOrInsertComputed(object, () => ({ policy: read(object) }));
    return found.policy;
  };
}

const ofNamespace = memoise(trafficPolicyOf);
const ofCluster = memoise((policy: ClusterNetworkPolicy) => {
  try {
    return clusterPolicyOf(policy);
  } catch {
    // A third-party CRD may admit objects of a completely different shape. Such a policy selects no pods.
    return undefined;
  }
});

/** The cluster policies, which are evaluated before or after the namespaced ones, in priority order. */
export function policiesOfCluster(view: View): readonly TrafficPolicy[] {
  if (view.kinds().stored(CLUSTER_POLICY) === undefined) return [];
  const priority = ({ spec }: ClusterNetworkPolicy): number => spec?.priority ?? 0;
  return [...(view.list(CLUSTER_POLICY) as readonly ClusterNetworkPolicy[])]
    .sort((a, b) => priority(a) - priority(b))
    .flatMap((policy) => ofCluster(policy) ?? []);
}

export const policiesOfNamespace = (view: View, namespace: string): readonly TrafficPolicy[] =>
  view.list('NetworkPolicy', namespace).map(ofNamespace);

export const labelsOfNamespace = (view: Pick<ObjectView, 'get'>, namespace: string): Labels =>
  view.get('Namespace', '', namespace)?.metadata.labels ?? {};

/** Undefined for a `hostNetwork` pod, which policies do not treat as a pod. */
export function traitsOf(
  { metadata, spec }: Stored<'Pod'>,
  namespaceLabels: Labels,
): PodTraits | undefined {
  if (spec?.hostNetwork === true) return undefined;
  const { uid, namespace, labels = {} } = metadata;
  const ports = lastingContainers(spec).flatMap((container) =>
    (container.ports ?? []).flatMap(
      ({ name, protocol = 'TCP', containerPort: port }): readonly NamedPort[] =>
        name === undefined ? [] : [{ name, protocol, port }],
    ),
  );
  return { uid, namespace, namespaceLabels, labels, ports };
}

/**
 * A pod's addresses. Empty before the pod has started, and after it has ended, when another pod may have its addresses.
 */
export function addressesOfPod(pod: Stored<'Pod'>): readonly string[] {
  if (isPodTerminal(pod)) return [];
  const { podIP, podIPs = [] } = pod.status ?? {};
  const all = [podIP, ...podIPs.map(({ ip }) => ip)];
  return [...new Set(all.filter((ip) => ip !== undefined && ip !== ''))] as readonly string[];
}

export function partyOfPod(view: View, pod: Stored<'Pod'>): ConnectionEnd {
  const traits = traitsOf(pod, labelsOfNamespace(view, pod.metadata.namespace));
  const addresses = addressesOfPod(pod).flatMap((text) => parseAddress(text) ?? []);
  if (traits !== undefined) return { addresses, pod: traits };
  const node = view.get('Node', '', pod.spec?.nodeName ?? '');
  return { addresses, machine: node?.metadata.labels ?? {} };
}

/** Dual-stack sockets report IPv4 addresses as `::ffff:10.0.0.1`. */
export const plainAddress = (text: string): Address | undefined =>
  parseAddress(text.replace(/^::ffff:(?=\d+\.)/i, ''));

// Warns of oddly spelled IP addresses in networking kinds, and of host names in place of addresses. Pure.

import type { Endpoints, EndpointSubset, Node } from 'kubernetes-types/core/v1.d.ts';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';
import type { NetworkPolicy, NetworkPolicyPeer } from 'kubernetes-types/networking/v1.d.ts';
import { addressWarnings, rangeWarnings } from './address-warnings.ts';
import type { Warnings } from './deprecated-names.ts';

/** Whether the labels mark an object written by an endpoint controller, which always uses canonical addresses. */
const isKept = (labels: Readonly<Record<string, string>> = {}): boolean =>
  labels['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller' ||
  ['endpointslice-controller.k8s.io', 'endpointslicemirroring-controller.k8s.io'].includes(
    labels['endpointslice.kubernetes.io/managed-by'] ?? '',
  );

export function endpointsWarnings({ metadata, subsets = [] }: Readonly<Endpoints>): Warnings {
  if (isKept(metadata?.labels)) return [];
  const lists = ['addresses', 'notReadyAddresses'] as const;
  const ofSubset = (subset: EndpointSubset, path: string): Warnings =>
    lists.flatMap((list) =>
      (subset[list] ?? []).flatMap(({ ip }, i) => addressWarnings(ip, `${path}.${list}[${i}].ip`)),
    );
  return subsets.flatMap((subset, i) => ofSubset(subset, `subsets[${i}]`));
}

export function sliceWarnings(slice: Readonly<Partial<EndpointSlice>>, isNew: boolean): Warnings {
  const { metadata, addressType, endpoints = [] } = slice;
  const named =
    isNew && addressType === 'FQDN' ? ['spec.addressType: FQDN endpoints are deprecated'] : [];
  if (isKept(metadata?.labels)) return named;
  const odd = endpoints.flatMap(({ addresses }, i) =>
    (addresses ?? []).flatMap((text, j) =>
      addressWarnings(text, `endpoints[${i}].addresses[${j}]`),
    ),
  );
  return [...named, ...odd];
}

export function networkPolicyWarnings({ spec }: Readonly<NetworkPolicy>): Warnings {
  const ofPeers = (peers: readonly NetworkPolicyPeer[] | undefined, path: string): Warnings =>
    (peers ?? []).flatMap(({ ipBlock }, i) => [
      ...rangeWarnings(ipBlock?.cidr, `${path}[${i}].ipBlock.cidr`),
      ...(ipBlock?.except ?? []).flatMap((text, j) =>
        rangeWarnings(text, `${path}[${i}].ipBlock.except[${j}]`),
      ),
    ]);
  return [
    ...(spec?.ingress ?? []).flatMap(({ from }, i) => ofPeers(from, `spec.ingress[${i}].from`)),
    ...(spec?.egress ?? []).flatMap(({ to }, i) => ofPeers(to, `spec.egress[${i}].to`)),
  ];
}

export const nodeWarnings = ({ spec = {} }: Readonly<Node>): Warnings => [
  ...(spec.configSource === undefined ? [] : ['spec.configSource: the feature is removed']),
  ...((spec.externalID ?? '') === ''
    ? []
    : ['spec.externalID: this field is deprecated, and is unused by Kubernetes']),
  ...(spec.podCIDRs ?? []).flatMap((range, i) => rangeWarnings(range, `spec.podCIDRs[${i}]`)),
];

interface Balanced {
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly { ip?: string }[] } };
}

/** Warns of the load balancer addresses in the status of a Service or an Ingress. */
export const balancerWarnings = ({ status }: Readonly<Balanced>): Warnings =>
  (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }, i) =>
    addressWarnings(ip, `status.loadBalancer.ingress[${i}]`),
  );

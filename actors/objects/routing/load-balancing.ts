// Which controller assigns the addresses of a Service of type LoadBalancer, and which addresses it requests. Pure.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { sameJson } from '../../kinds/values/canonical-json.ts';
import { parseAddress, formatAddress } from '../../values/cidr.ts';
import type { ZoneNetwork } from './zone-network.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** The loadBalancerClass of Services that get their addresses from Skein, regardless of the zone's settings. */
const OWN_CLASS = 'skein.dev/load-balancer';

/** The annotation by which a cloud's controller recognises its Services, if they name no class. */
const CLOUD_TYPE = 'service.beta.kubernetes.io/aws-load-balancer-type';
const CLOUD_TYPES: readonly string[] = ['external', 'nlb-ip'];

/**
 * The annotations with which users request addresses from common load balancers. Each has one address, or one per
 * family.
 */
const ADDRESS_ANNOTATIONS = [
  'metallb.io/loadBalancerIPs',
  'metallb.universe.tf/loadBalancerIPs',
  'kube-vip.io/loadbalancerIPs',
];

/** Whether an API client wrote the Service's load balancer addresses. Skein's own writes are not in `managedFields`. */
function isWrittenByOthers({ metadata, status }: Stored<'Service'>): boolean {
  if ((status?.loadBalancer?.ingress ?? []).length === 0) return false;
  return (metadata.managedFields ?? []).some(
    ({ fieldsV1 }) =>
      (fieldsV1 as Record<string, Record<string, unknown>> | undefined)?.['f:status']?.[
        'f:loadBalancer'
      ] !== undefined,
  );
}

/** Whether another controller assigns this Service's addresses, in which case Skein leaves them alone. */
export function isLeftToOthers(
  service: Stored<'Service'>,
  { loadBalancers }: Pick<ZoneNetwork, 'loadBalancers'>,
): boolean {
  const named = service.spec?.loadBalancerClass;
  if (named !== undefined) return named !== OWN_CLASS;
  const cloud = service.metadata.annotations?.[CLOUD_TYPE] ?? '';
  return loadBalancers === 'others' || CLOUD_TYPES.includes(cloud) || isWrittenByOthers(service);
}

/** The addresses that a Service requests in `spec.loadBalancerIP`, or in the annotations of MetalLB and kube-vip. */
export function wantedAddresses({ metadata, spec }: Stored<'Service'>): readonly string[] {
  const texts = [
    spec?.loadBalancerIP,
    ...ADDRESS_ANNOTATIONS.map((key) => metadata.annotations?.[key]),
  ];
  return texts
    .flatMap((text) => (text ?? '').split(','))
    .flatMap((text) => parseAddress(text.trim()) ?? [])
    .map(formatAddress);
}

const SHARING_ANNOTATIONS = [
  'metallb.io/allow-shared-ip',
  'metallb.universe.tf/allow-shared-ip',
  'lbipam.cilium.io/sharing-key',
];

/** Services with the same key agree to share an address. */
export const sharingKeyOf = ({ metadata }: Readonly<Service>): string | undefined =>
  SHARING_ANNOTATIONS.map((name) => metadata?.annotations?.[name]).find(Boolean);

/** Why a Service cannot share the address of `holder`; undefined if it can. */
export function sharingProblem(
  service: Stored<'Service'>,
  holder: Stored<'Service'>,
): string | undefined {
  const key = sharingKeyOf(service);
  const isNeighbour = service.metadata.namespace === holder.metadata.namespace;
  if (key !== sharingKeyOf(holder) || (key === undefined && !isNeighbour)) {
    return `to share it, give both the same annotation ${SHARING_ANNOTATIONS[0]}`;
  }
  const [own = [], other = []] = [service, holder].map(({ spec }) =>
    spec?.ports?.map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`),
  );
  const common = own.find((port) => other.includes(port));
  if (common !== undefined) return `both have the port ${common}`;
  // One machine holds the address, and with the policy Local it needs pods of both Services.
  const [isLocal, isHolderLocal] = [service, holder].map(
    ({ spec }) => spec?.externalTrafficPolicy === 'Local',
  );
  const hasSamePods =
    isNeighbour && sameJson(service.spec?.selector ?? {}, holder.spec?.selector ?? {});
  return isLocal === isHolderLocal && (!isLocal || hasSamePods)
    ? undefined
    : 'to share it, both need the externalTrafficPolicy Cluster, or Local with the same pods';
}

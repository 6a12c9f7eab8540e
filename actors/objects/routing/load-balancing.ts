// Whose work the addresses of a Service of type LoadBalancer are, and which ones it asks for. Pure.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { parseAddress, formatAddress } from '../../values/cidr.ts';
import type { ZoneNetwork } from './zone-network.ts';

/** The class of Services that get their addresses here, whatever the zone's settings say. */
const OWN_CLASS = 'skein.dev/load-balancer';

/** By which a cloud's own program knows its Services, if they name no class. */
const CLOUD_TYPE = 'service.beta.kubernetes.io/aws-load-balancer-type';
const CLOUD_TYPES: readonly string[] = ['external', 'nlb-ip'];

/** As people write them for the usual programs. Each has one address, or one of each family. */
const WISHES = [
  'metallb.io/loadBalancerIPs',
  'metallb.universe.tf/loadBalancerIPs',
  'kube-vip.io/loadbalancerIPs',
];

/** Whether a client wrote the addresses. What the cluster itself writes is not in `managedFields`. */
function isWrittenByOthers({ metadata, status }: Readonly<Service>): boolean {
  if ((status?.loadBalancer?.ingress ?? []).length === 0) return false;
  return (metadata?.managedFields ?? []).some(
    ({ fieldsV1 }) =>
      (fieldsV1 as Record<string, Record<string, unknown>> | undefined)?.['f:status']?.[
        'f:loadBalancer'
      ] !== undefined,
  );
}

/** Another program gives this Service its addresses, so nobody here touches them. */
export function isLeftToOthers(
  service: Readonly<Service>,
  { loadBalancers }: Pick<ZoneNetwork, 'loadBalancers'>,
): boolean {
  const named = service.spec?.loadBalancerClass;
  if (named !== undefined) return named !== OWN_CLASS;
  const cloud = service.metadata?.annotations?.[CLOUD_TYPE] ?? '';
  return loadBalancers === 'others' || CLOUD_TYPES.includes(cloud) || isWrittenByOthers(service);
}

/** In `spec.loadBalancerIP`, or in the annotations of MetalLB and kube-vip. */
export function wantedAddresses({ metadata, spec }: Readonly<Service>): readonly string[] {
  const texts = [spec?.loadBalancerIP, ...WISHES.map((key) => metadata?.annotations?.[key])];
  return texts
    .flatMap((text) => (text ?? '').split(','))
    .flatMap((text) => parseAddress(text.trim()) ?? [])
    .map(formatAddress);
}

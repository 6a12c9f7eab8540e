// Selects the Services and EndpointSlices that this machine proxies. Others are left to the proxy that their
// `service-proxy-name` label names. Pure.

import { wantsVirtualIp } from '../../../kinds/core/service-annotations.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { slicesOfService } from '../../../objects/routing/service-slices.ts';

/** Another service proxy claims Services with this label. */
const PROXY_LABEL = 'service.kubernetes.io/service-proxy-name';
/** EndpointSlices with this label are only used for DNS and for virtual IPs. */
const HEADLESS_LABEL = 'service.kubernetes.io/headless';

export interface ProxiedService {
  readonly service: Stored<'Service'>;
  readonly slices: readonly Stored<'EndpointSlice'>[];
}

/** Undefined if there is no such Service, or another proxy handles it. */
export function proxiedService(
  view: Pick<ObjectView, 'get' | 'listSelected'>,
  namespace: string,
  name: string,
): ProxiedService | undefined {
  const service = view.get('Service', namespace, name);
  if (service === undefined || hasLabel(service, PROXY_LABEL)) return undefined;
  const slices = slicesOfService(view, namespace, name).filter(
    (slice) =>
      !hasLabel(slice, PROXY_LABEL) &&
      (wantsVirtualIp(service) || !hasLabel(slice, HEADLESS_LABEL)),
  );
  return { service, slices };
}

/** Whether another proxy handles the Service with this cluster IP. */
export const isProxiedByOthers = (
  view: Pick<ObjectView, 'listLeadingTo'>,
  address: string,
): boolean =>
  view.listLeadingTo('Service', { address }).some((service) => hasLabel(service, PROXY_LABEL));

const hasLabel = ({ metadata }: Pick<Stored<'Service'>, 'metadata'>, label: string): boolean =>
  metadata.labels?.[label] !== undefined;

// Which Services and slices this machine leads connections to. Others are left to the program that their label names. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { slicesOfService } from '../../../objects/routing/service-slices.ts';

/** Whoever leads to Services by a program of their own claims them by this. */
const PROXY_LABEL = 'service.kubernetes.io/service-proxy-name';
/** Such slices only give names their addresses. */
const HEADLESS_LABEL = 'service.kubernetes.io/headless';

export interface LedService {
  readonly service: Stored<'Service'>;
  readonly slices: readonly Stored<'EndpointSlice'>[];
}

/** Undefined where there is no such Service, or another program leads to it. */
export function ledService(
  view: Pick<ObjectView, 'get' | 'listSelected'>,
  namespace: string,
  name: string,
): LedService | undefined {
  const service = view.get('Service', namespace, name);
  if (service === undefined || hasLabel(service, PROXY_LABEL)) return undefined;
  const slices = slicesOfService(view, namespace, name).filter(
    (slice) => !hasLabel(slice, PROXY_LABEL) && !hasLabel(slice, HEADLESS_LABEL),
  );
  return { service, slices };
}

/** Whether another program leads to the Service with this cluster address. */
export const isLedByOthers = (view: Pick<ObjectView, 'listLeadingTo'>, address: string): boolean =>
  view.listLeadingTo('Service', { address }).some((service) => hasLabel(service, PROXY_LABEL));

const hasLabel = ({ metadata }: Pick<Stored<'Service'>, 'metadata'>, label: string): boolean =>
  metadata?.labels?.[label] !== undefined;

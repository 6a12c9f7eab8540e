// The Services that select a workload's pods, and the URLs that lead to those Services.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { idOf, subjectOf } from '../objects.ts';
import type { HttpRoute, Routing, ServedUrl } from '../urls.ts';
import { loadBalancerUrls, routedUrls } from '../urls.ts';
import type { Workload } from '../workloads.ts';
import { templateOf } from './configuration.ts';

export function servicesOf(workload: Workload, all: Iterable<Service>): readonly Service[] {
  const labels = [templateOf(workload), ...workload.pods.map(({ pod }) => pod)].map(
    ({ metadata }) => metadata?.labels ?? {},
  );
  return [...all].filter(({ spec }) => {
    const selector = Object.entries(spec?.selector ?? {});
    return selector.length > 0 && labels.some((own) => selector.every(([k, v]) => own[k] === v));
  });
}

/** Each URL once. */
export function addressesOf(services: readonly Service[], routing: Routing): readonly ServedUrl[] {
  const ids = new Set(services.map((service) => idOf(subjectOf('Service', service))));
  const routed = routedUrls(routing).filter((url) =>
    url.services.some((one) => ids.has(idOf(one))),
  );
  const all = [...routed, ...services.flatMap(loadBalancerUrls)];
  return [...new Map(all.map((address) => [address.url, address])).values()];
}

/** The Gateways that the routes are attached to, as `NAMESPACE/NAME`. */
export const gatewaysOf = (routes: readonly HttpRoute[]): readonly string[] => [
  ...new Set(
    routes.flatMap(({ metadata, spec }) =>
      (spec?.parentRefs ?? [])
        .filter(({ kind = 'Gateway' }) => kind === 'Gateway')
        .map(({ namespace = metadata?.namespace, name }) => `${namespace}/${name}`),
    ),
  ),
];

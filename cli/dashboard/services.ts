// Services with their addresses, ports and ready endpoints.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Subject } from '../../actors/objects/health/finding.ts';
import { subjectOf, type AnyObject } from './objects.ts';
import { zoneOf } from './zones.ts';

export interface EndpointSlice extends AnyObject {
  readonly endpoints?:
    | readonly {
        readonly addresses: readonly string[];
        readonly conditions?: { readonly ready?: boolean };
        readonly targetRef?: { readonly name?: string };
      }[]
    | null;
}

export interface ServiceRow {
  readonly subject: Subject;
  readonly type: string;
  readonly addresses: readonly string[];
  readonly ports: readonly string[];
  /** Undefined for a Service of type ExternalName, and while the EndpointSlices are unknown. */
  readonly endpoints: { readonly ready: number; readonly all: number } | undefined;
}

const externalAddresses = ({ status }: Service): readonly string[] =>
  (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => hostname ?? ip ?? []);

/** Such as `80 → 8080` and `53/UDP`. */
export const portTexts = ({ spec }: Service): readonly string[] =>
  (spec?.ports ?? []).map(({ port, protocol = 'TCP', targetPort = port, nodePort }) =>
    [
      protocol === 'TCP' ? port : `${port}/${protocol}`,
      targetPort === port ? '' : ` → ${targetPort}`,
      nodePort === undefined ? '' : ` (node port ${nodePort})`,
    ].join(''),
  );

/** Whether each endpoint is ready, by `NAMESPACE/SERVICE`. A pod with two IP families counts once. */
function endpointsOf(slices: readonly EndpointSlice[]): Map<string, Map<string, boolean>> {
  const services = new Map<string, Map<string, boolean>>();
  for (const slice of slices) {
    const { namespace, labels } = slice.metadata ?? {};
    const key = `${namespace}/${labels?.['kubernetes.io/service-name']}`;
    const endpoints = services.get(key) ?? new Map<string, boolean>();
    services.set(key, endpoints);
    for (const { addresses, conditions, targetRef } of slice.endpoints ?? []) {
      const id = `${zoneOf(slice)}/${targetRef?.name ?? addresses[0]}`;
      endpoints.set(id, conditions?.ready !== false);
    }
  }
  return services;
}

export function serviceRows(
  services: readonly Service[],
  slices: readonly EndpointSlice[] | undefined,
): readonly ServiceRow[] {
  const known = endpointsOf(slices ?? []);
  return services.map((service) => {
    const subject = subjectOf('Service', service);
    const { type = 'ClusterIP', clusterIP, externalName } = service.spec ?? {};
    const states = [...(known.get(`${subject.namespace}/${subject.name}`)?.values() ?? [])];
    const isHeadless = clusterIP === 'None';
    const own = isHeadless ? undefined : (externalName ?? clusterIP);
    return {
      subject,
      type: isHeadless ? 'Headless' : type,
      addresses: [...externalAddresses(service), ...(own === undefined ? [] : [own])],
      ports: portTexts(service),
      endpoints:
        slices === undefined || type === 'ExternalName'
          ? undefined
          : { ready: states.filter(Boolean).length, all: states.length },
    };
  });
}

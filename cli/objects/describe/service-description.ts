// Describes a Service: its addresses, and the endpoints behind them.

import type { Client } from '../../client/client.ts';
import { mapText, orNone, type Description, type Line } from '../../output/outline.ts';
import type { Service, ServicePort } from 'kubernetes-types/core/v1.d.ts';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';

function portText({ name, port, targetPort, nodePort, protocol }: ServicePort): string {
  const label = name === undefined ? '' : `${name} `;
  const node = nodePort === undefined ? '' : `, node port ${nodePort}`;
  return `${label}${port}/${protocol ?? 'TCP'} to ${orNone(targetPort)}${node}`;
}

function endpointLines(slices: readonly EndpointSlice[]): readonly string[] {
  return slices.flatMap(({ endpoints, ports }) =>
    (endpoints ?? []).flatMap(({ addresses, conditions, nodeName, targetRef }) =>
      addresses.map((address) => {
        const all = (ports ?? []).map(({ port }) => port).join(',');
        const state = conditions?.ready === false ? ', not ready' : '';
        return `${address}:${all} (${orNone(targetRef?.name)} on ${orNone(nodeName)}${state})`;
      }),
    ),
  );
}

/** Describes a Service, without the metadata and events that all kinds share. */
export async function serviceDescription(client: Client, service: Service): Promise<Description> {
  const { metadata, spec = {} } = service;
  const labelSelector = `kubernetes.io/service-name=${metadata?.name ?? ''}`;
  const slices = await client.api
    .endpointSlices(metadata?.namespace ?? '')
    .list({ query: { labelSelector } });
  const endpoints = endpointLines(slices);
  const virtualIps = metadata?.annotations?.['skein.dev/virtual-ip-addresses'];
  const facts: readonly Line[] = [
    ['Selector', mapText(spec.selector)],
    ['Type', orNone(spec.type)],
    ['Cluster IP', orNone(spec.clusterIP)],
    ...(virtualIps === undefined ? [] : [['Virtual IP', virtualIps] as const]),
    ['Ports', (spec.ports ?? []).map(portText).join('\n')],
    ['Session affinity', orNone(spec.sessionAffinity)],
    ['Endpoints', endpoints.length === 0 ? '<none>' : endpoints.join('\n')],
  ];
  return { facts, sections: [] };
}

// Describes a node: its capacity, what is allocated, and to which pods.

import type { Client } from '../../client/client.ts';
import { zoneOf } from '../../client/zones/zone-choice.ts';
import { conditionsText } from './conditions.ts';
import {
  formatSection,
  mapText,
  orNone,
  type Description,
  type Line,
} from '../../output/outline.ts';
import type { Node, Pod, Taint } from 'kubernetes-types/core/v1.d.ts';

const taintText = ({ key, value, effect }: Taint): string =>
  `${key}${value === undefined || value === '' ? '' : `=${value}`}:${effect}`;

const requestsOf = (pod: Pod, resource: string): string => {
  const containers = pod.spec?.containers ?? [];
  const requests = containers.flatMap(({ resources }) => resources?.requests?.[resource] ?? []);
  return requests.length === 0 ? '0' : requests.join('+');
};

/** Describes a node, without the metadata and events that all kinds share. */
export async function nodeDescription(client: Client, node: Node): Promise<Description> {
  const { metadata = {}, spec = {}, status = {} } = node;
  const fieldSelector = `spec.nodeName=${metadata.name ?? ''}`;
  const listed = await client.api.pods('').list({ query: { fieldSelector } });
  // Another zone may have a node of the same name.
  const zone = zoneOf({ metadata });
  const items = listed.filter((pod) => zone === '' || zoneOf({ metadata: pod.metadata }) === zone);
  const taints = (spec.taints ?? []).map(taintText);
  const { addresses = [], capacity, allocatable, nodeInfo } = status;
  const facts: readonly Line[] = [
    ['Taints', taints.length === 0 ? '<none>' : taints.join('\n')],
    ['Unschedulable', String(spec.unschedulable === true)],
    [
      'Addresses',
      addresses.map(({ type, address }) => `${type} ${address}`).join('\n') || '<none>',
    ],
    ['Capacity', mapText(capacity)],
    ['Allocatable', mapText(allocatable)],
    ['System', mapText(nodeInfo && { ...nodeInfo })],
  ];
  const rows = items.map((pod) => [
    orNone(pod.metadata?.namespace),
    orNone(pod.metadata?.name),
    orNone(pod.status?.phase),
    requestsOf(pod, 'cpu'),
    requestsOf(pod, 'memory'),
  ]);
  const header = ['NAMESPACE', 'NAME', 'STATUS', 'CPU REQUESTS', 'MEMORY REQUESTS'];
  const pods = formatSection(`Pods (${items.length})`, rows.length === 0 ? [] : [header, ...rows]);
  return { facts, sections: [conditionsText({ status: { ...status } }), pods] };
}

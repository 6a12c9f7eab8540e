// Describes an object of any kind: its metadata, the details of its kind, and its events.

import type { Client } from '../../client/client.ts';
import { formatValue } from '../../output/object-output.ts';
import type { Resource } from '../../client/resources.ts';
import type { ApiObject } from '../../client/watch.ts';
import { nodeDescription } from './node-description.ts';
import type { Description, Line } from '../../output/outline.ts';
import { ageText, formatOutline, formatSection, mapText, orNone } from '../../output/outline.ts';
import { podDescription } from './pod-description.ts';
import { serviceDescription } from './service-description.ts';
import { workloadDescription } from './workload-description.ts';
import type { Stored } from '../../../actors/index.ts';

/** The most events that are shown; the newest ones are kept. */
const EVENTS_LIMIT = 50;
/** This annotation is only for `apply`. */
const HIDDEN_ANNOTATION = 'kubectl.kubernetes.io/last-applied-configuration';

function metadataLines({ metadata }: ApiObject): readonly Line[] {
  const { [HIDDEN_ANNOTATION]: _, ...annotations } = metadata?.annotations ?? {};
  const owner = metadata?.ownerReferences?.find(({ controller }) => controller === true);
  return [
    ['Name', orNone(metadata?.name)],
    ...(metadata?.namespace === undefined ? [] : [['Namespace', metadata.namespace] as const]),
    ['Labels', mapText(metadata?.labels)],
    ['Annotations', mapText(annotations)],
    ['Created', orNone(metadata?.creationTimestamp)],
    ...(metadata?.deletionTimestamp === undefined
      ? []
      : [['Ends by', metadata.deletionTimestamp] as const]),
    ...(owner === undefined ? [] : [['Controlled by', `${owner.kind}/${owner.name}`] as const]),
  ];
}

const timeOf = ({ lastTimestamp, eventTime, metadata }: Stored<'Event'>): string =>
  lastTimestamp ?? eventTime ?? metadata?.creationTimestamp ?? '';

async function eventsText(client: Client, { metadata, kind }: ApiObject): Promise<string> {
  const uid = metadata?.uid;
  const fieldSelector = `involvedObject.kind=${kind ?? ''},involvedObject.uid=${uid ?? ''}`;
  const items = await client.api
    .events(metadata?.namespace ?? '')
    .list({ query: { fieldSelector } });
  if (items.length === 0) return 'Events:  <none>\n';
  const now = client.clock.wallMs();
  const newest = [...items].sort((a, b) => (timeOf(a) < timeOf(b) ? -1 : 1)).slice(-EVENTS_LIMIT);
  return formatSection('Events', [
    ['TYPE', 'REASON', 'AGE', 'FROM', 'MESSAGE'],
    ...newest.map((event) => [
      orNone(event.type),
      orNone(event.reason),
      ageText(timeOf(event), now) + ((event.count ?? 1) > 1 ? ` (x${event.count})` : ''),
      orNone(event.source?.component || event.reportingComponent),
      orNone(event.message).trim(),
    ]),
  ]);
}

/** For kinds without a description of their own: everything except metadata. */
function anyText(object: ApiObject): string {
  const { apiVersion: _, kind: __, metadata: ___, ...rest } = object;
  return Object.keys(rest).length === 0 ? '' : formatValue(rest, 'yaml');
}

async function describeKind(client: Client, object: ApiObject): Promise<Description> {
  switch (object.kind) {
    case 'Pod':
      return podDescription(object);
    case 'Deployment':
    case 'ReplicaSet':
      return workloadDescription(object);
    case 'Service':
      return serviceDescription(client, object as object);
    case 'Node':
      return nodeDescription(client, object as object);
    default:
      return { facts: [], sections: [anyText(object)] };
  }
}

/** Returns the whole description. */
export async function describeObject(
  client: Client,
  resource: Resource,
  read: ApiObject,
): Promise<string> {
  const object: ApiObject = { ...read, kind: resource.kind };
  const { facts, sections } = await describeKind(client, object);
  const events = resource.kind === 'Event' ? '' : await eventsText(client, object);
  return [formatOutline([...metadataLines(object), ...facts]), ...sections, events]
    .filter((text) => text !== '')
    .join('\n');
}

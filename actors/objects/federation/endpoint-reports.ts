// The report in which a zone describes the endpoints of a spread Service to the other zones. Pure.
//
//   /skein/zones/counts/paris/shop/services/db    {"ready":1,…,"endpoints":{"groups":[…],"pods":[…]}}

import { z } from 'zod';
import type { KeyValue, StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { lastingContainers } from '../../kinds/pod/lasting-containers.ts';
import { listeningPortsOf } from '../../kinds/pod/listening-ports.ts';
import { canonicalJson } from '../../kinds/values/canonical-json.ts';
import { hash32 } from '../../kinds/values/stable-hash.ts';
import type { ObjectView } from '../objects.ts';
import type { ZoneNetwork } from '../routing/zone-network.ts';
import { podAtAddress } from './local-endpoints.ts';
import { countsKey, readReport } from './zone-records.ts';

/** The most groups, and the most pods, in one report. */
export const REPORTED_LIMIT = 256;
const REPORT_LIMIT_BYTES = 192 * 1024;
const PORTS_LIMIT = 100;
/** A pod with more bytes of labels is described without labels, so that no pod selector matches it. */
const LABELS_LIMIT_BYTES = 16 * 1024;

const portSchema = z.object({
  name: z.string().max(63),
  protocol: z.enum(['TCP', 'UDP', 'SCTP']),
  port: z.int().min(1).max(65_535),
});
const portsSchema = z.array(portSchema).max(PORTS_LIMIT);
type ReportedPort = z.infer<typeof portSchema>;

export const labelsSchema = z
  .record(z.string(), z.string())
  .refine((labels) => JSON.stringify(labels).length <= LABELS_LIMIT_BYTES);

/** What network policies need to know about a pod. */
export const podDescriptionSchema = z.object({
  /** Absent for an endpoint that selectors never match, such as a `hostNetwork` pod or an external address. */
  labels: labelsSchema.optional(),
  /** Set for a pod whose labels are not disclosed, so that rules that deny can still apply to it. */
  isForeignPod: z.literal(true).optional(),
  /** The ports that the pod's containers declare, and those on which its machine has seen it listen. */
  declared: portsSchema,
});
export type PodDescription = z.infer<typeof podDescriptionSchema>;

/** Endpoints that network policies cannot tell apart, such as the pods of one ReplicaSet. */
const groupSchema = podDescriptionSchema.extend({
  id: z.int(),
  /** The endpoints' port for each port of the Service, by the name of the Service's port. */
  served: portsSchema,
});
export type EndpointGroup = z.infer<typeof groupSchema>;

/** A pod that has a DNS name of its own below the Service's. */
const podSchema = z.object({
  name: z.string().regex(/^[a-z0-9.-]{1,253}$/),
  hostname: z
    .string()
    .regex(/^[a-z0-9-]{1,63}$/)
    .optional(),
  isReady: z.boolean(),
  group: z.int(),
});

const reportSchema = z.object({
  groups: z.array(groupSchema).max(REPORTED_LIMIT),
  pods: z.array(podSchema).max(REPORTED_LIMIT),
  /** Set if endpoints were left out because of the limits. */
  isTruncated: z.literal(true).optional(),
});
export type EndpointReport = z.infer<typeof reportSchema>;

const recordSchema = z.object({
  ready: z.number(),
  /** Without a ready pod: how many terminating ones still serve. */
  draining: z.number().optional(),
  endpoints: reportSchema.optional().catch(undefined),
});
type ServiceRecord = z.infer<typeof recordSchema>;

/** Records are read for every connection, and change only with the pods. */
const parsed = new WeakMap<KeyValue, ServiceRecord>();

/** What a zone has reported about a Service. An invalid record counts as one without endpoints. */
export function serviceRecordOf(
  records: Pick<StoreView, 'get'>,
  zone: string,
  namespace: string,
  name: string,
): ServiceRecord {
  const kv = records.get(countsKey(zone, { resource: 'services', namespace, name }));
  if (kv === undefined) return { ready: 0 };
  const record = parsed.get(kv) ?? readReport(records, kv.key, recordSchema) ?? { ready: 0 };
  parsed.set(kv, record);
  return record;
}

const validPorts = (ports: readonly unknown[]): ReportedPort[] =>
  ports.flatMap((port) => portSchema.safeParse(port).data ?? []).slice(0, PORTS_LIMIT);

export function describePod(pod: Stored<'Pod'>): PodDescription {
  const { metadata, spec } = pod;
  const written = lastingContainers(spec).flatMap(({ ports = [] }) =>
    ports.map(({ name = '', protocol = 'TCP', containerPort: port }) => ({ name, protocol, port })),
  );
  const observed = listeningPortsOf(pod)
    .filter(
      ({ port, protocol }) =>
        !written.some((one) => one.port === port && one.protocol === protocol),
    )
    .map(({ port, protocol }) => ({ name: '', protocol, port }));
  const declared = validPorts([...written, ...observed]);
  const labels = labelsSchema.safeParse(metadata.labels ?? {}).data;
  if (spec?.hostNetwork === true) return { declared };
  return labels === undefined ? { isForeignPod: true, declared } : { labels, declared };
}

type View = Pick<ObjectView, 'getByUid' | 'list' | 'podsOnNode'>;
type Slice = Stored<'EndpointSlice'>;

interface DescribedEndpoint {
  readonly endpoint: Slice['endpoints'][number];
  /** The pod, which a hand-written slice may take from any namespace. */
  readonly pod: Stored<'Pod'> | undefined;
  readonly group: EndpointGroup;
}

const descriptions = new WeakMap<Stored<'Pod'>, PodDescription & { readonly id: number }>();

/** Pods of other namespaces are not described, because the other zones may not have those namespaces. */
export function groupOf(
  pod: Stored<'Pod'> | undefined,
  namespace: string,
): Omit<EndpointGroup, 'served'> {
  if (pod === undefined) return { id: 0, declared: [] };
  if (pod.metadata.namespace !== namespace) return { id: 1, isForeignPod: true, declared: [] };
  return descriptions.getOrInsertComputed(pod, () => {
    const description = describePod(pod);
    return { ...description, id: hash32(canonicalJson(description)) };
  });
}

export const describeEndpoints = (
  view: View,
  network: ZoneNetwork,
  namespace: string,
  slices: readonly Slice[],
): readonly DescribedEndpoint[] =>
  slices.flatMap(({ endpoints, ports = [] }) => {
    const served = validPorts(
      ports.map(({ name = '', protocol = 'TCP', port }) => ({ name, protocol, port })),
    );
    return endpoints.map((endpoint) => {
      const uid = endpoint.targetRef?.uid;
      const pod =
        uid === undefined
          ? podAtAddress(view, network, endpoint.addresses[0] ?? '')
          : view.getByUid('Pod', uid);
      return { endpoint, pod, group: { ...groupOf(pod, namespace), served } };
    });
  });

/** Only a port of the Service has a name, which may be empty. */
export type ReachablePort = Omit<ReportedPort, 'name'> & { readonly name?: string };

/** The ports at which other zones can reach a single pod: those of the Service and those that the pod declares. */
export function reachablePorts({ served, declared }: EndpointGroup): readonly ReachablePort[] {
  const others = declared
    .filter(
      (one) => !served.some(({ port, protocol }) => one.port === port && one.protocol === protocol),
    )
    .map(({ protocol, port }) => ({ protocol, port }));
  return [...served, ...others].filter(({ protocol }) => protocol !== 'SCTP');
}

export function reportEndpoints(
  view: View,
  network: ZoneNetwork,
  { metadata, spec }: Stored<'Service'>,
  slices: readonly Slice[],
): EndpointReport {
  const { namespace } = metadata;
  const groups = new Map<number, EndpointGroup>();
  const pods = new Map<string, EndpointReport['pods'][number]>();
  let bytes = 0;
  const report = () => ({
    groups: [...groups.values()].sort((a, b) => a.id - b.id),
    pods: [...pods.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
  });
  for (const { endpoint, pod, group } of describeEndpoints(view, network, namespace, slices)) {
    const { hostname, conditions } = endpoint;
    const name = pod?.metadata.namespace === namespace ? pod.metadata.name : undefined;
    const hasName = spec?.clusterIP === 'None' || hostname !== undefined;
    const given = { name, hostname, isReady: conditions?.ready !== false, group: group.id };
    const named = hasName && !pods.has(name ?? '') ? podSchema.safeParse(given).data : undefined;
    const isNew = !groups.has(group.id);
    if (isNew) bytes += JSON.stringify(group).length;
    if (named !== undefined) bytes += JSON.stringify(named).length;
    const size = Math.max(groups.size + Number(isNew), pods.size + Number(named !== undefined));
    if (size > REPORTED_LIMIT || bytes > REPORT_LIMIT_BYTES) {
      return { ...report(), isTruncated: true };
    }
    if (isNew) groups.set(group.id, group);
    if (named !== undefined) pods.set(named.name, named);
  }
  return report();
}

// The metadata stored for a pod for as long as it has logs: its names, labels and owners. Pure.

import { z } from 'zod';
import type { Stored } from '../../kinds/kinds.ts';
import { uidOfNamespace } from '../../objects/namespace-uid.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';

const owner = z.object({ kind: z.string(), name: z.string() });

export const podRecord = z.object({
  uid: z.string(),
  /** The Events of a namespace, and the failed requests of a Service, are stored like the log of a pod. */
  what: z.enum(['logs', 'events', 'requests']),
  namespace: z.string(),
  /** Distinguishes a namespace from a later namespace of the same name. */
  namespaceUid: z.string(),
  name: z.string(),
  labels: z.record(z.string(), z.string()),
  /** The pod's chain of owners, nearest first: ReplicaSet, Deployment. */
  owners: z.array(owner),
  /** The pod's logs must not leave this machine. */
  staysHere: z.boolean().optional(),
});
export type PodRecord = Readonly<z.infer<typeof podRecord>>;

type Owner = Readonly<z.infer<typeof owner>>;
type View = Pick<ObjectView, 'get' | 'getByUid'>;

/** Kinds that have a controller themselves. */
const OWNED_OWNERS = ['ReplicaSet', 'Job'] as const;

function ownersOf({ metadata }: Stored<'Pod'>, view: View): readonly Owner[] {
  const first = metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (first === undefined) return [];
  const kind = OWNED_OWNERS.find((one) => one === first.kind);
  const above = kind && view.getByUid(kind, first.uid)?.metadata.ownerReferences;
  const second = above?.find(({ controller }) => controller === true);
  return [first, ...(second === undefined ? [] : [second])].map((one) => ({
    kind: one.kind,
    name: one.name,
  }));
}

const COPIES_KEY = 'skein.dev/log-copies';
const EVENTS = 'events-';

export function recordOfPod(pod: Stored<'Pod'>, view: View): PodRecord {
  const { uid, namespace, name, labels = {}, annotations } = pod.metadata;
  const { [COPIES_KEY]: copies = '1' } = annotations ?? {};
  return {
    uid,
    what: 'logs',
    namespace,
    namespaceUid: uidOfNamespace(view, namespace),
    name,
    labels,
    owners: [...ownersOf(pod, view)],
    // Any other value, such as "no", also turns replication off.
    ...(copies !== '1' && { staysHere: true }),
  };
}

/** Owners and namespaces may be deleted before their pods. What was recorded about them is retained. */
export const mergeRecords = (before: PodRecord, now: PodRecord): PodRecord => ({
  ...now,
  namespaceUid: now.namespaceUid === '' ? before.namespaceUid : now.namespaceUid,
  owners: now.owners.length < before.owners.length ? before.owners : now.owners,
});

/** All Events of a namespace go into one log. */
export function recordOfEvents(namespace: string, view: View): PodRecord {
  const namespaceUid = uidOfNamespace(view, namespace);
  const uid = `${EVENTS}${namespaceUid === '' ? namespace : namespaceUid}`;
  return { uid, what: 'events', namespace, namespaceUid, name: '', labels: {}, owners: [] };
}

/** The log is named after the Service, and belongs to the workloads of its pods, so that searches for those find it. */
export function recordOfRequests(
  namespace: string,
  service: string,
  podNames: readonly string[],
  view: View,
): PodRecord {
  const namespaceUid = uidOfNamespace(view, namespace);
  const workloads = podNames
    .flatMap((name) => view.get('Pod', namespace, name) ?? [])
    .flatMap((pod) => ownersOf(pod, view).slice(-1));
  const { metadata, spec } = view.get('Service', namespace, service) ?? {};
  return {
    uid: `${EVENTS}requests-${hash64(`${namespaceUid}/${namespace}/${service}`)}`,
    what: 'requests',
    namespace,
    namespaceUid,
    name: service,
    labels: { ...metadata?.labels, ...spec?.selector },
    owners: [...new Map(workloads.map((one) => [`${one.kind}/${one.name}`, one])).values()],
  };
}

const ACCESS = `${EVENTS}access-`;

/** A Service's access log is among the logs of its pods. */
export const asAccessLog = (requests: PodRecord): PodRecord => ({
  ...requests,
  uid: `${ACCESS}${hash64(requests.uid)}`,
  what: 'logs',
});

export const isAccessLog = (uid: string): boolean => uid.startsWith(ACCESS);

/** Whether the peer writes this log itself. It is not replicated. */
export const isOfEvents = (uid: string): boolean => uid.startsWith(EVENTS);

/**
 * The workload that the logs are charged to in the archive's budget: all pods of a workload count as one. An access log
 * is its own holder, or visitors could push out what the pods have logged.
 */
export const holderOf = ({ uid, namespaceUid, what, owners, name }: PodRecord): string => {
  if (isAccessLog(uid)) return [namespaceUid, 'access', name].join('/');
  const { kind, name: by } = owners.at(-1) ?? { kind: what, name };
  return [namespaceUid, kind, by].join('/');
};

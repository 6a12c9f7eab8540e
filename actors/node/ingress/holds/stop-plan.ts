// Decides what happens before a deleted pod is stopped: nothing, a drain, or a hold until its successor answers. Pure.

import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import type { StoreView } from '../../../../consensus/index.ts';
import {
  DEFAULT_HOLD_SECONDS,
  holdSecondsOf,
  restartsWith,
} from '../../../kinds/core/service-annotations.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { COMPOSE_PROJECT_LABEL, isComposePod } from '../../../kinds/pod/compose-pod.ts';
import { isPodLive, isPodReady, isPodTerminating } from '../../../kinds/pod/pod-status.ts';
import { isSingleWriter } from '../../../kinds/pod/single-writer.ts';
import { matchesLabels, selectorOfLabels } from '../../../kinds/values/label-selectors.ts';
import { ownZone } from '../../../objects/federation/charter.ts';
import { primaryOf } from '../../../objects/federation/primary-record.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { SERVICE_LABEL } from '../../../objects/routing/service-slices.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import { hasEnded, moveRecords } from '../../../objects/storage/volume-moves.ts';
import type { RemoteZones } from '../../routing/federation/remote-zones.ts';
import { LIST_LIMIT, type Hold, type StoppingPod } from './hold-protocol.ts';
import { claimUsers } from '../../../objects/storage/claim-users.ts';
import { type HttpRoutes } from '../../../objects/ingress/http-routes.ts';

type Pod = Stored<'Pod'>;
type Service = Stored<'Service'>;

export interface StopSources {
  readonly view: ObjectView;
  readonly records: StoreView;
  readonly remoteZones: Pick<RemoteZones, 'zones' | 'aliases'>;
}

export type StopPlan =
  /** Other pods get the new requests, or none will. `isLast`: new requests keep coming to this one. */
  | { readonly type: 'drain'; readonly isLast: boolean }
  | { readonly type: 'hold'; readonly hold: Omit<Hold, 'id' | 'remainingMs'> };

const nameOf = ({ metadata }: Service): string => metadata.name;

export function servicesOfPod(view: ObjectView, { metadata }: Pod): readonly Service[] {
  const names = view
    .listLeadingTo('EndpointSlice', { pod: metadata.uid })
    .filter((slice) => slice.metadata.namespace === metadata.namespace)
    .map((slice) => slice.metadata.labels?.[SERVICE_LABEL] ?? '');
  return [...new Set(names)]
    .flatMap((name) => view.get('Service', metadata.namespace, name) ?? [])
    .slice(0, LIST_LIMIT);
}

/** The names of the Services that restart with one of these. */
export const clientsOf = (
  view: ObjectView,
  namespace: string,
  services: readonly string[],
): readonly string[] =>
  view
    .list('Service', namespace)
    .filter((service) => restartsWith(service).some((other) => services.includes(other)))
    .map(nameOf)
    .filter((name) => !services.includes(name))
    .slice(0, LIST_LIMIT);

function withAllClients(
  view: ObjectView,
  namespace: string,
  services: readonly string[],
): readonly string[] {
  const clients = clientsOf(view, namespace, services);
  return clients.length === 0
    ? services
    : withAllClients(view, namespace, [...services, ...clients]);
}

/** The template of the pod that will take this one's place; undefined if none will, or its controller is unknown. */
function successorTemplate(view: ObjectView, pod: Pod): PodTemplateSpec | undefined {
  const { kind, uid = '' } = controllerOf(pod) ?? {};
  if (kind === 'DaemonSet') {
    const set = view.getByUid(kind, uid);
    return set === undefined || isEnding(set) ? undefined : set.spec?.template;
  }
  if (kind !== 'ReplicaSet' && kind !== 'ReplicationController' && kind !== 'StatefulSet')
    return undefined;
  const set = view.getByUid(kind, uid);
  const owner = set && controllerOf(set);
  const workload = owner?.kind === 'Deployment' ? view.getByUid('Deployment', owner.uid) : set;
  if (workload === undefined || isEnding(workload)) return undefined;
  const { replicas = 1, template } = workload.spec ?? {};
  const first = (workload as Stored<'StatefulSet'>).spec?.ordinals?.start ?? 0;
  const index = kind === 'StatefulSet' ? Number(/\d+$/.exec(pod.metadata.name)?.[0]) - first : 0;
  return index < replicas ? template : undefined;
}

/** Those of the pod's Services that its successor will serve. */
export function servicesOfSuccessor(
  view: ObjectView,
  pod: Pod,
  names: readonly string[],
): readonly Service[] {
  const template = successorTemplate(view, pod);
  if (template === undefined) return [];
  // A StatefulSet adds labels of its own, by which a Service can select one pod.
  const added = Object.entries(pod.metadata.labels ?? {}).filter(([key]) =>
    /^(statefulset\.kubernetes\.io|apps\.kubernetes\.io)\//.test(key),
  );
  const labels = { ...Object.fromEntries(added), ...template.metadata?.labels };
  return names
    .flatMap((name) => view.get('Service', pod.metadata.namespace, name) ?? [])
    .filter(({ spec }) => matchesLabels(selectorOfLabels(spec?.selector), labels));
}

const livePodsOf = (view: ObjectView, { metadata, spec }: Service): readonly Pod[] =>
  view.listSelected('Pod', metadata.namespace, selectorOfLabels(spec?.selector)).filter(isPodLive);

function hasReadyPod({ view, remoteZones }: StopSources, service: Service): boolean {
  const { namespace, name } = service.metadata;
  return (
    livePodsOf(view, service).some(isPodReady) ||
    remoteZones.zones({ namespace, service: name }).some(({ pods }) => pods > 0)
  );
}

/** No request depends on a worker that accepts no connections. */
export const mayHaveClients = (pod: Pod, ports: readonly number[] | undefined): boolean =>
  ports?.length !== 0 ||
  pod.spec?.hostNetwork === true ||
  (pod.spec?.containers ?? []).some((container) => (container.ports ?? []).length > 0);

/** Undefined if the pod can stop at once. */
export function planStop(
  sources: StopSources,
  pod: Pod,
  { isRouted, hasRoutes, ports }: StoppingPod,
): StopPlan | undefined {
  const { view } = sources;
  const { namespace, uid, labels = {} } = pod.metadata;
  const own = servicesOfPod(view, pod);
  const isLast = !own.some((service) => hasReadyPod(sources, service));
  const drain = isRouted ? ({ type: 'drain', isLast } as const) : undefined;
  if (!isLast || !isPodReady(pod) || !(isRouted || mayHaveClients(pod, ports))) return drain;
  const awaited = servicesOfSuccessor(view, pod, own.map(nameOf)).map(nameOf);
  const services = withAllClients(view, namespace, awaited).slice(0, LIST_LIMIT);
  const limits = own.flatMap((service) => holdSecondsOf(service) ?? []);
  const limitMs = (limits.length === 0 ? DEFAULT_HOLD_SECONDS : Math.min(...limits)) * 1_000;
  const project = labels[COMPOSE_PROJECT_LABEL];
  // Any part of an application may depend on its database. A stateless pod may have unrelated neighbours.
  const concernsAll = project !== undefined || isSingleWriter(pod) || claimNamesOf(pod).length > 0;
  const hasEffect = isRouted || (hasRoutes && concernsAll) || services.length > awaited.length;
  if (awaited.length === 0 || limitMs === 0 || !hasEffect) return drain;
  // The endpoints of replicas that stop at the same time lag behind, and would be taken for the successor.
  const siblings = own
    .flatMap(({ spec }) => view.listSelected('Pod', namespace, selectorOfLabels(spec?.selector)))
    .filter(isPodTerminating)
    .map(({ metadata }) => metadata.uid);
  return {
    type: 'hold',
    hold: {
      limitMs,
      services,
      ...(concernsAll && { project: project ?? '' }),
      awaited: awaited.map((service) => ({ service, ports: ports ?? [] })),
      stopped: [...new Set([uid, ...siblings])].slice(0, LIST_LIMIT),
    },
  };
}

/** Whether the successor fits on no machine, and neither a move of its volumes nor the end of their other pods would change that. */
export function isSuccessorStuck(
  { view, records }: StopSources,
  services: readonly Service[],
): boolean {
  const namespace = services[0]?.metadata.namespace ?? '';
  const primary = primaryOf(records, namespace);
  const leavesZone =
    primary !== undefined && (primary.move !== undefined || primary.zone !== ownZone(records));
  const moves = [...moveRecords.list(records, `${namespace}/`).values()];
  const pods = services.flatMap((service) => livePodsOf(view, service));
  return (
    !leavesZone &&
    moves.every(hasEnded) &&
    pods.length > 0 &&
    !pods.some((pod) => claimUsers(view, namespace, claimNamesOf(pod)).some(isPodTerminating)) &&
    pods.every(
      ({ status }) => findCondition(status?.conditions, 'PodScheduled')?.reason === 'Unschedulable',
    )
  );
}

const USUAL_RESPONSE_TIMEOUT_SECONDS = 60;
const RESPONSE_WAIT_LIMIT_SECONDS = 300;

/**
 * How long a pod whose new requests go to others may finish those that it has. The proxy sends an unanswered GET again
 * when its pod ends. So a Compose service's pod outlasts the route's timeout, after which no such request is left.
 */
export function drainTimeoutMs(view: ObjectView, pod: Pod, routes: HttpRoutes | undefined): number {
  const { namespace, deletionGracePeriodSeconds: grace = 0 } = pod.metadata;
  const isHurried = grace < (pod.spec?.terminationGracePeriodSeconds ?? 0);
  if (!isComposePod(pod) || isHurried) return grace * 1_000;
  const services = servicesOfPod(view, pod).map(nameOf);
  const timeouts = (routes?.hosts ?? [])
    .flatMap((host) => host.routes)
    .filter(({ backends }) =>
      backends.some((one) => one.namespace === namespace && services.includes(one.service)),
    )
    .map(({ settings }) => settings.answerSeconds ?? USUAL_RESPONSE_TIMEOUT_SECONDS);
  // The last request may have come a moment after the deletion.
  const seconds = Math.min(RESPONSE_WAIT_LIMIT_SECONDS, Math.max(0, ...timeouts)) + 2;
  return Math.max(grace, seconds) * 1_000;
}

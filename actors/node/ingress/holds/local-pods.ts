// The part of a hold that concerns this node's pods: whether new ones listen yet, and the restart of clients.

import type { Clock } from '../../../../runtime/index.ts';
import { restartsWith } from '../../../kinds/core/service-annotations.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import type { ListeningPort } from '../../../kinds/pod/listening-ports.ts';
import { isPodLive, isPodReady } from '../../../kinds/pod/pod-status.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import type { Objects } from '../../../objects/objects.ts';
import { LIST_LIMIT, type AwaitedService, type HoldResponse } from './hold-protocol.ts';
import { hasLocalEndpoint } from './service-readiness.ts';
import { mayHaveClients, servicesOfPod } from './stop-plan.ts';

type Pod = Stored<'Pod'>;
type Restarted = NonNullable<HoldResponse['restarted']>;

/** A program chooses such a port at random, so its successor has another. */
const FIRST_EPHEMERAL_PORT = 32_768;
/** A new version may not open every port of the old one. After this long, one is enough. */
const ALL_PORTS_TIMEOUT_MS = 10_000;
/** The controllers that replace a deleted pod. */
const REPLACING = ['ReplicaSet', 'ReplicationController', 'StatefulSet', 'DaemonSet'];
/** For how many deleted pods the hold is remembered. */
const RESTARTS_LIMIT = 1_000;

export interface LocalPodDependencies {
  readonly node: string;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  /** Absent if pods have no networks of their own. */
  readonly listeningPorts: ((uid: string) => Promise<readonly ListeningPort[]>) | undefined;
  readonly clock: Clock;
}

export interface LocalPods {
  /** The TCP ports on which the pod listens; undefined if that is unknown. */
  readonly portsOf: (uid: string) => Promise<readonly number[] | undefined>;
  readonly isStarting: (
    namespace: string,
    awaited: AwaitedService,
    stopped: readonly string[],
  ) => Promise<boolean>;
  /** Deletes the pods of these Services, once for each hold. Resolves with undefined if that must be tried again. */
  readonly restart: (
    holdId: string,
    namespace: string,
    clients: readonly string[],
  ) => Promise<Restarted | undefined>;
  /** Whether `restart` has deleted the pod, whose requests a hold has therefore drained. */
  readonly isRestarted: (uid: string) => boolean;
}

const hasProbe = ({ spec }: Pod): boolean =>
  (spec?.containers ?? []).some((one) => (one.readinessProbe ?? one.startupProbe) !== undefined);

const startedMsOf = ({ status }: Pod): number =>
  Date.parse(status?.containerStatuses?.[0]?.state?.running?.startedAt ?? '');

export function createLocalPods({
  node,
  objects,
  listeningPorts,
  clock,
}: LocalPodDependencies): LocalPods {
  const { view } = objects;
  /** By the uid of a deleted pod. */
  const restarts = new Map<string, Restarted[number] & { readonly holdId: string }>();
  /** `HOLD/SERVICE` for each Service whose pods were deleted, so that a repeated request spares their successors. */
  const done = new Set<string>();

  const podsOf = (namespace: string, service: string): readonly Pod[] =>
    view
      .podsOnNode(node)
      .filter((pod) => pod.metadata.namespace === namespace && isPodLive(pod))
      .filter((pod) => servicesOfPod(view, pod).some(({ metadata }) => metadata.name === service));

  const portsOf: LocalPods['portsOf'] = async (uid) => {
    const found = await listeningPorts?.(uid).catch(() => undefined);
    const tcp = found?.filter(
      ({ protocol, port }) => protocol === 'TCP' && port < FIRST_EPHEMERAL_PORT,
    );
    return tcp && [...new Set(tcp.map(({ port }) => port))].slice(0, LIST_LIMIT);
  };

  /** Without a probe, a pod is ready before its program listens. */
  async function isListening(pod: Pod, wanted: readonly number[]): Promise<boolean> {
    if (hasProbe(pod) || wanted.length === 0 || !isPodReady(pod)) return true;
    const ports = (await portsOf(pod.metadata.uid)) ?? wanted;
    const isLate = clock.wallMs() - startedMsOf(pod) > ALL_PORTS_TIMEOUT_MS;
    return isLate ? ports.length > 0 : wanted.every((port) => ports.includes(port));
  }

  async function restartService(
    holdId: string,
    namespace: string,
    service: string,
  ): Promise<boolean> {
    const isClient = restartsWith(view.get('Service', namespace, service) ?? {}).length > 0;
    if (!isClient || done.has(`${holdId}/${service}`)) return true;
    const pods = podsOf(namespace, service).filter((pod) =>
      REPLACING.includes(controllerOf(pod)?.kind ?? ''),
    );
    if (pods.length === 0) return true;
    for (const pod of pods) {
      const { uid } = pod.metadata;
      const ports = await portsOf(uid);
      // A pod that has crashed listens on nothing.
      const isAwaited = !isPodReady(pod) || mayHaveClients(pod, ports);
      restarts.set(uid, { holdId, service, uid, ...(isAwaited && { ports: ports ?? [] }) });
    }
    const current = pods.flatMap(({ metadata }) => view.getByUid('Pod', metadata.uid) ?? []);
    const deletions = current.filter(isPodLive).map((pod) => podDeletion(pod, clock.wallMs()));
    const isDeleted = deletions.length === 0 || (await objects.write(deletions)).ok;
    if (isDeleted) done.add(`${holdId}/${service}`);
    else for (const { metadata } of pods) restarts.delete(metadata.uid);
    for (const known of [restarts, done])
      for (const oldest of [...known.keys()].slice(0, -RESTARTS_LIMIT)) known.delete(oldest);
    return isDeleted;
  }

  return {
    portsOf,
    isStarting: async (namespace, { service, ports }, stopped) => {
      const pods = podsOf(namespace, service).filter(
        ({ metadata }) => !stopped.includes(metadata.uid),
      );
      if (pods.length > 0 && !hasLocalEndpoint(view, namespace, service, stopped)) return true;
      return (await Promise.all(pods.map((pod) => isListening(pod, ports)))).includes(false);
    },
    restart: async (holdId, namespace, clients) => {
      for (const service of clients)
        if (!(await restartService(holdId, namespace, service))) return undefined;
      return [...restarts.values()]
        .filter((one) => one.holdId === holdId && clients.includes(one.service))
        .map(({ holdId: _holdId, ...restarted }) => restarted);
    },
    isRestarted: (uid) => restarts.has(uid),
  };
}

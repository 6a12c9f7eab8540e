// Opens this peer's part in holds: as the coordinator for its own pods, and as the agent of other coordinators.

import type { Duplex } from 'node:stream';
import { respondToZone } from '../../../mesh/index.ts';
import { asSkeinError } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { createHoldAgent } from '../../node/ingress/holds/hold-agent.ts';
import {
  createBroadcast,
  requestFromPeer,
  type Broadcast,
} from '../../node/ingress/holds/hold-broadcast.ts';
import {
  HOLD_PROTOCOL,
  holdRequest,
  stopRequest,
  stopResponse,
} from '../../node/ingress/holds/hold-protocol.ts';
import type { HoldResponses, StoppingPod } from '../../node/ingress/holds/hold-protocol.ts';
import { createHoldTable, type HoldTable } from '../../node/ingress/holds/hold-table.ts';
import { createLocalPods } from '../../node/ingress/holds/local-pods.ts';
import { createServedProxy, type ServedProxy } from '../../node/ingress/holds/served-proxy.ts';
import { coordinateStop } from '../../node/ingress/holds/stop-coordinator.ts';
import {
  clientsOf,
  planStop,
  servicesOfPod,
  drainTimeoutMs,
} from '../../node/ingress/holds/stop-plan.ts';
import { createRemoteZones } from '../../node/routing/federation/remote-zones.ts';
import { otherZonesOf } from '../../objects/replication/spread-budget.ts';
import type { PeerParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { createCutRequests } from '../../node/ingress/holds/cut-requests.ts';
import { awaitDependents, dependentPods } from '../../node/containers/stop-order.ts';

/** How long a full peer may take beyond the pod's drain. */
const STOP_TIMEOUT_MS = 10_000;

type Pod = Stored<'Pod'>;

export interface RequestHolds
  extends Pick<HoldTable, 'entries'>, Pick<ServedProxy, 'attach' | 'show'> {
  /** For a deleted pod of this node: see `ContainersArgs.drain`. */
  readonly drain: (pod: Pod) => Promise<boolean> | undefined;
  /** Whether this peer coordinates a hold. Planned work must not stop it then: nobody would restart the clients. */
  readonly isCoordinating: () => boolean;
  readonly send: Broadcast['toAllZones'];
  /** Undefined for an invalid request, or one about a namespace that the zone does not share. */
  readonly answerZone: (zone: string, request: unknown) => Promise<HoldResponses | undefined>;
  readonly close: () => void;
}

export function openRequestHolds(node: string, ports: PeerPorts, parts: PeerParts): RequestHolds {
  const { clock, random, log } = ports;
  const { system, mesh, store, objects, federation, fullPeer, work } = parts;
  const { view } = objects;
  const sources = { view, records: store.view, remoteZones: createRemoteZones(store, federation) };
  const proxy = createServedProxy(work?.proxy, clock);
  const table = createHoldTable({ ...sources, proxy, clock, spawn: system.spawn });
  const pods = createLocalPods({
    node,
    objects,
    clock,
    listeningPorts: work?.driver.listeningPorts,
  });
  const sendRequest = ports.api.requestProxy;
  const cuts = createCutRequests(clock);
  const answer = createHoldAgent({
    ...sources,
    node,
    proxy,
    table,
    pods,
    cuts,
    sendRequest,
    clock,
  });
  const broadcast = createBroadcast({ mesh, federation, records: store.view, answer, clock });
  const closing = new AbortController();
  const coordinator = {
    ...sources,
    send: broadcast.toAllZones,
    routes: proxy.routes,
    onCut: cuts.add,
    clock,
    random,
    signal: closing.signal,
  };
  const logFailure = (error: unknown): void =>
    log.warn('failed to hold requests', { why: asSkeinError(error).message });
  const coordinated = new Set<Promise<unknown>>();

  /** Resolves with whether Services no longer route to the pod, or requests wait for its successor. */
  async function stop(pod: Pod, stopping: StoppingPod): Promise<boolean> {
    const plan = planStop(sources, pod, stopping);
    if (plan === undefined) return false;
    const mayStop = coordinateStop(coordinator, pod, plan);
    const ended = mayStop.then(({ released }) => released).catch(logFailure);
    if (plan.type === 'hold') coordinated.add(ended);
    void ended.then(() => coordinated.delete(ended));
    await mayStop;
    return true;
  }

  async function stopThroughFullPeer(deleted: Pod, pod: StoppingPod): Promise<boolean> {
    const withinMs = drainTimeoutMs(view, deleted, proxy.routes()) + STOP_TIMEOUT_MS;
    const request = { ask: { step: 'stop', pod }, answer: stopResponse, withinMs };
    const response = await requestFromPeer({ mesh, clock }, fullPeer?.peer() ?? '', request);
    return response.ok && response.value.isDrained;
  }

  function drainRequests(pod: Pod): Promise<boolean> | undefined {
    const { namespace, uid } = pod.metadata;
    if (pods.isRestarted(uid)) return Promise.resolve(true);
    const services = servicesOfPod(view, pod).map(({ metadata }) => metadata.name);
    if (services.length === 0) return undefined;
    const hasRoutes = proxy.sectionsOf(namespace).length > 0;
    if (!hasRoutes && clientsOf(view, namespace, services).length === 0) return undefined;
    const stopping = {
      uid,
      hasRoutes,
      isRouted: proxy.sectionsOf(namespace, services).length > 0,
    };
    if (fullPeer === undefined && planStop(sources, pod, stopping) === undefined) return undefined;
    return pods.portsOf(uid).then((found) =>
      (fullPeer === undefined ? stop : stopThroughFullPeer)(pod, {
        ...stopping,
        ...(found && { ports: found }),
      }),
    );
  }

  async function answerPeer(peer: string, header: unknown): Promise<unknown> {
    const { name, isLight } = mesh.member(peer)?.facts ?? {};
    const stopping = stopRequest.safeParse(header).data?.pod;
    if (stopping === undefined) {
      const request = holdRequest.safeParse(header).data;
      return isLight === true || request === undefined ? undefined : answer(request);
    }
    const pod = view.getByUid('Pod', stopping.uid);
    const isOwn = pod?.metadata.deletionTimestamp !== undefined && pod.spec?.nodeName === name;
    return { isDrained: isOwn && (await stop(pod, stopping)) };
  }

  const stopServing = mesh.handleStream(HOLD_PROTOCOL, (peer, header, stream: Duplex) => {
    // The other peer may give up before the response is ready.
    stream.on('error', () => undefined);
    void answerPeer(peer, header)
      .catch(logFailure)
      .then((response) =>
        response === undefined ? stream.destroy() : respondToZone(stream, response),
      );
  });

  return {
    entries: table.entries,
    attach: proxy.attach,
    show: proxy.show,
    isCoordinating: () => coordinated.size > 0,
    send: broadcast.toAllZones,
    drain: (pod) =>
      dependentPods(view, pod).length === 0
        ? drainRequests(pod)
        : awaitDependents(view, pod, clock).then(async () => (await drainRequests(pod)) ?? false),
    answerZone: async (zone, header) => {
      const isShared = (namespace: string): boolean =>
        otherZonesOf(store.view, namespace).includes(zone);
      const request = holdRequest.safeParse(header).data;
      if (request === undefined) return undefined;
      if (request.step !== 'pauses')
        return isShared(request.namespace) ? broadcast.toZone(request) : undefined;
      const { responses, missing } = await broadcast.toZone(request);
      const shared = responses.map(({ state, pauses = [] }) => ({
        state,
        pauses: pauses.filter(({ namespace }) => isShared(namespace)),
      }));
      return { responses: shared, missing };
    },
    close: () => {
      closing.abort();
      stopServing();
    },
  };
}

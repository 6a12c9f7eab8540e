// Composes one peer: the same parts over real adapters in production and over simulated ones in tests.
//
//   start: mesh -> Raft log -> write guard -> migrations -> node -> features, in the order of features.ts
//          -> duties -> API server
//   stop:  at a shutdown of the machine, pods stop ->
//          features are warned -> leadership is transferred -> features depart -> actors -> features, in reverse
//          -> mesh -> Raft log

import type { ExtraResources } from '../api/extra-resources.ts';
import { failed, type Clock, type ActorRef } from '../../runtime/index.ts';
import type { ApiHandler } from '../api/api-server.ts';
import type { ApiCounters } from '../api/options.ts';
import { haltAllPods } from '../node/containers/found-pods.ts';
import type { MachineSurvey } from '../node/health/machine-survey.ts';
import type { PodStreams } from '../objects/containers/pod-streams.ts';
import type { ObjectView } from '../objects/objects.ts';
import { createServiceClient } from '../objects/routing/services/service-client.ts';
import type { CallService } from '../objects/routing/services/service-client.ts';
import type { LeafSource } from '../promql/leaf.ts';
import { createPeerApi } from './api-server.ts';
import type { OpenedPeer, RunningPeer, StartedFeature } from './feature.ts';
import { openLogSearch } from './logs/feature.ts';
import { openRequestHolds } from './ingress/request-holds.ts';
import { FEATURES } from './features.ts';
import { startMeasuring, type Measuring } from './metrics/measuring.ts';
import { openNode, runningNode, type OpenedNode } from './open-node.ts';
import { handOver, logFailedStop, openZone, stillOpening, type LateParts } from './open-zone.ts';
import { ownDuties } from './own-duties.ts';
import { balancerActor } from '../zone/duties/balancer-actor.ts';
import { dutyActor, type DutyMessage } from '../zone/duties/duty-actor.ts';
import type { DutyDefinition } from '../zone/duties/duty.ts';
import type { OpenedParts, PeerParts } from '../resources/peer-parts.ts';
import { supervision } from './supervision.ts';
import type { PeerOptions } from './peer-options.ts';
import type { PeerPorts } from './peer-ports.ts';
import { withTimeouts } from './port-timeouts.ts';
import { migrateStoredData } from './upgrade/stored-data.ts';
import { waitForAdmission } from './witness.ts';
import { createPeerWriteGuard } from './write-guard.ts';

/** A hanging `nft` or proxy must not keep a peer from stopping. */
const DEPARTURE_TIMEOUT_MS = 5_000;
/** Nor must a hanging engine. This is a little more than both stages of containers-shutdown.ts can take. */
const SHUTDOWN_TIMEOUT_MS = 135_000;

export interface Peer extends PeerParts {
  readonly gateway: ApiHandler;
  readonly streams: PodStreams;
  /** The API resources of the features. */
  readonly resources: ExtraResources;
  /**
   * Resolves once the zone has this peer's Node, or has admitted a witness. Resolves with false if the peer ended
   * before.
   */
  readonly registered: Promise<boolean>;
  /**
   * If the machine shuts down, takes it out of service, stops its pods and resolves with true. `stop` does that too; an
   * earlier call lets the pods use the API meanwhile.
   */
  readonly prepareShutdown: () => Promise<boolean>;
  /** Ends everything that runs in this process. Pods continue unless `endPods` is set. */
  readonly stop: (options?: { readonly endPods: boolean }) => Promise<void>;
}

/**
 * Opens the log, joins the mesh, registers the Node and starts to work. Rejects as openZoneLog and Transport.start do,
 * and resolves with undefined if `signal` was aborted first. In both cases everything is closed again.
 */
export async function startPeer(options: PeerOptions, ports: PeerPorts): Promise<Peer | undefined> {
  const opened: (() => Promise<void>)[] = [];
  let peer: Peer | undefined;
  try {
    peer = await compose(options, withTimeouts(ports), opened);
  } finally {
    if (peer === undefined) for (const close of opened) await close();
  }
  return peer;
}

/** Starts the actors that compete for this peer's duties, and the one that spreads them over the zone. */
function spawnDuties(
  { system, mesh, store }: Pick<OpenedParts, 'system' | 'mesh' | 'store'>,
  definitions: readonly DutyDefinition[],
  leaseMs: number | undefined,
): void {
  const duties = new Map<string, ActorRef<DutyMessage>>();
  for (const duty of definitions) {
    const args = { definition: duty, store, mesh, leaseMs };
    const actor = system.spawn(`duty-${duty.name}`, dutyActor, args, supervision);
    if (duty.isMovable === true) duties.set(duty.name, actor);
  }
  system.spawn('balancer', balancerActor, { duties, store, mesh }, supervision);
}

async function compose(
  options: PeerOptions,
  ports: PeerPorts,
  opened: (() => Promise<void>)[],
): Promise<Peer | undefined> {
  const { clock, random, log } = ports;
  const closing = new AbortController();
  options.signal?.addEventListener('abort', () => closing.abort(), { once: true });
  const known: LateParts & { ask?: CallService; streams?: PodStreams } = {};
  const ask: CallService = (request) =>
    known.ask?.(request) ?? Promise.resolve(failed(stillOpening()));
  const lateStreams: OpenedPeer['streams'] = {
    logs: (...asked) => known.streams?.logs(...asked) ?? Promise.resolve(failed(stillOpening())),
    connect: (...asked) =>
      known.streams?.connect(...asked) ?? Promise.resolve(failed(stillOpening())),
  };
  const series = (): LeafSource => measuring.series;
  const zone = await openZone(options, ports, known, ask, opened);
  const { parts: zoneParts, admission, authorization, convert, extensions, webhooks } = zone;
  const { mesh, store, objects } = zoneParts;
  const openedPeer: OpenedPeer = {
    options,
    ports,
    parts: zoneParts,
    authorization,
    ask,
    convert,
    series,
    streams: lateStreams,
    logSearch: () => logSearch,
    api: () => gateway,
  };
  const duties = FEATURES.flatMap((feature) => feature.duties?.(openedPeer) ?? []);
  known.writeGuard = createPeerWriteGuard({
    store,
    objects,
    authorization,
    duties,
    // A returning peer is identified by its Node until it has gossiped its name.
    publishedName: (peer) => mesh.member(peer)?.facts.name ?? nodeNameOf(objects.view, peer),
    clock,
    log: log.child({ part: 'judge' }),
  });
  await migrateStoredData(zoneParts, ports, closing.signal);
  if (closing.signal.aborted) return undefined;
  await options.onParts?.(zoneParts);

  const openedNode = await openNode(options, ports, zoneParts, closing.signal);
  if (openedNode === undefined) return undefined;
  const { work, access, streams } = openedNode;
  const parts = { ...zoneParts, work };
  known.streams = streams;
  const calling = { view: objects.view, streams, clock, random };
  known.ask = createServiceClient({ ...calling, sawCertificate: extensions.sawCertificate });
  const registered = work?.registered ?? waitForAdmission(parts, ports, closing.signal);
  const counters = (): ApiCounters => gateway.counters();
  const measuring: Measuring = startMeasuring(options, ports, { ...parts, webhooks, counters });

  const node = runningNode(options.name, parts, openedNode);
  const logSearch = openLogSearch(options.name, parts, node, clock);
  const survey = (): Promise<Partial<MachineSurvey>> => surveyOf(features);
  const running = {
    options,
    ports,
    parts,
    authorization,
    node,
    access,
    streams,
    logSearch,
    measuring,
    holds: openRequestHolds(options.name, ports, parts),
    ask,
    extensions,
    counters,
    survey,
  };
  const features: readonly StartedFeature[] = FEATURES.flatMap(
    (feature) => feature.start?.(running) ?? [],
  );
  const mayHoldDuties = options.safeMode === undefined && parts.fullPeer === undefined;
  if (mayHoldDuties) spawnDuties(parts, ownDuties(duties, options), options.timeouts?.dutyLeaseMs);
  const resources = features.flatMap((feature) => feature.resources ?? []);
  const { onUserWrite } = features.find((feature) => feature.onUserWrite !== undefined) ?? {};
  const gateway: ApiHandler = createPeerApi(
    running,
    { admission, authorization, convert, ask, onUserWrite },
    resources,
  );
  for (const feature of features) feature.onApi?.(gateway);
  let shutdown: Promise<boolean> | undefined;
  const prepareShutdown = (): Promise<boolean> => (shutdown ??= shutDownFeatures(features, ports));
  const stop: Peer['stop'] = async ({ endPods } = { endPods: false }) => {
    const isShutdown = !endPods && (await prepareShutdown());
    closing.abort();
    await stopPeer(running, openedNode, features, { endPods, isShutdown }, zone.leaveLog);
    await zone.close();
  };
  return { ...parts, gateway, streams, resources, registered, prepareShutdown, stop };
}

async function surveyOf(features: readonly StartedFeature[]): Promise<Partial<MachineSurvey>> {
  const survey: Partial<MachineSurvey> = {};
  for (const feature of features) Object.assign(survey, await feature.survey?.());
  return survey;
}

/** Resolves with whether the machine shuts down. If that is unknown, the pods keep running, as for a restart. */
async function shutDownFeatures(
  features: readonly StartedFeature[],
  { machine, clock }: PeerPorts,
): Promise<boolean> {
  if ((await machine.isShuttingDown?.().catch(() => false)) !== true) return false;
  const steps = features.flatMap((feature) => feature.shutDown?.() ?? []);
  await allWithin(steps, SHUTDOWN_TIMEOUT_MS, clock);
  return true;
}

async function stopPeer(
  { ports, parts }: RunningPeer,
  { access, fencing, streams }: OpenedNode,
  features: readonly StartedFeature[],
  { endPods, isShutdown }: { readonly endPods: boolean; readonly isShutdown: boolean },
  leaveLog: () => Promise<void>,
): Promise<void> {
  const { system, zoneLog } = parts;
  for (const feature of features.toReversed()) feature.prepareStop?.();
  if (endPods) fencing?.zoneFence.stop();
  else await fencing?.depart(isShutdown);
  await handOver(zoneLog, ports.clock);
  await leaveLog();
  if (!endPods) {
    const departures = features.flatMap((feature) => feature.depart?.() ?? []);
    await allWithin(departures, DEPARTURE_TIMEOUT_MS, ports.clock);
  }
  await system.stop();
  if (endPods && access !== undefined) await haltAllPods(access.driver, ports.log);
  for (const feature of features.toReversed()) {
    await Promise.resolve(feature.stop?.({ endPods })).catch(logFailedStop(ports.log));
  }
  streams.close();
}

const allWithin = (
  steps: readonly Promise<void>[],
  timeoutMs: number,
  clock: Clock,
): Promise<void> =>
  new Promise((done) => {
    const timer = clock.setTimer(timeoutMs, done);
    void Promise.all(steps).then(() => {
      timer.cancel();
      done();
    });
  });

const nodeNameOf = (view: Pick<ObjectView, 'list'>, peer: string): string | undefined =>
  view.list('Node').find(({ metadata }) => metadata.annotations?.['skein.dev/peer-id'] === peer)
    ?.metadata.name;

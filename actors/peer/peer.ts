// Composes one peer: the same parts over real adapters in production and over simulated ones in tests.
//
//   system
//   ├─ mesh            the members of the cluster
//   ├─ zone-log        this peer's replica of the zone's log
//   ├─ fence           the lease for the single-writer pods of this node *
//   ├─ containers      runs the pods bound to this node *
//   ├─ routing         listens for Services *
//   ├─ doctor          reports on this peer to other peers' doctors
//   ├─ load            publishes the machine's load
//   ├─ event-loop      measures the delay of this process
//   ├─ node-lifecycle  marks lost nodes while this peer leads the zone
//   ├─ silence         times their silence while this peer leads the zone
//   └─ duty-NAME       one for each singleton duty of the zone; runs it if this peer holds its lock **
//
//   * not at a witness, which only stores the log, votes, and serves the API
//   ** at a witness only those that a zone of witnesses needs
//
// In safe mode, `safe-mode` replaces `containers`, `routing` and the duties.

import type { PeerOptions } from './peer-options.ts';
import type { PeerPorts } from './peer-ports.ts';
import type { OpenedParts, PeerParts } from './peer-parts.ts';
import {
  NEWEST_LEVEL,
  openZoneLog,
  replicaProtocol,
  snapshotsProtocol,
  speaks,
} from '../../consensus/index.ts';
import type { Proposal, ProposalJudge, ZoneLog } from '../../consensus/index.ts';
import { createMesh } from '../../mesh/index.ts';
import { createActorSystem, failed, SkeinError } from '../../runtime/index.ts';
import type { Clock } from '../../runtime/index.ts';
import { haltAllPods } from '../node/containers/found-pods.ts';
import { createExtensionMemory } from '../node/health/extension-memory.ts';
import { copiesProtocol } from '../node/logs/replicas/replica-protocol.ts';
import { leadGuests } from '../node/routing/federation/remote-connections.ts';
import { createPolicyJudge } from '../node/routing/policies/policy-evaluator.ts';
import { createAuthorization } from '../api/authorization/authorizer.ts';
import { takeGuestWrites } from '../api/federation/remote-writes.ts';
import { createGateway } from '../api/api-server.ts';
import type { Gateway } from '../api/api-server.ts';
import type { GatewayCounters } from '../api/options.ts';
import { parsedObjectsWithin } from '../objects/store/object-cache.ts';
import { createSealingStore, openedTransaction } from '../objects/store/sealing/sealing-store.ts';
import { createObjects } from '../objects/store/object-store.ts';
import type { WebhookCall } from '../admission/webhooks/webhook-call.ts';
import type { Objects, ObjectView } from '../objects/objects.ts';
import type { LeafSource } from '../promql/leaf.ts';
import type { PodStreams } from '../objects/containers/pod-streams.ts';
import { createServiceClient } from '../objects/routing/services/service-client.ts';
import type { AskService } from '../objects/routing/services/service-client.ts';
import { openEntrances } from '../objects/federation/cross-zone-connection.ts';
import { admitWrites } from './admitted-writes.ts';
import { startFencing } from './containers/fencing.ts';
import { createOffers } from './federation/capacity-offers.ts';
import { openTies } from './federation/open-links.ts';
import { sparingFirstRelease } from './containers/first-release-streams.ts';
import { protocolAt } from './upgrade/supported-level.ts';
import { zoneEntry } from './federation/zone-entry.ts';
import { othersInZone, peerHealth } from './peer-health.ts';
import { createPeerJudge } from './write-guard.ts';
import { openLogSearch } from './logs/feature.ts';
import { startMeasuring } from './metrics/feature.ts';
import type { Measuring } from './metrics/feature.ts';
import { spawnActors } from './peer-actors.ts';
import { startSafeNode } from './safe-mode/safe-node.ts';
import { spawnWork, takeUpWork, zoneDuties } from './peer-work.ts';
import { createRemotePodStreams, letIn } from './witness-work.ts';
import type { SecretKeyKeeping } from '../zone/pki/secret-key-distribution.ts';
import { createCharterDesk } from '../zone/federation/charter/charter-client.ts';
import { serveFollowers } from '../zone/federation/mirroring/publisher-service.ts';
import { answerOffers } from '../zone/federation/distribution/offer-cache.ts';
import { createWebhookMeter } from '../node/metrics/telemetry/peer/webhook-meter.ts';

export interface Peer extends PeerParts {
  readonly gateway: Gateway;
  readonly streams: PodStreams;
  /**
   * Resolves once the zone has this peer's Node, or has admitted a witness. Resolves with false if the peer ended
   * before.
   */
  readonly registered: Promise<boolean>;
  /** Ends everything that runs in this process. Pods continue unless `endPods` is set. */
  readonly stop: (options?: { readonly endPods: boolean }) => Promise<void>;
}

/** How long a closing leader waits for its successor. */
const HAND_OVER_MS = 1_500;

/**
 * Opens the log, joins the mesh, registers the Node and starts to work. Rejects as openZoneLog and Transport.start do,
 * and resolves with undefined if `signal` was aborted first. In both cases everything is closed again.
 */
export async function startPeer(options: PeerOptions, ports: PeerPorts): Promise<Peer | undefined> {
  const opened: (() => Promise<void>)[] = [];
  let peer: Peer | undefined;
  try {
    peer = await compose(options, ports, opened);
  } finally {
    if (peer === undefined) for (const close of opened) await close();
  }
  return peer;
}

/** Adds to `opened` how to close each part, in order, in case a later part fails. */
async function compose(
  options: PeerOptions,
  ports: PeerPorts,
  opened: (() => Promise<void>)[],
): Promise<Peer | undefined> {
  const { clock, random, log } = ports;
  const { transport, timing } = ports.mesh;
  const closing = new AbortController();
  options.signal?.addEventListener('abort', () => closing.abort(), { once: true });
  const system = createActorSystem({
    peer: transport.self,
    clock,
    random,
    log,
    dispatcher: ports.dispatcher,
    processing: ports.processing,
    onFailure: ports.onFailure,
  });
  opened.push(() => system.stop());
  const anyStreams = await createMesh({
    transport,
    signer: ports.mesh.signer,
    system,
    clock,
    log,
    addressBook: ports.mesh.addressBook,
    peers: options.introductions,
    findMember: ports.mesh.findMember,
    selfElsewhere: ports.mesh.selfElsewhere,
    facts: {
      name: options.name,
      zone: options.zone,
      labels: options.labels,
      api: options.api,
      version: options.version,
      protocol: protocolAt(NEWEST_LEVEL),
      ...(options.isWitness === true ? { isWitness: true } : { isStarting: true }),
    },
    protocols: [replicaProtocol, snapshotsProtocol, copiesProtocol],
    ...ports.mesh.revocations,
    ...(timing !== undefined && { timing }),
  });
  const mesh = sparingFirstRelease(anyStreams);
  opened.push(() => mesh.stop());
  // The log needs to know which nodes are cordoned, and reads this from its own content once it is open.
  const known: {
    objects?: Objects;
    judge?: ProposalJudge;
    secretKeys?: SecretKeyKeeping | undefined;
    ask?: AskService;
    streams?: PodStreams;
  } = {};
  const zoneLog = await openZoneLog({
    system,
    random,
    clock,
    ...ports.zoneLog,
    domain: options.labels['topology.kubernetes.io/zone'] ?? options.name,
    nameOf: (peer) => mesh.member(peer)?.facts.name ?? peer,
    isFounder: options.isFounder,
    isWitness: options.isWitness === true,
    health: peerHealth(mesh, clock),
    isWithdrawn: (peer) => isCordoned(known.objects, mesh.member(peer)?.facts.name),
    judge: (proposal) =>
      known.judge === undefined
        ? stillOpening()
        : known.judge(openedProposal(proposal, known.secretKeys)),
    joinThrough: () => othersInZone(mesh, options.zone),
  });
  opened.push(() => zoneLog.close());
  const secretKeys = ports.zoneLog.keepSecretKeys?.(zoneLog.store);
  const store =
    secretKeys === undefined ? zoneLog.store : createSealingStore(zoneLog.store, secretKeys);
  known.secretKeys = secretKeys;
  const ask: AskService = (question) =>
    known.ask?.(question) ?? Promise.resolve(failed(stillOpening()));
  const plain = createObjects(store, parsedObjectsWithin(ports.zoneLog.memory?.bytes ?? Infinity));
  const authorization = createAuthorization(plain.view);
  const extensions = createExtensionMemory(clock);
  const webhooks = createWebhookMeter();
  const onCall = (call: WebhookCall): void => {
    extensions.onCall(call);
    webhooks.record(call);
  };
  const writing = { plain, store, authorization, ask, node: options.name };
  const { objects, admission, convert } = admitWrites({ ...writing, ...extensions, onCall }, ports);
  known.objects = objects;
  const ties = openTies(ports, mesh, store);
  opened.push(() => Promise.resolve(ties.stop()));
  const charter = createCharterDesk({
    store,
    ties,
    clock,
    random,
    name: options.zone,
    entry: () => zoneEntry(store, mesh),
  });
  serveFollowers({ store, view: objects.view, ties, clock, log: log.child({ part: 'follow' }) });
  const parts: OpenedParts = {
    system,
    mesh,
    ties,
    charter,
    zoneLog,
    store,
    objects,
    secretKeys,
  };
  const offerHere = createOffers({ ...parts, clock });
  const series = (): LeafSource => measuring.series;
  const readLog: PodStreams['logs'] = (...asked) =>
    known.streams?.logs(...asked) ?? Promise.resolve(failed(stillOpening()));
  const duties = zoneDuties(options, parts, ports, clock, offerHere, ask, convert, series, readLog);
  known.judge = createPeerJudge({
    store,
    objects,
    authorization,
    duties,
    // A peer that returns after a while is known by its Node before it has sent its name.
    saidName: (peer) => mesh.member(peer)?.facts.name ?? nodeNameOf(objects.view, peer),
    clock,
    log: log.child({ part: 'judge' }),
  });
  await options.onParts?.(parts);
  const isWitness = options.isWitness === true;
  const { safeMode } = options;
  const work =
    isWitness || safeMode ? undefined : await takeUpWork(options, ports, parts, closing.signal);
  const access =
    safeMode && !isWitness
      ? await startSafeNode(options, safeMode, ports, parts, closing.signal)
      : work;
  if (access === undefined && !isWitness) return undefined;
  const fencing = access && (await startFencing(options, ports, parts, access));
  const streams = access?.streams ?? createRemotePodStreams(options, parts);
  known.streams = streams;
  const logSearch = openLogSearch(options.name, parts, work, clock);
  const calling = { view: objects.view, streams, clock, random };
  known.ask = createServiceClient({ ...calling, sawCertificate: extensions.sawCertificate });
  const registered = work?.registered ?? letIn(parts, ports, closing.signal);
  const counters = (): GatewayCounters => gateway.counters();
  const measuring: Measuring = startMeasuring(options, ports, {
    ...parts,
    work,
    webhooks,
    counters,
  });
  const { requests, print: metrics } = measuring.exposition;
  if (work !== undefined) spawnWork(options, ports, parts, work, fencing!);
  spawnActors(options, ports, parts, work, duties, { extensions, measuring, access, counters });
  const { name: node } = options;
  const judge = access?.judge ?? createPolicyJudge(objects.view, node);
  const pods = { view: objects.view, mesh, streams, judge };
  const guests = { node, records: store.view, ...pods, clock, random };
  const closeEntrances = openEntrances(ties, {
    service: leadGuests(guests),
    ...(ports.api.enter !== undefined && { api: ports.api.enter }),
  });
  const closeOffers = answerOffers({ ties, offerHere });
  const gateway: Gateway = createGateway({
    store,
    objects,
    authorization,
    admission,
    convert,
    streams,
    ties,
    reviewToken: ports.api.reviewToken,
    hasEnded: ports.api.hasEnded,
    canOpenSecrets: () => secretKeys?.isReady() ?? true,
    accountTokens: ports.api.accountTokens,
    mayLeaderBeOlder: () => !speaks(store.view, 'status-metadata'),
    extras: ports.api.extras({ ...parts, work, logSearch }),
    memoryBytes: ports.zoneLog.memory?.bytes,
    ask,
    audit: ports.api.audit,
    clock,
    random,
    log: log.child({ part: 'gateway' }),
    version: options.version,
    platform: ports.machine.platform,
    serverAddress: options.api.replace('https://', ''),
    unready: () => (store.status().leader === undefined ? 'the zone has no leader' : undefined),
    metrics,
    series: measuring.series,
    onAnswered: requests.record,
  });
  const closeWrites = takeGuestWrites(ties, gateway, log.child({ part: 'gateway' }));
  return {
    ...parts,
    work,
    logSearch,
    gateway,
    streams,
    registered,
    stop: async ({ endPods } = { endPods: false }) => {
      closing.abort();
      closeEntrances();
      closeWrites();
      closeOffers();
      if (!endPods) await fencing?.depart();
      await handOver(zoneLog, clock);
      await system.stop();
      if (endPods && access !== undefined) {
        await Promise.all([haltAllPods(access.driver), work?.proxy?.end()]);
      }
      access?.runningPods.close();
      await work?.volumes.close();
      work?.devices?.close();
      logSearch.close();
      await measuring.close();
      work?.logs?.close();
      work?.images?.close();
      await access?.driver.close();
      work?.packets?.close();
      // Without rules it is that of another peer.
      if (endPods && work?.packets !== undefined) await work.podNetwork?.remove();
      work?.podNetwork?.links.close();
      streams.close();
      ties.stop();
      await mesh.stop();
      secretKeys?.stop();
      await zoneLog.close();
    },
  };
}

/**
 * The answer to writes that arrive before the permission checks exist. That is only a moment after the log was opened.
 */
const stillOpening = (): SkeinError =>
  new SkeinError('overloaded', 'the leader of the zone is still starting: ask again');

/** What is judged is what its author wrote. */
const openedProposal = (proposal: Proposal, keys: SecretKeyKeeping | undefined): Proposal =>
  keys === undefined
    ? proposal
    : { ...proposal, transaction: openedTransaction(proposal.transaction, keys) };

/** A closing leader first lets another peer take over, if one answers soon. */
async function handOver({ store, handLeadershipOver }: ZoneLog, clock: Clock): Promise<void> {
  if (store.status().role !== 'leader' || store.status().voters.length === 1) return;
  await new Promise<void>((done) => {
    const timer = clock.setTimer(HAND_OVER_MS, done);
    const stop = store.onStatus(({ role, leader }) => {
      if (role === 'leader' || leader === undefined) return;
      timer.cancel();
      stop();
      done();
    });
    handLeadershipOver();
  });
}

const isCordoned = (objects: Objects | undefined, node: string | undefined): boolean =>
  node !== undefined && objects?.view.get('Node', '', node)?.spec?.unschedulable === true;

const nodeNameOf = (view: Pick<ObjectView, 'list'>, peer: string): string | undefined =>
  view.list('Node').find(({ metadata }) => metadata?.annotations?.['skein.dev/peer-id'] === peer)
    ?.metadata?.name;

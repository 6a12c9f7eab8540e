// Connects a peer to its zone: joins the mesh, and opens its replica of the Raft log, or its partial replica, and the
// objects in it.

import { isNodeWithdrawn } from '../kinds/core/node-status.ts';
import {
  NEWEST_LEVEL,
  openZoneLog,
  replicaProtocol,
  snapshotsProtocol,
} from '../../consensus/index.ts';
import type { Proposal, ProposalGuard, ZoneLog } from '../../consensus/index.ts';
import { createMesh, type Mesh } from '../../mesh/index.ts';
import { SkeinError, createActorSystem } from '../../runtime/index.ts';
import type { ActorSystem, Logger, Clock } from '../../runtime/index.ts';
import type { WebhookCall } from '../admission/webhooks/webhook-call.ts';
import { createAuthorization } from '../api/authorization/authorizer.ts';
import type { ApiOptions } from '../api/options.ts';
import { createExtensionMemory, type ExtensionMemory } from '../node/health/extension-memory.ts';
import { logReplicationProtocol } from '../node/logs/replicas/replica-protocol.ts';
import { createWebhookMeter } from '../node/metrics/telemetry/peer/webhook-meter.ts';
import type { Objects } from '../objects/objects.ts';
import type { CallService } from '../objects/routing/services/service-client.ts';
import { parsedObjectsWithin } from '../objects/store/object-cache.ts';
import { loadObjects } from '../objects/store/object-store.ts';
import { createSealingStore, openedTransaction } from '../objects/store/sealing/sealing-store.ts';
import { readPeer } from '../zone/pki/records.ts';
import type { SecretKeyring } from '../zone/pki/secret-key-distribution.ts';
import { admitWrites } from './admitted-writes.ts';
import type { OpenedPeer } from './feature.ts';
import { openFederation } from './federation/feature.ts';
import { openLightLog, type LightLog } from '../light-peers/light-log.ts';
import { awaitPromotion, peerTraits, readRole, type PeerRole } from './light-peers/peer-role.ts';
import { asAuthored } from '../light-peers/signed-writes.ts';
import { othersInZone, peerHealth } from './peer-health.ts';
import type { PeerOptions } from './peer-options.ts';
import type { OpenedParts } from '../resources/peer-parts.ts';
import type { PeerPorts } from './peer-ports.ts';
import { markAllMigrated, hasMigrated } from '../objects/upgrade/migration.ts';
import { MIGRATIONS } from '../resources/upgrade/migrations.ts';
import { protocolAt } from '../objects/supported-level.ts';
import { machineAccessMigration } from '../admission/machine-access/access-migration.ts';

/** The components that the Raft log needs but that are built from its own content. They are set once they exist. */
export interface LateParts {
  objects?: Objects;
  isCatchingUp?: () => boolean;
  writeGuard?: ProposalGuard;
  secretKeys?: SecretKeyring | undefined;
}

export interface OpenedZone
  extends Pick<OpenedPeer, 'convert' | 'parts'>, Pick<ApiOptions, 'admission' | 'authorization'> {
  readonly extensions: ExtensionMemory;
  readonly webhooks: ReturnType<typeof createWebhookMeter>;
  /** Call it after the peer's last write. A peer that is to become a light peer gives up its replica. */
  readonly leaveLog: () => Promise<void>;
  /** Call it after the actors have stopped. */
  readonly close: () => Promise<void>;
}

/** A part that fails to stop must not keep the others from stopping, least of all the Raft log. */
export const logFailedStop =
  (log: Logger) =>
  ({ message }: Error): void =>
    log.warn('a part of this peer did not stop cleanly', { why: message });

/** Adds a close function for each component to `opened`, in case a later component fails to open. */
export async function openZone(
  options: PeerOptions,
  ports: PeerPorts,
  known: LateParts,
  ask: CallService,
  opened: (() => Promise<void>)[],
): Promise<OpenedZone> {
  const { clock, random, log, dispatcher, processing, onFailure } = ports;
  const peer = ports.mesh.transport.self;
  const system = createActorSystem({ peer, clock, random, log, dispatcher, processing, onFailure });
  opened.push(() => system.stop());
  const role = await readRole(ports);
  const mesh = await joinMesh(options, ports, system, role);
  opened.push(() => mesh.stop().catch(logFailedStop(log)));
  const light = role.isLight
    ? await openPartialReplica(options, ports, { system, mesh }, role)
    : undefined;
  const zoneLog = light ?? (await openRaftLog(options, ports, { system, mesh }, known, role));
  const fullPeer = light?.fullPeer;
  const leaveLog = (): Promise<void> => role.leaveLog(zoneLog);
  opened.unshift(leaveLog);
  opened.push(() => zoneLog.close(), role.store);
  const secretKeys = ports.zoneLog.keepSecretKeys?.(zoneLog.store);
  const sealing =
    secretKeys === undefined ? zoneLog.store : createSealingStore(zoneLog.store, secretKeys);
  known.secretKeys = secretKeys;
  const plain = await loadObjects(
    sealing,
    ports.clock,
    parsedObjectsWithin(ports.zoneLog.memory?.bytes ?? Infinity),
  );
  const { store } = plain;
  known.isCatchingUp = plain.isCatchingUp;
  const authorization = createAuthorization(plain.view, () =>
    hasMigrated(store.view, machineAccessMigration),
  );
  const extensions = createExtensionMemory(clock);
  const webhooks = createWebhookMeter();
  const onCall = (call: WebhookCall): void => {
    extensions.onCall(call);
    webhooks.record(call);
  };
  const writing = { plain, store, authorization, ask, node: options.name };
  const { objects, admission, convert } = admitWrites({ ...writing, ...extensions, onCall }, ports);
  known.objects = objects;
  const { federation, charter } = openFederation(options, ports, {
    mesh,
    store,
    objects,
    fullPeer,
  });
  opened.push(() => Promise.resolve(federation.stop()));
  const parts = {
    system,
    mesh,
    federation,
    charter,
    zoneLog,
    fullPeer,
    store,
    objects,
    secretKeys,
  };
  const close = async (): Promise<void> => {
    federation.stop();
    await mesh.stop().catch(logFailedStop(log));
    secretKeys?.stop();
    await zoneLog.close();
    // If this fails, the peer starts in its old role, as after a crash at this point.
    await role.store().catch(logFailedStop(log));
  };
  return { parts, admission, authorization, convert, extensions, webhooks, leaveLog, close };
}

function joinMesh(
  options: PeerOptions,
  ports: PeerPorts,
  system: ActorSystem,
  role: PeerRole,
): Promise<Mesh> {
  const { clock, log } = ports;
  const { transport, timing } = ports.mesh;
  return createMesh({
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
      api: options.api(),
      version: options.version,
      protocol: protocolAt(NEWEST_LEVEL),
      ...role.facts,
      ...(options.isWitness === true ? { isWitness: true } : { isStarting: true }),
    },
    protocols: [replicaProtocol, snapshotsProtocol, logReplicationProtocol],
    ...ports.mesh.revocations,
    ...(timing !== undefined && { timing }),
  });
}

async function openPartialReplica(
  options: PeerOptions,
  { zoneLog, mesh: { signer }, clock, log }: PeerPorts,
  { system, mesh }: Pick<OpenedParts, 'mesh' | 'system'>,
  role: PeerRole,
): Promise<LightLog> {
  const own = { node: options.name, signer, onNewEpoch: role.dropPartialReplica };
  const light = await openLightLog({
    ...zoneLog,
    ...own,
    mesh,
    clock,
    log: log.child({ part: 'slice' }),
  });
  awaitPromotion(system, light.store, role);
  return light;
}

function openRaftLog(
  options: PeerOptions,
  ports: PeerPorts,
  { system, mesh }: Pick<OpenedParts, 'mesh' | 'system'>,
  known: LateParts,
  role: PeerRole,
): Promise<ZoneLog> {
  const { clock, random } = ports;
  return openZoneLog({
    system,
    random,
    clock,
    ...ports.zoneLog,
    domain: options.labels['topology.kubernetes.io/zone'] ?? options.name,
    nameOf: (peer) => mesh.member(peer)?.facts.name ?? peer,
    isFounder: options.isFounder,
    foundingWrites: [markAllMigrated(MIGRATIONS)],
    mayMigrate: options.mayMigrate,
    isWitness: options.isWitness === true,
    health: peerHealth(mesh, clock),
    isWithdrawn: (peer) => isWithdrawn(known.objects, mesh.member(peer)?.facts.name),
    judge: (proposed) => {
      if (known.writeGuard === undefined || known.isCatchingUp?.() === true) return stillOpening();
      const proposal = asAuthored(ports.mesh.signer, proposed);
      if (proposal instanceof SkeinError) return proposal;
      return known.writeGuard(openedProposal(proposal, known.secretKeys));
    },
    roles: {
      peers: () => peerTraits(mesh, options.zone),
      isAlwaysLight: (view, peer) => readPeer(view, peer)?.isEphemeral === true,
      onReleased: role.change,
    },
    joinThrough: () => othersInZone(mesh, options.zone),
  });
}

/** The error for requests that arrive in the moment between the opening of the Raft log and the rest of the peer. */
export const stillOpening = (): SkeinError =>
  new SkeinError('overloaded', 'the leader of the zone is still starting: try again');

/** The write guard checks Secrets as their author wrote them, before encryption. */
const openedProposal = (proposal: Proposal, keys: SecretKeyring | undefined): Proposal =>
  keys === undefined
    ? proposal
    : { ...proposal, transaction: openedTransaction(proposal.transaction, keys) };

/** How long a stopping leader waits for its successor. */
const HAND_OVER_TIMEOUT_MS = 1_500;

/** A leader that stops first transfers leadership, if another voter responds soon. */
export async function handOver(
  { store, handLeadershipOver }: ZoneLog,
  clock: Clock,
): Promise<void> {
  if (store.status().role !== 'leader' || store.status().voters.length === 1) return;
  await new Promise<void>((done) => {
    const timer = clock.setTimer(HAND_OVER_TIMEOUT_MS, done);
    const stop = store.onStatus(({ role, leader }) => {
      if (role === 'leader' || leader === undefined) return;
      timer.cancel();
      stop();
      done();
    });
    handLeadershipOver();
  });
}

const isWithdrawn = (objects: Objects | undefined, node: string | undefined): boolean =>
  node !== undefined && isNodeWithdrawn(objects?.view.get('Node', '', node));

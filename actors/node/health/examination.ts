// Gathers the data for `skein doctor`: asks every member for its report, many at a time and with a timeout.

import { type Migration, hasMigrated } from '../../objects/upgrade/migration.ts';
import type { BackupProblem } from '../../objects/health/backup-problem.ts';
import type { CheckResult } from '../../objects/health/finding.ts';
import { VOLUME_PACKAGES } from '../../objects/storage/volume-packages.ts';
import type { Member, Mesh, PeerId } from '../../../mesh/index.ts';
import { formatAddress, mapConcurrently } from '../../../runtime/index.ts';
import type { ActorSystem, Clock } from '../../../runtime/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { KindId, Stored } from '../../kinds/kinds.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import { REACHED } from '../../kinds/skein/alert-receiver.ts';
import { authorityProblem } from '../../objects/ingress/acme-authority.ts';
import type { ProxyReport } from '../../objects/ingress/proxy-report.ts';
import { closedNodes, closedPorts } from '../../objects/ingress/ingress-readiness.ts';
import type { ClosedNode } from '../../objects/ingress/ingress-readiness.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { holdersOf, isCutOff, isForManyNodes } from '../../objects/storage/volume-holders.ts';
import type { StoreStatus, StoreView } from '../../../consensus/index.ts';
import { AWAITING_FENCE, FENCE_UNKNOWN } from '../../kinds/pod/single-writer.ts';
import {
  degradedClaims,
  replicaPairs,
  unfitForReplicas,
} from '../../objects/storage/replicated-volumes.ts';
import type {
  DegradedClaim,
  ReplicaPair,
  UnfitNode,
} from '../../objects/storage/replicated-volumes.ts';
import { localClaims, type LocalClaim } from '../../objects/storage/lost-claims.ts';
import { publishedPorts, type ExaminedPort } from './published-ports.ts';
import { doctorProtocol, type DoctorMessage } from './doctor-actor.ts';
import { extensionServers, type ExtensionServer } from './extension-servers.ts';
import { readPeerReport, type PeerReport } from './peer-report.ts';
import { sandboxFailures, type SandboxFailure } from './sandbox-failures.ts';
import { firewallMigration } from './firewall-exceptions.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';

/** The annotation of a Node that names its peer. */
const PEER_ID = 'skein.dev/peer-id';

/** The request timeout, which allows for a relay or a link that must first be opened. */
export const REPORT_TIMEOUT_MS = 3_000;

/** The most peers that are asked at once. Each request may have to open a link. */
const REQUESTS_LIMIT = 64;

export interface ExaminedPeer extends PeerReport {
  /** How far the examined peer's clock is ahead of the requesting peer's; the error is up to half the round trip. */
  readonly aheadMs: number;
  readonly inexactMs: number;
}

interface UnreachablePeer {
  readonly peer: PeerId;
  /** Why there was no answer. */
  readonly reason: string;
}

const isAnswer = (one: ExaminedPeer | UnreachablePeer): one is ExaminedPeer => 'wallMs' in one;

/** A zone that waits for the user's decision before it follows a restored home zone. */
interface PendingRollback {
  readonly namespace: string;
  readonly home: string;
  readonly zone: string;
}

/** A check for one kind of problem. Pure. */
export type Check = (examination: Examination) => readonly CheckResult[];

/** A result that concerns no peer of this zone. */
export type FederationProblem = Omit<CheckResult, 'peers'>;

/** The data for all checks. */
export interface Examination {
  /** The peers that answered, sorted by name. */
  readonly peers: readonly ExaminedPeer[];
  /** The living members that did not answer. */
  readonly silent: readonly UnreachablePeer[];
  /** The members that are considered dead. */
  readonly dead: readonly PeerId[];
  readonly nameOf: (peer: PeerId) => string;
  /** Undefined if the Raft membership was not examined. */
  readonly zone?: ZoneExamination | undefined;
  readonly backup?: BackupProblem | undefined;
  /** Users' webhooks and other extension servers. */
  readonly servers?: readonly ExtensionServer[];
  /** Zone failures for which another zone has too little capacity. */
  readonly losses?: readonly FailoverShortfall[] | undefined;
  /** Findings about other zones, Placements and survival goals. */
  readonly federation?: readonly FederationProblem[] | undefined;
  readonly rollbacks?: readonly PendingRollback[] | undefined;
  /** The migrations that have not completed. */
  readonly migrations?: readonly Migration[] | undefined;
  /** Access that an earlier release has left open. */
  readonly openAccess?: readonly CheckResult[] | undefined;
  /** Machines that should serve Ingresses and do not. */
  readonly closedNodes?: readonly ClosedNode[];
  /** Why certificates are not requested from certificate authorities that users have named. */
  readonly unasked?: readonly string[];
  readonly proxy?: ProxyReport | undefined;
  /** Single-node volumes whose node is lost and may still be writing. */
  readonly heldVolumes?: readonly {
    readonly volume: string;
    readonly node: string;
    readonly hasNode: boolean;
  }[];
  /** The volume types that machines must be able to mount, such as `nfs`. */
  readonly volumeTypes?: readonly string[];
  /** Claims whose data is on one machine, although it should be on two. */
  readonly lonely?: readonly DegradedClaim[];
  /** Alert receivers whose last delivery failed. */
  readonly unreached?: readonly { readonly receiver: string; readonly why: string }[];
  /** The machines that cannot hold volume replicas, and what they lack, if any claim requests replication. */
  readonly unfit?: readonly UnfitNode[];
  readonly trustsLan?: boolean | undefined;
  readonly replicaPairs?: readonly ReplicaPair[];
  /** Claims with their data on one node, and whether that node is still a member of the zone. */
  readonly localClaims?: readonly (LocalClaim & { readonly isMember: boolean })[];
  readonly published?: readonly ExaminedPort[];
  readonly sandboxFailures?: readonly SandboxFailure[];
  readonly nodes?: readonly Stored<'Node'>[];
  /** By node name, such as `containerd://1.7.24`. */
  readonly engineVersions?: ReadonlyMap<string, string | undefined>;
  /** Single-writer pods whose replacement waits until a person confirms that they have ended. */
  readonly waiting: readonly {
    readonly pod: string;
    readonly node: string;
    readonly remedy: string;
  }[];
}

/** The other zone would need this many more millicores to run the replicas of `zone`. */
export interface FailoverShortfall {
  readonly zone: string;
  readonly other: string;
  readonly missingMillis: number;
}

/** The Raft membership, compared with the peers that are present. */
export interface ZoneExamination {
  /** Raft members that the mesh has never seen. */
  readonly unseen: readonly PeerId[];
  readonly voters: readonly PeerId[];
  /** The voters that are not alive. */
  readonly missingVoters: readonly PeerId[];
  readonly hasLeader: boolean;
  /** Whether the zone was continued by `skein recover`. */
  readonly wasRecovered?: boolean;
  /** Peers that answered, run pods, and have no Node. */
  readonly nodeless: readonly PeerId[];
}

/** The zone's Raft members, and its leader. */
export interface RaftMembership {
  readonly members: () => readonly { readonly peer: PeerId; readonly name: string }[];
  readonly status: () => Pick<StoreStatus, 'leader' | 'voters' | 'witnesses'>;
  readonly wasRecovered?: () => boolean;
}

export interface ExaminationDependencies {
  readonly system: Pick<ActorSystem, 'ask' | 'ref'>;
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'member'>;
  readonly clock: Clock;
  readonly view: Pick<ObjectView, 'get' | 'list' | 'listContaining'>;
  readonly records?: Pick<StoreView, 'get'>;
  readonly register?: RaftMembership;
  readonly backup?: () => BackupProblem | undefined;
  readonly losses?: () => readonly FailoverShortfall[];
  readonly federation?: () => readonly FederationProblem[];
  /** The namespaces that do not meet their survival goal, and the workloads whose images a new pod may not get. */
  readonly survival?: (isFresh: boolean) => Promise<readonly FederationProblem[]>;
  /** False for a claim with a standby, which the federation's findings cover, and for the old volume of a move. */
  readonly isOnlyCopy?: (claim: LocalClaim) => boolean;
  readonly rollbacks?: () => readonly PendingRollback[];
  readonly migrations?: () => readonly Migration[];
  readonly openAccess?: () => readonly CheckResult[];
  readonly proxy?: () => ProxyReport;
}

/** Unless `isFresh` is set, old verdicts of registries are reused, as periodic checks need. */
export async function examine(
  {
    system,
    mesh,
    clock,
    view,
    register,
    backup,
    losses,
    federation,
    survival,
    isOnlyCopy = () => true,
    rollbacks,
    migrations,
    openAccess,
    records,
    proxy,
  }: ExaminationDependencies,
  isFresh = false,
): Promise<Examination> {
  const ask = async ({ peer }: Member): Promise<ExaminedPeer | UnreachablePeer> => {
    const askedMs = clock.wallMs();
    const ref = system.ref<DoctorMessage>(formatAddress({ peer, path: doctorProtocol.path }));
    const request = (replyTo: DoctorMessage['replyTo']): DoctorMessage => ({
      type: 'account',
      replyTo,
    });
    const response = await system.ask<DoctorMessage, PeerReport>(ref, request, REPORT_TIMEOUT_MS);
    if (!response.ok) return { peer, reason: response.error.message };
    const account = readPeerReport(response.value);
    // A peer can report only for itself.
    if (account?.peer !== peer) return { peer, reason: 'its response is invalid' };
    const answeredMs = clock.wallMs();
    return {
      ...account,
      aheadMs: account.wallMs - (askedMs + answeredMs) / 2,
      inexactMs: (answeredMs - askedMs) / 2,
    };
  };
  const members = mesh.members();
  const living = members.filter(({ status }) => status === 'alive' || status === 'suspect');
  const [responses, unmetGoals = []] = await Promise.all([
    mapConcurrently(living, REQUESTS_LIMIT, ask),
    survival?.(isFresh),
  ]);
  const peers = responses.filter(isAnswer).sort((a, b) => (a.name < b.name ? -1 : 1));
  const listed = new Map(register?.members().map(({ peer, name }) => [peer, name]));
  const names = new Set(listed.values());
  return {
    peers,
    silent: responses.filter((response): response is UnreachablePeer => !isAnswer(response)),
    dead: members.filter(({ status }) => status === 'dead').map(({ peer }) => peer),
    nameOf: (peer) => mesh.member(peer)?.facts.name ?? listed.get(peer) ?? peer,
    zone: register && zoneOf(register, peers, mesh, view),
    backup: backup?.(),
    losses: losses?.(),
    federation: [...(federation?.() ?? []), ...unmetGoals],
    rollbacks: rollbacks?.(),
    migrations: migrations?.(),
    openAccess: openAccess?.(),
    servers: extensionServers(view),
    closedNodes: [...closedNodes(view.list('Node')), ...closedPorts(view.list('Node'))],
    unasked: view.list('IngressClass').flatMap((one) => authorityProblem(one) ?? []),
    proxy: proxy?.(),
    heldVolumes: heldVolumes(view),
    volumeTypes: mountedTypes(view),
    waiting: waitingWriters(view),
    lonely: degradedClaims(view),
    unfit: unfitForReplicas(view),
    replicaPairs: replicaPairs(view),
    trustsLan: records && networkOf(records).trustsLan,
    unreached: unreached(view),
    localClaims: localClaims(view.list('PersistentVolume'))
      .filter(isOnlyCopy)
      .map((one) => ({
        ...one,
        isMember: register === undefined || names.has(one.node),
      })),
    published: publishedPorts(
      view,
      records !== undefined && hasMigrated(records, firewallMigration),
    ),
    nodes: view.list('Node'),
    sandboxFailures: sandboxFailures(view),
    engineVersions: new Map(
      view
        .list('Node')
        .map(({ metadata, status }) => [metadata.name, status?.nodeInfo?.containerRuntimeVersion]),
    ),
  };
}

function zoneOf(
  register: RaftMembership,
  answered: readonly ExaminedPeer[],
  mesh: ExaminationDependencies['mesh'],
  view: ExaminationDependencies['view'],
): ZoneExamination {
  const { leader, voters, witnesses } = register.status();
  const members = new Set(register.members().map(({ peer }) => peer));
  const isHere = (peer: PeerId): boolean => mesh.member(peer)?.status === 'alive';
  const nodes = new Set(view.list('Node').map(({ metadata }) => metadata.annotations?.[PEER_ID]));
  const ofZone = answered.filter(({ peer }) => members.has(peer) && !witnesses.includes(peer));
  return {
    unseen: [...members].filter((peer) => mesh.member(peer) === undefined),
    voters,
    missingVoters: voters.filter((peer) => !isHere(peer)),
    hasLeader: leader !== undefined,
    wasRecovered: register.wasRecovered?.() === true,
    nodeless: ofZone.map(({ peer }) => peer).filter((peer) => !nodes.has(peer)),
  };
}

const unreached = (
  view: Pick<ObjectView, 'list' | 'listContaining'>,
): NonNullable<Examination['unreached']> =>
  view.list('AlertReceiver').flatMap(({ metadata, status }) => {
    const reached = findCondition(status?.conditions, REACHED);
    if (reached?.status !== 'False') return [];
    return [{ receiver: metadata.name, why: reached.message ?? '' }];
  });

function heldVolumes(
  view: Pick<ObjectView, 'list' | 'listContaining'>,
): NonNullable<Examination['heldVolumes']> {
  const nodes = new Map(view.list('Node').map((node) => [node.metadata.name, node]));
  const get = ((kind: KindId, _namespace: string, name: string) =>
    view.list(kind).find(({ metadata }) => metadata.name === name)) as ObjectView['get'];
  const isLost = (name: string): boolean => {
    const node = nodes.get(name);
    return node === undefined || !isNodeReady(node);
  };
  return view.list('PersistentVolume').flatMap((volume) =>
    holdersOf(volume)
      .filter((node) => !isForManyNodes(volume) && isLost(node))
      .filter((node) => !isCutOff({ get }, volume, node))
      .map((node) => ({
        volume: volume.metadata.name,
        node,
        hasNode: nodes.has(node),
      })),
  );
}

/** The volume types that need helper programs on the machine. */
function mountedTypes(view: Pick<ObjectView, 'list' | 'listContaining'>): readonly string[] {
  const sources = [
    ...view.list('PersistentVolume').map(({ spec }) => spec ?? {}),
    ...view.list('Pod').flatMap(({ spec }) => spec?.volumes ?? []),
  ];
  return Object.keys(VOLUME_PACKAGES).filter((type) => sources.some((source) => type in source));
}

const waitingWriters = (
  view: Pick<ObjectView, 'list' | 'listContaining'>,
): Examination['waiting'] =>
  view.list('Pod').flatMap((pod) => {
    const condition = findCondition(pod.status?.conditions, AWAITING_FENCE);
    if (condition?.reason !== FENCE_UNKNOWN) return [];
    const { name, namespace } = pod.metadata;
    const remedy = `make sure that the machine is off, then kubectl delete pod ${name} -n ${namespace} --force --grace-period=0`;
    return [{ pod: qualifiedName(pod), node: pod.spec?.nodeName ?? '', remedy }];
  });

// The API resources of membership: peers, this peer's status, tokens, rotation of the authority, and leaving.

import type { Store } from '../../consensus/index.ts';
import type { Mesh, PeerId, NodeFacts } from '../../mesh/index.ts';
import type { Clock, Result } from '../../runtime/index.ts';
import type { ExtraResource, ExtraResources } from '../api/extra-resources.ts';
import type { Behalf } from '../objects/store/write-origin.ts';
import { seriesRecord } from '../zone/backup/backup-series.ts';
import { clusterKey, clusterRecord, storedPeers } from '../zone/pki/records.ts';
import type { NodeParts } from './peer-parts.ts';
import { authorityRotations, type RotationResourceDependencies } from './pki/rotation-resource.ts';
import type { UserMirrorDependencies } from '../zone/users/user-mirror.ts';
import { bearerTokens, joinTokens, type TokenDependencies } from './pki/token-resource.ts';
import { apiVersion, refuse, reply, timeText, type BuiltBy } from './extra-replies.ts';
import { listPeers, peerNamed, type ListedPeer } from './peer-listing.ts';

/** The parts of the peer that the resources need. */
export interface ResourceDependencies {
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'member'>;
  readonly store: Pick<Store, 'status' | 'view'>;
  /** Undefined on a witness. */
  readonly work: Pick<NodeParts, 'listeners' | 'addresses'> | undefined;
}

export interface SkeinResourceDependencies extends TokenDependencies, RotationResourceDependencies {
  readonly clock: Clock;
  /** Where API tokens are listed. */
  readonly records: UserMirrorDependencies;
  readonly name: string;
  readonly zone: string;
  readonly version: string;
  /** Ends the membership of the peer with this name. Errors: not-found, forbidden, unavailable. */
  readonly removePeer: (name: string, behalf: Behalf) => Promise<Result<PeerId>>;
  /** Drains this peer and ends its membership. Resolves when it has left. */
  readonly leave: (leavesData: boolean) => Promise<Result<void>>;
}

export function skeinResources(
  deps: ResourceDependencies,
  ports: SkeinResourceDependencies,
): ExtraResources {
  let reportLeft = (): void => undefined;
  const left = new Promise<true>((resolve) => (reportLeft = () => resolve(true)));
  return [
    peers(deps, ports),
    peerStatuses(deps, ports, left),
    joinTokens(ports),
    bearerTokens(ports, ports.records),
    authorityRotations(ports),
    leaves(ports, reportLeft),
  ];
}

const text = (value: unknown): string => (typeof value === 'string' ? value : '');

/** Reads a table cell from a field of `spec` or `status`. */
const field =
  (part: 'spec' | 'status', key: string) =>
  (object: Readonly<Record<string, unknown>>): string =>
    text((object[part] as Record<string, unknown> | undefined)?.[key]);

/** A witness also has a role in the log, so both are shown. */
const roleCell = (object: Readonly<Record<string, unknown>>): string => {
  const isWitness = (object['spec'] as { witness?: unknown } | undefined)?.witness === true;
  return `${field('status', 'role')(object)}${isWitness ? ',witness' : ''}`;
};

function peers(
  { mesh, store }: ResourceDependencies,
  ports: SkeinResourceDependencies,
): ExtraResource {
  const listed = (): readonly ListedPeer[] => listPeers(mesh.members(), storedPeers(store.view));
  const objectOf = (peer: ListedPeer): unknown => {
    const { leader, voters, learners, witnesses } = store.status();
    const roleOf = (id: string): string => {
      if (id === leader) return 'leader';
      if (voters.includes(id)) return 'voter';
      if (learners.includes(id)) return 'learner';
      return peer.facts.isLight === true && peer.endedAtMs === undefined ? 'light' : 'none';
    };
    return peerObject(peer, roleOf(peer.peer), witnesses.includes(peer.peer));
  };
  const get = (name: string) => {
    const found = peerNamed(listed(), name);
    return found === undefined
      ? refuse('not-found', `no peer is named "${name}"`)
      : reply(objectOf(found));
  };
  /** Returns the deleted object, as every deletion does. */
  const remove = async (name: string, behalf: Behalf) => {
    const found = peerNamed(listed(), name);
    const removed = await ports.removePeer(name, behalf);
    if (!removed.ok) return removed;
    return found === undefined ? get(name) : reply(objectOf({ ...found, state: 'removed' }));
  };
  return {
    plural: 'peers',
    singular: 'peer',
    kind: 'Peer',
    description:
      'The members of the zone, with their state, Raft role and addresses. A delete ends a ' +
      'membership.',
    verbs: ['get', 'list', 'delete'],
    columns: [
      {
        name: 'Name',
        type: 'string',
        cell: (o) => text((o['metadata'] as { name?: unknown }).name),
      },
      { name: 'State', type: 'string', cell: field('status', 'state') },
      { name: 'Role', type: 'string', cell: roleCell },
      { name: 'Zone', type: 'string', cell: field('spec', 'zone') },
      { name: 'API', type: 'string', cell: field('status', 'api') },
    ],
    handler: ({ verb, name, behalf }) => {
      if (verb === 'delete') return remove(name, behalf);
      if (verb === 'get') return get(name);
      return reply({ kind: 'PeerList', apiVersion, metadata: {}, items: listed().map(objectOf) });
    },
  };
}

/** The facts that a Peer's status shows, with the time when this peer learned them. */
function publishedFacts(facts: NodeFacts, factsMs: number | undefined) {
  const { unready, isCordoned } = facts;
  return {
    api: facts.api,
    publicApi: facts.publicApi,
    nodeAddress: facts.nodeAddress,
    version: facts.version,
    protocol: facts.protocol,
    drivers: facts.drivers,
    enforcesPolicies: facts.enforcesPolicies,
    price: facts.price,
    load: facts.load,
    capacity: facts.capacity,
    allocatable: facts.allocatable,
    allocated: facts.allocated,
    taints: facts.taints,
    ...(isCordoned === true && { unschedulable: true }),
    ...(unready !== undefined && { podsNotServing: unready }),
    ...(factsMs !== undefined && { factsTime: new Date(factsMs).toISOString() }),
  };
}

function peerObject(
  { peer, name, state, addresses, facts, factsMs, admittedAtMs, endedAtMs }: ListedPeer,
  role: string,
  isWitness: boolean,
) {
  return {
    kind: 'Peer',
    apiVersion,
    metadata: { name, creationTimestamp: timeText(admittedAtMs) },
    spec: {
      peerId: peer,
      zone: facts.zone,
      addresses,
      labels: facts.labels ?? {},
      ...(isWitness && { witness: true }),
    },
    status: {
      state,
      role,
      endedAt: timeText(endedAtMs),
      ...publishedFacts(facts, factsMs),
    },
  };
}

export type PeerObject = BuiltBy<typeof peerObject>;

function peerStatusObject(
  { mesh, store, work }: ResourceDependencies,
  ports: SkeinResourceDependencies,
) {
  const { leader, voters, learners, witnesses, fullDisks, ...status } = store.status();
  const nameOf = (peer: string): string => mesh.member(peer)?.facts.name ?? peer;
  const cluster = store.view.get(clusterKey);
  return {
    kind: 'PeerStatus',
    apiVersion,
    metadata: { name: 'self' },
    status: {
      peer: mesh.self,
      name: ports.name,
      zone: ports.zone,
      cluster: cluster && clusterRecord.decode(cluster).name,
      /** Present if the cluster was restored. */
      backupSeries: seriesRecord.read(store.view),
      version: ports.version,
      ...status,
      ...(leader === undefined ? {} : { leader: nameOf(leader) }),
      voters: voters.map(nameOf),
      learners: learners.map(nameOf),
      witnesses: witnesses.map(nameOf),
      ...(fullDisks === undefined ? {} : { fullDisks: fullDisks.map(nameOf) }),
      nodeAddress: work?.addresses.nodeAddress(),
      fronts: work?.listeners.listeners ?? [],
    },
  };
}

export type PeerStatus = BuiltBy<typeof peerStatusObject> & {
  readonly status: { readonly hasLeft?: boolean };
};

const LEAVE_WAIT_MS = 30_000;

function peerStatuses(
  deps: ResourceDependencies,
  ports: SkeinResourceDependencies,
  left: Promise<true>,
): ExtraResource {
  const leavesSoon = (): Promise<boolean> =>
    new Promise((resolve) => {
      const timer = ports.clock.setTimer(LEAVE_WAIT_MS, () => resolve(false));
      void left.then(resolve).then(() => timer.cancel());
    });
  return {
    plural: 'peerstatuses',
    singular: 'peerstatus',
    kind: 'PeerStatus',
    isOfPeer: true,
    description:
      'The Raft status and the Service listeners of the peer that receives the request. The only ' +
      'name is `self`. With `until=left`, the response waits up to 30 s for the peer to leave, and has ' +
      '`status.hasLeft`.',
    verbs: ['get'],
    handler: async ({ name, query }) => {
      if (name !== 'self')
        return refuse(
          'not-found',
          'a peer serves only its own status, named "self": ask the other peer',
        );
      const object = peerStatusObject(deps, ports);
      if (query.get('until') !== 'left') return reply(object);
      return reply({ ...object, status: { ...object.status, hasLeft: await leavesSoon() } });
    },
  };
}

const NODE_USER = 'system:node:';

function leaves(ports: SkeinResourceDependencies, reportLeft: () => void): ExtraResource {
  /** Requests share one departure, also after it has succeeded. */
  let leaving: Promise<Result<void>> | undefined;
  return {
    plural: 'leaves',
    singular: 'leave',
    kind: 'Leave',
    isOfPeer: true,
    description:
      'Drains the peer that receives the request and ends its membership. The response arrives when ' +
      'it has left. It refuses to take the only copy of a loaded image with it, unless `spec.leaveData` is true. ' +
      'If `spec.peer` is set, only the peer of that name accepts the request.',
    verbs: ['create'],
    handler: async ({ user, body }) => {
      if (user.name.startsWith(NODE_USER) && user.name !== `${NODE_USER}${ports.name}`) {
        return refuse('forbidden', `${user.name} may not remove ${ports.name} from the zone`);
      }
      const { leaveData, peer = ports.name } = (body['spec'] ?? {}) as {
        readonly leaveData?: unknown;
        readonly peer?: unknown;
      };
      if (peer !== ports.name)
        return refuse(
          'invalid',
          `this is ${ports.name}, and not ${JSON.stringify(peer)}: ask that peer`,
        );
      const left = await (leaving ??= ports.leave(leaveData === true));
      if (!left.ok) {
        leaving = undefined;
        return left;
      }
      reportLeft();
      return reply({
        kind: 'Leave',
        apiVersion,
        metadata: { name: ports.name },
        status: { phase: 'Left' },
      });
    },
  };
}

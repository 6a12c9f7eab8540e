// The interface of the mesh for the rest of a peer: members, facts, refs to remote actors, byte streams.

import type { Duplex } from 'node:stream';
import type { RemoteResolver, Result } from '../runtime/index.ts';
import type { PublishedReachability } from './federation/federation.ts';
import type { LinkReport, PeerId } from './transport.ts';

/** Quantities in the same form as in a Node's status. */
type Amounts = Readonly<Record<'cpu' | 'memory' | 'pods', string>>;

/**
 * The facts that a peer gossips about itself, as JSON values signed by that peer. Readers see only well-formed values
 * (`fact-values.ts`). Facts may be outdated: data that must be exact is in the Raft log.
 */
export interface NodeFacts {
  /** The peer's name: the name of its Node object. */
  readonly name?: string;
  readonly zone?: string;
  /** The labels of the peer's Node object in the store. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly taints?: readonly {
    readonly key: string;
    readonly value?: string | undefined;
    readonly effect: string;
  }[];
  /** The peer accepts no new pods, because it was cordoned or is leaving. */
  readonly isCordoned?: boolean;
  /** The names of the peer's container drivers. */
  readonly drivers?: readonly string[];
  /** The peer's pods have addresses of their own, and its kernel filters their connections. */
  readonly enforcesPolicies?: boolean;
  readonly capacity?: Amounts;
  readonly allocatable?: Amounts;
  /** The sum of the resource requests of the peer's pods. */
  readonly allocated?: {
    readonly cpuMillis: number;
    readonly memoryBytes: number;
    readonly pods: number;
  };
  /** Rounded load of the machine: fractions of capacity, 0 to 1. */
  readonly load?: { readonly cpu: number; readonly memory: number };
  /** The price of an hour of this machine, as its operator set it. */
  readonly price?: string | undefined;
  readonly version?: string;
  /** The highest format level that the peer's program supports, see actors/objects/supported-level.ts. */
  readonly protocol?: number;
  /** The address of the peer's API, `https://host:port`. */
  readonly api?: string;
  /** The same at the machine's public address, if it has one. */
  readonly publicApi?: string | undefined;
  /** The address at which the peer serves Services and NodePorts. */
  readonly nodeAddress?: string;
  /** The addresses at which clients reach the peer's machine. */
  readonly publicAddresses?: readonly string[] | undefined;
  /** Published by a peer whose pods are in the zone's pod network. */
  readonly podNetwork?: {
    /** The peer's WireGuard public key, in base64; absent if its machine has none. */
    readonly key?: string | undefined;
    /** Whether the machine accepts DRBD's packets through WireGuard. */
    readonly tunnelsReplicas?: boolean | undefined;
  };
  /** The networks of the peer's machine that a new pod range must avoid, rounded up to /16. */
  readonly usedNetworks?: readonly string[];
  /** Whether the peer stores time series and serves metrics queries. */
  readonly keepsSeries?: boolean;
  /** Whether the peer is a witness: it votes and stores its zone's Raft log, but runs no pods. */
  readonly isWitness?: boolean;
  /** Whether the peer holds only its slice of the state. Absent in releases that have no light peers. */
  readonly isLight?: boolean;
  /** The largest state for which the peer has memory. */
  readonly maxStateBytes?: number;
  /**
   * Published by a peer that is stopping and will be back within this many milliseconds. The peer's next run removes
   * the fact.
   */
  readonly returnsWithinMs?: number;
  /** Published by a peer that does not know yet which of its pods run. No connections are routed to them meanwhile. */
  readonly isStarting?: boolean | undefined;
  /** The other zones that the peer can reach. */
  readonly ties?: Readonly<Record<string, PublishedReachability>> | undefined;
  /** The other zones that refuse the peer because its zone is not in their charter. */
  readonly refusedBy?: readonly string[] | undefined;
  /**
   * The uids of the peer's pods that are not ready, although the store may still list them as ready. This fact can only
   * remove endpoints.
   */
  readonly unready?: readonly string[] | undefined;
  /** Published by a peer that holds replicas of other peers' pod logs: the names of their nodes, by peer. */
  readonly logCopies?: Readonly<Record<string, string>> | undefined;
  readonly [key: string]: unknown;
}

export type MemberStatus = 'alive' | 'suspect' | 'dead' | 'left';

export interface Member {
  readonly peer: PeerId;
  readonly status: MemberStatus;
  readonly incarnation: number;
  readonly addresses: readonly string[];
  readonly facts: NodeFacts;
  /**
   * When the local peer received the member's newest facts, by the local wall clock; undefined if there are no facts.
   */
  readonly factsMs?: number | undefined;
}

export type MemberEvent =
  | { readonly type: 'status'; readonly member: Member; readonly was: MemberStatus | undefined }
  | { readonly type: 'facts'; readonly member: Member; readonly keys: readonly string[] };

/** Whether the network looks whole or partitioned to this peer, from how many members became unreachable at once. */
export interface Outlook {
  readonly state: 'whole' | 'partitioned';
  /** The number of members that are alive and not suspected, including this peer. */
  readonly alive: number;
  /** The number of members that became unreachable recently and are not back. */
  readonly silent: number;
  /** When the current state began, on the local monotonic clock. */
  readonly sinceMs: number;
}

export interface Mesh {
  readonly self: PeerId;
  /** All known members, including this peer, sorted by peer id. */
  readonly members: () => readonly Member[];
  readonly member: (peer: PeerId) => Member | undefined;
  readonly memberNamed: (name: string) => Member | undefined;
  /** Subscribes to member changes. Returns a function that unsubscribes. */
  readonly onMember: (changed: (event: MemberEvent) => void) => () => void;
  /**
   * Whether the network looks partitioned. While it does, unreachable members get more time, and decisions about them
   * should wait.
   */
  readonly outlook: () => Outlook;
  /** Subscribes to changes between a whole and a partitioned network. Returns a function that unsubscribes. */
  readonly onOutlook: (changed: (outlook: Outlook) => void) => () => void;
  /** Replaces these keys in this peer's own facts; undefined removes one. */
  readonly setFacts: (facts: NodeFacts) => void;
  /**
   * Like `setFacts`, for a peer that is about to stop: pushes the facts to all linked peers, and resolves when they
   * have had time to be sent.
   */
  readonly setLastFacts: (facts: NodeFacts) => Promise<void>;
  /** Delivers actor messages to other peers; `ActorSystem.connect` takes it. */
  readonly resolver: RemoteResolver;
  readonly openStream: (to: PeerId, protocol: string, header: unknown) => Promise<Result<Duplex>>;
  /**
   * Sets the only handler of a protocol. The handler must validate the header. Returns a function that removes the
   * handler.
   */
  readonly handleStream: (
    protocol: string,
    handler: (from: PeerId, header: unknown, stream: Duplex) => void,
  ) => () => void;
  /** How this peer reaches each other peer that it knows, sorted by peer id. */
  readonly links: () => readonly LinkReport[];
  /** Announces to all peers that this peer is leaving permanently. */
  readonly leave: () => Promise<void>;
  readonly stop: () => Promise<void>;
}

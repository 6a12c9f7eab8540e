// The shape of a feature: what it adds to the zone, what it runs on a peer, and how it stops.

import type { StoreView } from '../../consensus/index.ts';
import type { ActorRef } from '../../runtime/index.ts';
import type { ApiHandler } from '../api/api-server.ts';
import type { Authorization } from '../api/authorization/authorizer.ts';
import type { ExtraResources } from '../api/extra-resources.ts';
import type { ApiCounters } from '../api/options.ts';
import type { NodeStatusMessage } from '../node/containers/node-status/node-status-actor.ts';
import type { ExtensionMemory } from '../node/health/extension-memory.ts';
import type { MachineSurvey } from '../node/health/machine-survey.ts';
import type { PodStreams } from '../objects/containers/pod-streams.ts';
import type { Convert } from '../objects/conversion/conversion.ts';
import type { CallService } from '../objects/routing/services/service-client.ts';
import type { RecordRule } from '../objects/store/proposed-writes.ts';
import type { LeafSource } from '../promql/leaf.ts';
import type { DutyDefinition } from '../zone/duties/duty.ts';
import type { Fencing } from './containers/fencing.ts';
import type { RequestHolds } from './ingress/request-holds.ts';
import type { PodAccess } from './node-basics.ts';
import type { LogSearch } from '../node/logs/log-search.ts';
import type { Measuring } from './metrics/measuring.ts';
import type { PeerOptions } from './peer-options.ts';
import type { OpenedParts, PeerParts, NodeParts } from '../resources/peer-parts.ts';
import type { PeerPorts } from './peer-ports.ts';
import type { UserWrite } from '../objects/history/recorded-writes.ts';

/** A peer calls these members in the order in which they are declared. Only `start` may have side effects. */
export interface Feature {
  /** The singleton tasks of the zone. Every peer lists them all, because the write guard checks their rights. */
  readonly duties?: (peer: OpenedPeer) => readonly DutyDefinition[];
  /** Who may write the feature's records in the store. A key without a rule cannot be written. */
  readonly recordRules?: (guard: GuardContext) => readonly RecordRule[];
  /** Called on every peer, also on a witness and in safe mode. */
  readonly start?: (peer: RunningPeer) => StartedFeature;
}

export interface StartedFeature {
  /** Served by the API beside the kinds of Kubernetes. */
  readonly resources?: ExtraResources;
  /** What `skein doctor` learns about the feature on this machine. */
  readonly survey?: () => Promise<Partial<MachineSurvey>>;
  /** Takes the writes of users for the change history. Only one feature has it. */
  readonly onUserWrite?: (write: UserWrite) => void;
  /** Called once the API server exists. */
  readonly onApi?: (api: ApiHandler) => void;
  /** Called when the machine shuts down, while the whole peer still works. The peer stops afterwards. */
  readonly shutDown?: () => Promise<void>;
  /** Called first when the peer stops, while its actors still run. */
  readonly prepareStop?: () => void;
  /**
   * Called last before the actors stop, if the pods stay: prepares what keeps running on the machine for the time
   * without a peer. The peer waits for it only briefly.
   */
  readonly depart?: () => Promise<void>;
  /** Called after the actors have stopped. With `endPods` the peer leaves nothing running on the machine. */
  readonly stop?: (options: { readonly endPods: boolean }) => Promise<unknown> | void;
}

/** A peer whose Raft log is open. Its node does not exist yet, so its functions must only be called later. */
export interface OpenedPeer {
  readonly options: PeerOptions;
  readonly ports: PeerPorts;
  readonly parts: OpenedParts;
  readonly authorization: Authorization;
  /** Calls a server in the cluster through its Service. */
  readonly ask: CallService;
  readonly convert: Convert;
  readonly series: () => LeafSource;
  readonly streams: Pick<PodStreams, 'logs' | 'connect'>;
  readonly logSearch: () => LogSearch;
  readonly api: () => ApiHandler;
}

export interface GuardContext {
  readonly view: StoreView;
  readonly duties: ReadonlyMap<string, DutyDefinition>;
  /** The name of a current member; undefined for any other peer. */
  readonly nodeOf: (peer: string) => string | undefined;
  readonly authorization: Authorization;
}

/** The node of a peer that runs pods. */
export interface RunningNode extends NodeParts {
  readonly fencing: Fencing;
  /** Writes the conditions of the Node. */
  readonly status: ActorRef<NodeStatusMessage>;
}

export interface RunningPeer {
  readonly options: PeerOptions;
  readonly ports: PeerPorts;
  readonly parts: PeerParts;
  readonly authorization: Authorization;
  /** Undefined on a witness and in safe mode. */
  readonly node: RunningNode | undefined;
  /** The local pods, also in safe mode. Undefined on a witness. */
  readonly access: PodAccess | undefined;
  /** Logs, exec and connections for the pods of all nodes. */
  readonly streams: PodStreams;
  readonly logSearch: LogSearch;
  readonly measuring: Measuring;
  readonly holds: RequestHolds;
  readonly ask: CallService;
  readonly extensions: ExtensionMemory;
  readonly counters: () => ApiCounters;
  /** The surveys of all features together. */
  readonly survey: () => Promise<Partial<MachineSurvey>>;
}

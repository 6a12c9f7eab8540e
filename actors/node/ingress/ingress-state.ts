// The options, messages and state of the ingress actor.

import type { Result } from '../../../runtime/index.ts';
import type { IngressReadiness } from '../../objects/ingress/ingress-readiness.ts';
import type { PacedTable } from '../../objects/ingress/paced-table.ts';
import type { Rejection } from '../../objects/ingress/rejections.ts';
import type { RouteTable } from '../../objects/ingress/route-table.ts';
import type { AddressSource } from '../../objects/routing/own-addresses.ts';
import type { EndpointHealthTracker } from '../routing/endpoint-health.ts';
import type { ExternalUse, HostAddresses } from './external-hosts.ts';
import type { HoldTable } from './holds/hold-table.ts';
import type { ServedProxy } from './holds/served-proxy.ts';
import type { HttpProxy } from './http-proxy.ts';
import type { IngressDependencies, PendingChanges } from './ingress-changes.ts';
import type { ServerReachability } from './proxy-servers.ts';
import type { ProxyServer } from './proxy-site.ts';
import type { ExcludeServers } from './exclusion/server-exclusion.ts';
import type { RequestProxy } from '../../objects/ingress/proxy-response.ts';

export interface IngressOptions
  extends IngressDependencies, Pick<ServerReachability, 'listenerOf'> {
  readonly proxy: HttpProxy;
  /** The proxy must listen at a floating address as soon as the machine gets it. */
  readonly machine?: Pick<AddressSource, 'watch'>;
  /** Absent if no requests are held. */
  readonly holds?: (Pick<HoldTable, 'entries'> & Pick<ServedProxy, 'show'>) | undefined;
  /** Probes the replicas that have stopped answering. */
  readonly sendRequest?: RequestProxy | undefined;
  /** `readiness` is undefined if there is nothing to serve. */
  readonly report: (readiness: IngressReadiness | undefined) => void;
}

export type IngressMessage =
  | { readonly type: 'changed' }
  | { readonly type: 'settled' }
  | { readonly type: 'reconcile' }
  | { readonly type: 'ended' }
  /** The peer stops. `done` is called when the proxy has only servers that it reaches without the peer. */
  | { readonly type: 'depart'; readonly done: () => void }
  /** The machine shuts down. `done` is called when the proxy has closed its ports and finished its requests. */
  | { readonly type: 'close'; readonly done: () => void }
  /** `done` is called when the proxy has all changes so far. */
  | { readonly type: 'flush'; readonly done: () => void }
  | { readonly type: 'resolve' }
  | { readonly type: 'resolved'; readonly outcome: Result<HostAddresses> }
  | { readonly type: 'served'; readonly outcome: Result<void> };

export interface IngressState extends IngressOptions {
  readonly endpointHealth: EndpointHealthTracker;
  readonly changes: PendingChanges;
  /** The backend servers, by NAMESPACE/NAME of their Service, then by backend. */
  readonly servers: Map<string, Map<string, readonly ProxyServer[]>>;
  externals: readonly ExternalUse[];
  hostAddresses: HostAddresses;
  isResolving: boolean;
  /**
   * The ids (marks) of the configuration parts that the proxy rejected, kept for as long as an object still requests
   * them.
   */
  refused: Set<string>;
  rejections: readonly Rejection[];
  /** Ports that other programs have bound, with the reason for each. */
  readonly taken: Map<number, string>;
  /** Why the proxy last rejected something. A port is retried repeatedly, but logged once. */
  logged: string;
  readonly stops: readonly (() => void)[];
  readonly paced: PacedTable;
  readonly exclude: ExcludeServers;
  /** The table that was last served. */
  routes: RouteTable | undefined;
  isSettling: boolean;
  isServing: boolean;
  /** Whether something changed while the previous update was being applied. */
  isStale: boolean;
  /** The status that was last reported. */
  lastReported: string;
  /** Whether the proxy was serving at the last update, and has not exited since. */
  isAnswering: boolean;
  /** Whether the proxy might be running; a previous run of this peer may have left one. */
  mayRun: boolean;
  /** Consecutive failed updates. */
  failures: number;
  /** When the proxy last exited unexpectedly, on the monotonic clock. */
  endedAtMs: number;
  /** Until the proxy has had its first site. */
  awaitsPathsUntilMs: number;
  isClosed: boolean;
  /** Set once the peer stops. */
  departed: (() => void) | undefined;
  /** The flushes that the next update completes, and those of the update in progress. */
  readonly flushes: (() => void)[];
  flushing: readonly (() => void)[];
}

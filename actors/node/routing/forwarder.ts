// The userspace proxy: forwards a connection to a ready endpoint. If that fails it tries the next, and finally other
// zones.

import type { Duplex } from 'node:stream';
import { joinStreams } from '../../../mesh/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import { asSkeinError, failed, SkeinError } from '../../../runtime/index.ts';
import type { PodStreams } from '../../objects/containers/pod-streams.ts';
import type { Balancer } from './balancer.ts';
import { connectTimeoutMs } from './connect-timeout.ts';
import type { ZoneDialer } from './federation/zone-dialer.ts';
import type { PolicyEvaluator } from './policies/policy-evaluator.ts';
import type { Endpoint, Route } from './route-table.ts';

/** How many endpoints are tried for one connection. */
export const ATTEMPTS_LIMIT = 4;

export interface ForwarderCounters {
  connections: number;
  /** Connections without any endpoint that could be reached. */
  refused: number;
  /** Endpoints that could not be reached. */
  failedAttempts: number;
}

export interface Forwarder {
  /** `client` is the address that the connection comes from. */
  readonly accept: (route: Route | undefined, connection: Duplex, client: string) => Promise<void>;
  readonly counters: Readonly<ForwarderCounters>;
}

/** How endpoints are reached. */
export interface EndpointDialers {
  readonly streams: Pick<PodStreams, 'connect'>;
  /** Connects from this machine to an endpoint that is not a pod. */
  readonly dial: (host: string, port: number) => Promise<Result<Duplex>>;
  /** Like `dial`, for UDP, as a stream of `datagram-stream.ts`. Absent if UDP is not forwarded. */
  readonly dialDatagrams?: (host: string, port: number) => Promise<Result<Duplex>>;
  /** Connects to pods in other zones. */
  readonly dialZone?: ZoneDialer;
  /** Whether this source address is the ingress proxy's. */
  readonly isProxy?: (client: string) => boolean;
  /** The network policy evaluator. Without it, all connections are allowed. */
  readonly policyEvaluator?: PolicyEvaluator;
}

export function createForwarder(
  reach: EndpointDialers,
  balancer: Balancer,
  clock: Clock,
): Forwarder {
  const counters: ForwarderCounters = { connections: 0, refused: 0, failedAttempts: 0 };

  const connectTo = async (
    endpoint: Endpoint,
    client: string,
    protocol: Route['protocol'],
  ): Promise<Result<Duplex>> => {
    if (reach.policyEvaluator?.mayReach(client, { protocol, ...endpoint }) === false) {
      return failed(new SkeinError('forbidden', 'a network policy refuses the connection'));
    }
    const { port } = endpoint;
    const carried = protocol === 'UDP' ? 'UDP' : 'TCP';
    if ('podUid' in endpoint) {
      const target = { node: endpoint.node, uid: endpoint.podUid };
      return reach.streams.connect(target, port, client, carried);
    }
    const dial = (carried === 'UDP' ? reach.dialDatagrams : undefined) ?? reach.dial;
    return dial(endpoint.address, port);
  };

  const missed = (): void => void counters.failedAttempts++;

  const connect = async (route: Route, client: string): Promise<Duplex | undefined> => {
    const tried = balancer.order(route, client, clock.monotonicMs());
    // Inside the zone, the ingress proxy is a host process, which peers recognise by a cluster IP as its source.
    const source = reach.isProxy?.(client) === true ? route.clusterIP : client;
    const here = await connectToFirst(
      tried,
      (one) => connectTo(one, source, route.protocol),
      clock,
      { missed, hasAlternative: route.isSpread === true },
    );
    if (here !== undefined || route.isNodeLocal === true) return here;
    return reach.dialZone?.(route, client, missed);
  };

  return {
    counters,
    accept: async (route, connection, client) => {
      counters.connections++;
      connection.on('error', () => connection.destroy());
      const upstream = route === undefined ? undefined : await connect(route, client);
      if (upstream === undefined) {
        counters.refused++;
        connection.destroy();
        return;
      }
      if (connection.destroyed) upstream.destroy();
      else joinStreams(connection, upstream);
    },
  };
}

/** The first connection that opens; undefined when none does. */
export async function connectToFirst<E>(
  endpoints: readonly E[],
  connect: (endpoint: E) => Promise<Result<Duplex>>,
  clock: Clock,
  {
    missed,
    hasAlternative = false,
  }: { readonly missed?: () => void; readonly hasAlternative?: boolean } = {},
): Promise<Duplex | undefined> {
  const tried = endpoints.slice(0, ATTEMPTS_LIMIT);
  for (const [index, endpoint] of tried.entries()) {
    const timeoutMs = connectTimeoutMs(index === tried.length - 1 && !hasAlternative);
    const reached = await withConnectTimeout(clock, timeoutMs, connect(endpoint));
    if (reached.ok) return reached.value;
    missed?.();
  }
  return undefined;
}

/** A connection that opens after the deadline is closed. */
function withConnectTimeout(
  clock: Clock,
  timeoutMs: number,
  connecting: Promise<Result<Duplex>>,
): Promise<Result<Duplex>> {
  return new Promise((resolve) => {
    let isLate = false;
    const timer = clock.setTimer(timeoutMs, () => {
      isLate = true;
      resolve(failed(new SkeinError('timeout', `no connection within ${timeoutMs} ms`)));
    });
    const settle = (result: Result<Duplex>): void => {
      timer.cancel();
      if (!isLate) resolve(result);
      else if (result.ok) result.value.destroy();
    };
    // An error of one connection must not end the peer.
    connecting.then(settle, (error: unknown) => settle(failed(asSkeinError(error))));
  });
}

// The port for the ingress proxy, which serves external HTTP requests on this machine.

import type { Result } from '../../../runtime/index.ts';
import type { HostResolver } from './external-hosts.ts';
import type { WorkerActivity } from './proxy-activity.ts';
import type { ProxySite } from './proxy-site.ts';
import type { TrafficTotals } from './proxy-traffic.ts';
import type { FailedRequest } from '../../objects/ingress/failed-requests.ts';
import type { ServerTotals } from './server-traffic.ts';
import { type LoggedRequest } from './access-log.ts';

/** `service` is `NAMESPACE/SERVICE`. */
export type FailureListener = (service: string, requests: readonly FailedRequest[]) => void;

export type RequestListener = (service: string, requests: readonly LoggedRequest[]) => void;

export interface HttpProxy {
  /**
   * Serves this site from now on, without dropping requests. Starts the proxy if needed; the proxy outlives the peer.
   * Errors: not-found (the program is missing), conflict (a port is taken), forbidden (this user may not bind a port),
   * invalid (the configuration is rejected), unavailable. If everything else can be served without the faulty parts,
   * the error's `refused` detail lists the ids (marks) of those parts, one per line.
   */
  readonly serve: (site: ProxySite) => Promise<Result<void>>;
  /**
   * `serve` also reloads a proxy whose program or libraries were replaced. This says why the last one could not, in
   * which case the old program keeps serving.
   */
  readonly programProblem?: () => string | undefined;
  /** Without it, external backends get no requests. */
  readonly resolver?: HostResolver;
  /** The uid of the proxy's worker processes, if they have a user of their own. */
  readonly workerUid?: () => number | undefined;
  /** The requests of each Service since this peer started. Never fails: without an answer, the totals stay the same. */
  readonly traffic?: () => Promise<TrafficTotals>;
  /** The same requests by server, as of the last call of `traffic`. */
  readonly serverTraffic?: () => ServerTotals;
  /** Sets the function that gets the failed requests which `traffic` has found. */
  readonly onFailures?: (listener: FailureListener) => void;
  /** Sets the function that gets the requests for the access log. */
  readonly onRequests?: (listener: RequestListener) => void;
  /** What is happening in these sections, the newest worker first. Undefined while the proxy does not answer. */
  readonly activity?: (
    sections: readonly string[],
  ) => Promise<readonly WorkerActivity[] | undefined>;
  /** Calls back when the proxy exits unexpectedly. Returns a function that unsubscribes. */
  readonly onEnd: (ended: () => void) => () => void;
  /** Stops the proxy if it is running. Requests in flight are completed, and awaited for `drainTimeoutMs`. */
  readonly end: (drainTimeoutMs?: number) => Promise<Result<void>>;
}

// How the requests for a Service through the ingress proxies have ended.

/** The label of the evidence that has these counts. */
export const REQUEST_COUNTS = 'Requests in the last 5 minutes';

export interface RequestCounts {
  readonly successes: number;
  readonly redirects: number;
  /** With the abandoned ones. */
  readonly clientErrors: number;
  readonly serverErrors: number;
  /** The requests whose visitors gave up before the response. */
  readonly abandoned: number;
  /** How many of all these responses came from pods. The proxy made the others. */
  readonly fromPods: number;
  /** How many of the pods' responses came within so many seconds, for some bounds of the histogram. */
  readonly within: Readonly<Record<string, number>>;
}

export const NO_REQUESTS: RequestCounts = {
  successes: 0,
  redirects: 0,
  clientErrors: 0,
  serverErrors: 0,
  abandoned: 0,
  fromPods: 0,
  within: {},
};

export const totalOf = ({
  successes,
  redirects,
  clientErrors,
  serverErrors,
}: RequestCounts): number => successes + redirects + clientErrors + serverErrors;

export const slowerThan = ({ fromPods, within }: RequestCounts, seconds: number): number =>
  Math.max(0, fromPods - (within[seconds] ?? 0));

export interface Interval extends RequestCounts {
  readonly startMs: number;
  readonly endMs: number;
}

export interface Traffic {
  /** In the last scrape interval. */
  readonly latest: RequestCounts;
  /** In the last five minutes. */
  readonly recent: RequestCounts;
  /** The last hours, the oldest interval first. Empty while nothing is amiss. */
  readonly timeline: readonly Interval[];
  /** The pods to which a proxy sends no requests, because they have stopped answering. */
  readonly excluded: readonly string[];
}

// Symptoms in the traffic of a Service: requests through the ingress proxy that fail, or fare worse than they used to.

import type { Stored } from '../../../kinds/kinds.ts';
import type { Evidence, Subject } from '../../../objects/health/finding.ts';
import { recentChanges, reroutes } from '../comparison/route-changes.ts';
import {
  findShift,
  findSlowdown,
  onsetIn,
  rateOf,
  SCRAPE_MS,
  sumOf,
  type Shift,
} from '../comparison/traffic-shifts.ts';
import { dependenciesOf } from './dependencies.ts';
import { deleteRemedy } from './remedies.ts';
import {
  REQUEST_COUNTS,
  totalOf,
  type RequestCounts,
  type Traffic,
  type Interval,
} from './request-counts.ts';
import {
  MINUTE_MS,
  NEVER,
  subjectOf,
  subjectText,
  type Observations,
  type Problem,
} from './symptom.ts';
import {
  isOfProxy,
  programExplanation,
  proxyExplanation,
  readyPodsOf,
  refusalExplanation,
  routesTo,
  workloadsOf,
} from './traffic-explanations.ts';
import { namedServices } from '../comparison/neighbourhood.ts';

export const REQUESTS_FAILING = 'requests-failing';
export const TRAFFIC_WINDOW_MS: number = 5 * MINUTE_MS;

/** Fewer errors than these are noise: in the last scrape interval, and in the window. */
const LATEST_ERRORS_LIMIT = 5;
const RECENT_ERRORS_LIMIT = 10;
const OUTAGE_SHARE = 0.5;
const DEGRADED_SHARE = 0.1;
/** Smaller shares count if they are new: of server errors, and of requests that are abandoned or turned away. */
const NEW_ERRORS_SHARE = 0.02;
const NEW_LOSSES_SHARE = 0.2;
/** A scanner adds requests to those of the visitors. A fault does not. */
const SCANNER_GROWTH = 1.5;
/** So many scrape intervals in a row make traffic steady. */
const STEADY_INTERVALS = 10;

/** With the wait for the next scrape and for similar alerts, a notification is sent within three minutes. */
const OUTAGE_AFTER_MS = MINUTE_MS;
const DEGRADED_AFTER_MS = 5 * MINUTE_MS;

interface TrafficCase {
  readonly service: Stored<'Service'>;
  readonly subject: Subject;
  readonly traffic: Traffic;
  /** The Service's other symptoms. Failing requests cause an alert sooner, which must name their cause. */
  readonly known: readonly Problem[];
  readonly seen: Observations;
}

type Detector = (one: TrafficCase) => Problem | undefined;

/** The Service as its visitors know it. */
function siteOf({ subject, seen }: TrafficCase): string {
  const [route] = routesTo(subject, seen).toSorted(
    (a, b) => a.path.path.length - b.path.path.length,
  );
  const path = route?.path.type === 'prefix' ? route.path.path.replace(/\/$/, '') : '';
  return route?.host ? `${route.host}${path}` : subjectText(subject);
}

const percentOf = (share: number): string => `${Math.max(1, Math.round(100 * share))} %`;
const secondsText = (seconds: number): string =>
  seconds < 1 ? `${seconds * 1_000} ms` : `${seconds} s`;

const verdict = (isOutage: boolean): Pick<Problem, 'impact' | 'severity' | 'afterMs'> =>
  isOutage
    ? { impact: 'outage', severity: 'critical', afterMs: OUTAGE_AFTER_MS }
    : { impact: 'degraded', severity: 'warning', afterMs: DEGRADED_AFTER_MS };

const timesOf = (shift: Shift | undefined): Pick<Problem, 'onset' | 'workedBefore'> => ({
  onset: shift?.onset,
  workedBefore: shift?.isNew === true,
});

const isNewAbove = (shift: Shift | undefined, share: number, least: number): shift is Shift =>
  shift?.isNew === true && shift.share >= share && shift.bad >= least;

/** Undefined while the requests succeed, and as soon as they do again. */
function failureOf({ latest, recent, timeline }: Traffic): 'outage' | 'degraded' | undefined {
  const reaches = (counts: RequestCounts, share: number, limit: number): boolean =>
    counts.serverErrors >= limit && counts.serverErrors >= share * totalOf(counts);
  // A quiet site may have had no request in the last interval. Its last requests then tell whether it has recovered.
  const last = [...timeline, latest].findLast((counts) => totalOf(counts) > 0) ?? latest;
  const lasts = (share: number): boolean =>
    reaches(recent, share, RECENT_ERRORS_LIMIT) && reaches(last, share / 2, 0);
  if (reaches(latest, OUTAGE_SHARE, LATEST_ERRORS_LIMIT) || lasts(OUTAGE_SHARE)) return 'outage';
  return lasts(DEGRADED_SHARE) ? 'degraded' : undefined;
}

const serverErrors: Detector = (one) => {
  const { service, subject, traffic, known, seen } = one;
  const shift = findShift(traffic.timeline, (counts) => counts.serverErrors);
  const impact = failureOf(traffic);
  if (impact === undefined && !isNewAbove(shift, NEW_ERRORS_SHARE, RECENT_ERRORS_LIMIT))
    return undefined;
  const counts = traffic.latest.serverErrors > 0 ? traffic.latest : traffic.recent;
  const share = impact === 'outage' || !shift ? counts.serverErrors / totalOf(counts) : shift.share;
  const cause = known.find(
    (other) => other.impact === 'outage' || other.rule === 'selector-mismatch',
  );
  const explanation = !isOfProxy(counts, counts.serverErrors)
    ? programExplanation(service, '5xx', seen.view)
    : cause === undefined
      ? proxyExplanation(service, traffic, seen)
      : { why: cause.why ?? cause.title, remedies: cause.remedies, causes: cause.causes ?? [] };
  return {
    rule: REQUESTS_FAILING,
    title: `${impact === 'outage' ? 'Most' : 'Some'} requests for ${subjectText(subject)} fail`,
    headline: `${siteOf(one)} fails ${percentOf(share)} of its requests`,
    ...verdict(impact === 'outage'),
    ...timesOf(shift),
    ...explanation,
  };
};

const stalledReplica: Detector = ({ subject, traffic, seen }) => {
  const [pod] = traffic.excluded.flatMap(
    (name) => seen.view.get('Pod', subject.namespace, name) ?? [],
  );
  if (pod === undefined) return undefined;
  const lost = findShift(traffic.timeline, (counts) => counts.abandoned + counts.serverErrors);
  const others = traffic.excluded.length - 1;
  return {
    rule: 'replica-stalled',
    title: `A replica behind ${subjectText(subject)} has stopped answering`,
    why: `pod ${pod.metadata.name} on ${pod.spec?.nodeName}${others > 0 ? `, like ${others} more,` : ''} answers no request while others do, so the proxy sends it no more visitors`,
    remedies: [deleteRemedy('Replace that pod', 'Replace pod', subjectOf('Pod', pod))],
    ...verdict(false),
    onset: lost?.onset,
  };
};

const slowness: Detector = (one) => {
  const { service, subject, traffic, seen } = one;
  const left = findShift(traffic.timeline, (counts) => counts.abandoned);
  const slowdown = findSlowdown(traffic.timeline);
  const base = {
    rule: 'requests-slow',
    ...programExplanation(service, 'a delay', seen.view),
    why: undefined,
    isUnexplained: true,
  };
  // A site that has never answered has no past to compare with.
  const isDown =
    left !== undefined && left.share >= OUTAGE_SHARE && left.bad >= RECENT_ERRORS_LIMIT;
  if (
    (isDown && traffic.latest.fromPods === 0) ||
    isNewAbove(left, NEW_LOSSES_SHARE, LATEST_ERRORS_LIMIT)
  )
    return {
      ...base,
      title: `Visitors of ${subjectText(subject)} give up waiting`,
      headline: `${siteOf(one)} does not answer ${percentOf(left.share)} of its requests before the visitor gives up`,
      ...verdict(isDown),
      ...timesOf(left),
    };
  return (
    slowdown && {
      ...base,
      title: `${subjectText(subject)} has become slow`,
      headline: `${siteOf(one)} takes over ${secondsText(slowdown.seconds)} for ${percentOf(slowdown.share)} of its requests; most took under ${secondsText(slowdown.usualSeconds)} before`,
      ...verdict(false),
      ...timesOf(slowdown),
    }
  );
};

const isSteady = (intervals: readonly Interval[]): boolean =>
  intervals.slice(-STEADY_INTERVALS).every(({ successes }) => successes > 0);

/** Client errors and redirects are usual. They count where a setting explains them, or where they have replaced successes. */
const refusals: Detector = (one) => {
  const { service, subject, traffic, seen } = one;
  const shift = findShift(
    traffic.timeline,
    ({ clientErrors, abandoned, redirects }) => Math.max(0, clientErrors - abandoned) + redirects,
  );
  const base = {
    rule: REQUESTS_FAILING,
    title: `Requests for ${subjectText(subject)} are refused`,
  };
  const explanation = refusalExplanation(service, traffic, seen);
  const hasReplaced =
    isNewAbove(shift, NEW_LOSSES_SHARE, RECENT_ERRORS_LIMIT) &&
    rateOf(shift.since, totalOf) <= SCANNER_GROWTH * rateOf(shift.baseline.slice(-1), totalOf) &&
    (isSteady(traffic.timeline.slice(0, traffic.timeline.indexOf(shift.since[0]!))) ||
      recentChanges(seen, subject.namespace, shift.onset).length > 0);
  if (!hasReplaced)
    return (
      explanation && {
        ...base,
        ...explanation,
        ...timesOf(shift),
        impact: 'degraded',
        afterMs: NEVER,
      }
    );
  const status = sumOf(shift.since, ({ redirects }) => redirects) > shift.bad / 2 ? '3xx' : '4xx';
  return {
    ...base,
    headline: `${siteOf(one)} answers ${percentOf(shift.share)} of its requests with ${status}, and did not before`,
    ...(explanation ?? { ...programExplanation(service, status, seen.view), why: undefined }),
    ...verdict(false),
    ...timesOf(shift),
  };
};

/** A request for a host that is no longer served is counted nowhere. Visitors may also have left, so there is no alert. */
const lostRoute: Detector = ({ subject, traffic: { timeline }, seen }) => {
  const last = timeline.findLastIndex((interval) => totalOf(interval) > 0);
  const before = timeline.slice(Math.max(0, last - 2), last + 1);
  const silentMs = (timeline.at(-1)?.endMs ?? 0) - (timeline[last]?.endMs ?? 0);
  if (before.length < 3 || before.some((interval) => interval.successes === 0)) return undefined;
  if (silentMs < 2 * SCRAPE_MS || silentMs * rateOf(before, totalOf) < RECENT_ERRORS_LIMIT)
    return undefined;
  // The last rate of a series that has ended is repeated for a while.
  const { earliestMs, latestMs } = onsetIn(before.at(-1)!);
  const onset = { earliestMs: earliestMs - SCRAPE_MS, latestMs: latestMs + SCRAPE_MS };
  if (!recentChanges(seen, subject.namespace, onset).some(reroutes)) return undefined;
  return {
    rule: 'requests-stopped',
    impact: 'degraded',
    title: `${subjectText(subject)} has got no request since a route changed`,
    isUnexplained: true,
    remedies: [],
    onset,
    afterMs: NEVER,
  };
};

/** The first that finds something speaks for the Service. */
const DETECTORS: readonly Detector[] = [
  serverErrors,
  stalledReplica,
  slowness,
  refusals,
  lostRoute,
];

function countsEvidence({ recent }: Traffic): readonly Evidence[] {
  const { serverErrors: errors, clientErrors, abandoned } = recent;
  const parts = [
    `${totalOf(recent)} in all`,
    `${errors} with 5xx`,
    `${Math.max(0, clientErrors - abandoned)} with 4xx`,
    ...(abandoned > 0 ? [`${Math.min(abandoned, clientErrors)} abandoned`] : []),
  ];
  return [{ label: REQUEST_COUNTS, lines: [parts.join(', ')] }];
}

export function trafficProblems(
  service: Stored<'Service'>,
  seen: Observations,
  known: readonly Problem[] = [],
): readonly Problem[] {
  const subject = subjectOf('Service', service);
  const traffic = seen.trafficOf(subject);
  if (traffic === undefined) return [];
  const found = DETECTORS.flatMap(
    (detect) => detect({ service, subject, traffic, known, seen }) ?? [],
  );
  const problem = found.find(({ impact }) => impact === 'outage') ?? found[0];
  if (problem === undefined) return [];
  const pods = readyPodsOf(service, seen.view);
  const workloads = workloadsOf(pods, seen.view);
  const dependencies = pods.slice(0, 1).flatMap((pod) => dependenciesOf(pod, seen.view));
  const named = pods
    .slice(0, 1)
    .flatMap(({ spec }) => namedServices(subject, spec, seen.view))
    .filter(
      (one) => one.name !== subject.name && seen.view.get('Service', one.namespace, one.name),
    );
  const causes = [...(problem.causes ?? []), ...workloads, ...dependencies, ...named];
  return [{ ...problem, evidence: countsEvidence(traffic), workloads, causes }];
}

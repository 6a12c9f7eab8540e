// Which replica, version, machine or path fares worse than the others. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import { deleteRemedy, runRemedy } from '../symptoms/remedies.ts';
import { subjectOf } from '../symptoms/symptom.ts';
import type { Observation } from './observation.ts';

/** Both sides of a comparison need so many requests, and one must be this many times worse. */
const REQUESTS_LIMIT = 4;
const FACTOR = 4;
const FAILING_SHARE = 0.25;
const SLOW_SECONDS = 0.25;
/** The share of the failed requests that one path must have. */
const PATH_SHARE = 0.9;

/** Since the onset. */
export interface PodRequests {
  readonly responses: number;
  readonly errors: number;
  readonly unanswered: number;
  readonly seconds: number;
}

export interface Replica extends PodRequests {
  readonly pod: Stored<'Pod'>;
  readonly workload: Subject;
}

const sum = (replicas: readonly Replica[], field: keyof PodRequests): number =>
  replicas.reduce((total, replica) => total + replica[field], 0);
const requestsOf = (replicas: readonly Replica[]): number =>
  sum(replicas, 'responses') + sum(replicas, 'unanswered');
const failuresOf = (replicas: readonly Replica[]): number =>
  sum(replicas, 'errors') + sum(replicas, 'unanswered');
const failingShare = (replicas: readonly Replica[]): number =>
  Math.min(1, failuresOf(replicas) / requestsOf(replicas));
const meanSeconds = (replicas: readonly Replica[]): number =>
  sum(replicas, 'seconds') / (sum(replicas, 'responses') || 1);
const secondsText = (seconds: number): string =>
  seconds < 1 ? `${Math.round(seconds * 1_000)} ms` : `${seconds.toFixed(1)} s`;

/** How some replicas are worse than the others; undefined if they are not. */
function contrast(some: readonly Replica[], others: readonly Replica[]): string | undefined {
  if (Math.min(requestsOf(some), requestsOf(others)) < REQUESTS_LIMIT) return undefined;
  const percent = (replicas: readonly Replica[]): string =>
    `${Math.round(100 * failingShare(replicas))} %`;
  const isFailing =
    failuresOf(some) >= REQUESTS_LIMIT &&
    failingShare(some) >= Math.max(FAILING_SHARE, FACTOR * failingShare(others));
  if (isFailing) return `fails ${percent(some)} of its requests, and the others ${percent(others)}`;
  const isSlow = meanSeconds(some) >= Math.max(SLOW_SECONDS, FACTOR * meanSeconds(others));
  // Replicas that fail at once are no better than one that fails late.
  const doOthersWork =
    sum(others, 'responses') >= REQUESTS_LIMIT && failingShare(others) < FAILING_SHARE;
  return isSlow && doOthersWork
    ? `takes about ${secondsText(meanSeconds(some))} for a request, and the others ${secondsText(meanSeconds(others))}`
    : undefined;
}

const versionOf = ({ workload, pod: { metadata } }: Replica): string =>
  `${workload.name} ${metadata.labels?.['pod-template-hash'] ?? metadata.labels?.['controller-revision-hash']}`;

/** Each way to group the replicas, the widest first, with what a group that differs means. */
const GROUPINGS: readonly {
  readonly keyOf: (replica: Replica) => string;
  readonly least: number;
  readonly observe: (first: Replica, how: string) => Omit<Observation, 'score'>;
}[] = [
  {
    keyOf: versionOf,
    least: 1,
    observe: ({ workload, pod }, how) => ({
      text: `The version of ${workload.name} that pod ${pod.metadata.name} runs (${pod.spec?.containers[0]?.image}) ${how}`,
      fields: /./,
    }),
  },
  {
    keyOf: ({ pod }) => pod.spec?.nodeName ?? '',
    least: 2,
    observe: ({ workload, pod: { spec: { nodeName = '' } = {} } }, how) => ({
      text: `Each pod of ${workload.name} on the machine ${nodeName} ${how}`,
      remedy: runRemedy('Look at that machine', '', 'why', `node/${nodeName}`),
      rulesOutChanges: true,
    }),
  },
  {
    keyOf: ({ pod }) => pod.metadata.name,
    least: 1,
    observe: ({ pod }, how) => ({
      text: `Pod ${pod.metadata.name} on ${pod.spec?.nodeName} ${how}`,
      remedy: deleteRemedy('Replace that pod', 'Replace pod', subjectOf('Pod', pod)),
      rulesOutChanges: true,
    }),
  },
];

export function replicaDifference(
  replicas: readonly Replica[],
  failedPaths: readonly string[] = [],
): readonly Observation[] {
  // Round robin can send every request of a periodic client for one path to the same replica.
  const mayBeOfPath = new Set(failedPaths).size === 1 && pathDifference(failedPaths).length > 0;
  const alone = (replica: Replica, others: readonly Replica[]): boolean =>
    requestsOf([replica]) < REQUESTS_LIMIT || contrast([replica], others) !== undefined;
  for (const { keyOf, least, observe } of GROUPINGS) {
    for (const [key, some] of Map.groupBy(replicas, keyOf)) {
      const others = replicas.filter((replica) => keyOf(replica) !== key);
      const how = some.length >= least ? contrast(some, others) : undefined;
      // One bad pod does not make its version or its machine bad.
      if (how === undefined || !some.every((replica) => alone(replica, others))) continue;
      const found = { ...observe(some[0]!, how), score: 0.95, about: some[0]!.workload };
      return [mayBeOfPath ? { ...found, rulesOutChanges: false } : found];
    }
  }
  return [];
}

/** For a site that also has successes, whose paths are not known. */
export function pathDifference(paths: readonly string[]): readonly Observation[] {
  if (paths.length < REQUESTS_LIMIT) return [];
  for (const depth of [3, 2, 1]) {
    const prefixOf = (path: string): string => path.split('/', depth + 1).join('/');
    for (const [prefix, { length }] of Map.groupBy(paths, prefixOf)) {
      if (prefix !== '/' && length >= PATH_SHARE * paths.length)
        return [
          {
            text: `${length === paths.length ? 'All' : 'Nearly all'} failed requests are for ${prefix}`,
            score: 0.5,
          },
        ];
    }
  }
  return [];
}

// The diagnoser: answers what is wrong with the cluster, a namespace, an object or a URL. It gathers observations for
// the pure rules in symptoms/ and root-causes.ts, and then looks up the evidence for what they found.

import { mapConcurrently, wait, withTimeout } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { Finding, Subject } from '../../objects/health/finding.ts';
import type { ProxyResponse, RequestProxy } from '../../objects/ingress/proxy-response.ts';
import type { RouteWatch, ZoneRoutes } from '../../objects/ingress/route-watch.ts';
import { idOf } from './alert.ts';
import type { Reader } from './comparison/comparison.ts';
import { neighbourhoodOf, UNRELATED } from './comparison/neighbourhood.ts';
import { reroutedServices } from './comparison/route-changes.ts';
import { explain, findingOf, needsLookup, type EvidenceSources } from './explanation.ts';
import { sortFindings } from './finding-formats.ts';
import { logSymptom, workloadsToExamine } from './log-symptoms.ts';
import type { PortChecks } from './port-checks.ts';
import { createCauseFinder, rootCauses, type RootCause } from './root-causes.ts';
import { ownerOfPod } from './symptoms/owners.ts';
import { subjectOf, type Observations, type Symptom } from './symptoms/symptom.ts';
import { subjectsIn } from './symptoms/symptoms.ts';
import type { TrafficReadings } from './traffic-readings.ts';
import { unexaminedNote } from './unexamined.ts';
import { proxyTargetOf, urlSymptoms } from './url-symptoms.ts';

const FINDINGS_LIMIT = 200;
/** So many findings are explained, the worst first: of those that need a lookup, and of those that need only the history. */
const EXPLAINED_LIMITS = { withLookup: 20, withoutLookup: 50 } as const;
/** The logs of this many workloads without a symptom are read, so many at a time. What is late serves the next request. */
const SCANNED_LOGS_LIMIT = 100;
const CONCURRENT_SCANS = 4;
const SCAN_TIMEOUT_MS = 4_000;
/** After so many subjects, the event loop gets a turn. */
const SUBJECTS_PER_TURN = 200;
const PORTS_TIMEOUT_MS = 2_000;
const TRAFFIC_TIMEOUT_MS = 3_000;

export interface ObservationDependencies extends Pick<
  Observations,
  'view' | 'records' | 'policyProblems' | 'refusingPolicies' | 'outages'
> {
  readonly ports: PortChecks;
  readonly routes: RouteWatch;
  readonly traffic: TrafficReadings;
}

export interface DiagnoserDependencies extends ObservationDependencies, EvidenceSources {
  /** Absent where no proxy can be reached. */
  readonly requestProxy?: RequestProxy | undefined;
}

export interface DiagnosisQuery extends Reader {
  /** Empty for the whole zone. */
  readonly namespace: string;
  /** Only the findings that this object or URL causes or suffers from. */
  readonly about?: Subject | URL | undefined;
  /** Includes what is still normal, such as a pod that is starting. */
  readonly includesNormal?: boolean;
  /** Sends one request for the URL to an ingress proxy. */
  readonly sendsRequest?: boolean;
  /** Also reads the logs of workloads that have no symptom. */
  readonly searchesLogs?: boolean;
  /** With `about`: also the faults of the workloads that use the object, unless they have another known cause. */
  readonly includesUsers?: boolean;
}

export function observe(
  { routes, ports, traffic, ...sources }: ObservationDependencies,
  nowMs: number,
): Observations {
  let table: ZoneRoutes | undefined;
  return {
    ...sources,
    nowMs,
    refuses: ports.refuses,
    trafficOf: traffic.of,
    routes: () => (table ??= routes.table()),
  };
}

interface Causes {
  /** Of the whole namespace. */
  readonly all: readonly RootCause[];
  /** Those that the object or URL in the query shows. */
  readonly asked: readonly RootCause[];
}

async function findCauses(
  sources: DiagnoserDependencies,
  { namespace, about, includesNormal = false }: DiagnosisQuery,
  response: ProxyResponse | undefined,
): Promise<Causes> {
  const { view, clock } = sources;
  const seen = observe(sources, clock.wallMs());
  const finder = createCauseFinder(seen, {
    namespace,
    includesNormal: includesNormal && about === undefined,
  });
  const namespaces =
    namespace === ''
      ? ['', ...view.list('Namespace').map(({ metadata }) => metadata.name)]
      : [namespace];
  const zones =
    namespace === ''
      ? seen.outages().map(({ zone }) => ({ kind: 'Zone', namespace, name: zone }))
      : [];
  const chains = [...finder.chainsOf(zones.flatMap(finder.symptomsOf))];
  const examined = new Set<string>();
  for (const one of namespaces) {
    for (const subject of subjectsIn(view, one)) {
      if (examined.has(idOf(subject))) continue;
      examined.add(idOf(subject));
      chains.push(...finder.chainsOf(finder.symptomsOf(subject)));
      if (examined.size % SUBJECTS_PER_TURN === 0) await wait(clock, 0);
    }
  }
  const all = rootCauses(chains);
  if (about === undefined) return { all, asked: all };
  const own =
    about instanceof URL
      ? urlSymptoms(about, namespace, seen, finder, response)
      : finder.symptomsOf(about);
  const faults = finder.chainsOf(own);
  const asked =
    faults.length > 0 || !includesNormal
      ? faults
      : createCauseFinder(seen, { namespace, includesNormal }).chainsOf(own);
  // The whole namespace was examined to know what else each cause affects.
  const known = (root: RootCause): RootCause =>
    all.find(({ symptom }) => idOf(symptom) === idOf(root.symptom)) ?? root;
  return { all, asked: rootCauses(asked).map(known) };
}

async function requestUrl(
  sources: DiagnoserDependencies,
  { about, namespace, sendsRequest }: DiagnosisQuery,
): Promise<ProxyResponse | undefined> {
  if (!(about instanceof URL) || sendsRequest !== true) return undefined;
  const target = proxyTargetOf(about, namespace, observe(sources, sources.clock.wallMs()));
  return target && sources.requestProxy?.(about, target);
}

/** The pods whose logs may explain what the user asks about. */
function podsAskedAbout(
  { namespace, about }: DiagnosisQuery,
  seen: Observations,
): readonly Stored<'Pod'>[] {
  if (about === undefined) return seen.view.list('Pod', namespace || undefined);
  if (about instanceof URL) return [];
  return seen.view
    .list('Pod', namespace)
    .filter((pod) =>
      [subjectOf('Pod', pod), ownerOfPod(pod, seen.view)].some(
        (one) => one && idOf(one) === idOf(about),
      ),
    );
}

const concerns = (root: RootCause, subject: Subject): boolean =>
  [root.symptom, ...(findingOf(root).affects ?? [])].some((one) => idOf(one) === idOf(subject));

/** What only the logs show, for the workloads that no cause names. A note is left out unless its workload was named. */
async function logSymptoms(
  sources: DiagnoserDependencies,
  query: DiagnosisQuery,
  known: readonly RootCause[],
): Promise<{ readonly logged: readonly Symptom[]; readonly unreadLogs: readonly Subject[] }> {
  if (query.searchesLogs !== true) return { logged: [], unreadLogs: [] };
  const seen = observe(sources, sources.clock.wallMs());
  const named = new Set(
    known
      .filter(isFault)
      .map(findingOf)
      .flatMap((finding) => [finding, ...(finding.affects ?? [])].map(idOf)),
  );
  const examined = workloadsToExamine(podsAskedAbout(query, seen), seen.view).filter(
    ({ owner }) => !named.has(idOf(owner)) && query.mayReadLogs(owner.namespace),
  );
  const unread = new Set(examined);
  const found: Symptom[] = [];
  const scan = mapConcurrently(
    examined.slice(0, SCANNED_LOGS_LIMIT),
    CONCURRENT_SCANS,
    async (one) => {
      const sample = await sources.comparisons.newestLogs(one.owner);
      if (sample === undefined) return;
      unread.delete(one);
      const symptom = logSymptom(one, sample, seen);
      if (symptom !== undefined) found.push(symptom);
    },
  );
  await withTimeout(sources.clock, SCAN_TIMEOUT_MS, scan);
  const logged = found
    .filter(({ impact }) => impact !== 'note' || query.about !== undefined)
    .sort(
      (a, b) =>
        (a.onset?.earliestMs ?? 0) - (b.onset?.earliestMs ?? 0) || idOf(a).localeCompare(idOf(b)),
    );
  return { logged, unreadLogs: [...unread].map(({ owner }) => owner) };
}

const isFault = ({ impact }: RootCause): boolean => impact === 'outage' || impact === 'degraded';

const uses = (user: Symptom, used: Subject, seen: Observations): boolean =>
  neighbourhoodOf([user, ...(user.workloads ?? [])], seen, () => false).distanceOf(used) <
  UNRELATED;

/** Whether the object may be behind a fault that shows only in one of its users. */
const isSuspect = (root: RootCause, subject: Subject, seen: Observations): boolean =>
  isFault(root) &&
  (root.symptom.isUnexplained === true ||
    root.symptom.log !== undefined ||
    root.symptom.kind === 'Service') &&
  subject.namespace !== '' &&
  uses(root.symptom, subject, seen);

/** A log changes with the fault of a workload that it uses, or that uses it. That is one finding, and not two. */
function withLogSymptom(
  roots: readonly RootCause[],
  symptom: Symptom,
  seen: Observations,
): readonly RootCause[] {
  const related = roots.find(
    (root) =>
      (symptom.rule === 'logs-changed' || symptom.impact === 'degraded') &&
      isFault(root) &&
      root.symptom.namespace === symptom.namespace &&
      (uses(symptom, root.symptom, seen) || uses(root.symptom, symptom, seen)),
  );
  if (related === undefined)
    return [...roots, { symptom, consequences: [], impact: symptom.impact }];
  return roots.map((root) =>
    root === related ? { ...root, consequences: [...root.consequences, symptom] } : root,
  );
}

/** The findings, ordered by what users lose. */
export async function diagnoseObjects(
  sources: DiagnoserDependencies,
  query: DiagnosisQuery,
): Promise<readonly Finding[]> {
  const { clock, ports, traffic } = sources;
  const { about, namespace } = query;
  const rerouted = reroutedServices(observe(sources, clock.wallMs()), namespace);
  const [response, hasTraffic] = await Promise.all([
    requestUrl(sources, query),
    withTimeout(clock, TRAFFIC_TIMEOUT_MS, traffic.refresh(rerouted)),
  ]);
  let causes = await findCauses(sources, query, response);
  // A pass asks about ports. After a closed port, the next pass asks which other port is open.
  let hasChecked: boolean | undefined = true;
  for (let pass = 0; pass < 2 && hasChecked === true; pass++) {
    hasChecked = await withTimeout(clock, PORTS_TIMEOUT_MS, ports.settled());
    if (hasChecked === true) causes = await findCauses(sources, query, response);
  }
  const { all, asked } = causes;
  // What uses the object may show its fault only in a log, too.
  const scanned = query.includesUsers === true ? { ...query, about: undefined } : query;
  const { logged, unreadLogs } = await logSymptoms(sources, scanned, [...all, ...asked]);
  const seen = observe(sources, clock.wallMs());
  const roots = logged
    .reduce((known, symptom) => withLogSymptom(known, symptom, seen), [
      ...new Set([...all, ...asked]),
    ] as readonly RootCause[])
    .filter(
      (root) =>
        about === undefined ||
        asked.some(({ symptom }) => symptom === root.symptom) ||
        (!(about instanceof URL) &&
          (concerns(root, about) ||
            (query.includesUsers === true
              ? isSuspect(root, about, seen)
              : logged.includes(root.symptom)))),
    );
  const findings = sortFindings(roots.map((root) => ({ ...findingOf(root), root })));
  const remaining: Record<keyof typeof EXPLAINED_LIMITS, number> = { ...EXPLAINED_LIMITS };
  const explained = await Promise.all(
    findings
      .slice(0, FINDINGS_LIMIT)
      .map(async ({ root }) =>
        remaining[needsLookup(root) ? 'withLookup' : 'withoutLookup']-- > 0
          ? explain(root, sources, query, seen)
          : findingOf(root),
      ),
  );
  const isThorough = query.searchesLogs === true || query.sendsRequest === true;
  const unexamined = {
    lacksTraffic: hasTraffic !== true,
    lacksPorts: hasChecked === undefined,
    unreadLogs,
  };
  return isThorough ? [...explained, ...unexaminedNote(namespace, unexamined)] : explained;
}

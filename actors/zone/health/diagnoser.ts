// The diagnoser: answers what is wrong with the cluster, a namespace, an object or a URL. It gathers observations for
// the pure rules in symptoms/ and root-causes.ts, and then looks up the evidence for what they found.

import { wait, type Clock } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { Evidence, Finding, Subject } from '../../objects/health/finding.ts';
import type { RouteWatch, ZoneRoutes } from '../../objects/ingress/route-watch.ts';
import { idOf } from './alert.ts';
import { sortFindings } from './finding-formats.ts';
import { withLogCause } from './log-causes.ts';
import { lastLines, type LogReaders } from './log-evidence.ts';
import { loggedErrors, logsToExamine } from './logged-errors.ts';
import type { ProxyResponse, RequestProxy } from '../../objects/ingress/proxy-response.ts';
import type { PortChecks } from './port-checks.ts';
import { createCauseFinder, rootCauses, type RootCause } from './root-causes.ts';
import { ownerOfPod } from './symptoms/owners.ts';
import { subjectOf, type Observations, type Symptom } from './symptoms/symptom.ts';
import { subjectsIn } from './symptoms/symptoms.ts';
import type { TrafficReadings } from './traffic-readings.ts';
import { proxyTargetOf, urlSymptoms } from './url-symptoms.ts';

const FINDINGS_LIMIT = 200;
const CONSEQUENCES_LIMIT = 50;
/** Logs and the scheduler's verdicts are looked up for this many findings, the worst first. */
const LOOKUPS_LIMIT = 20;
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

export interface DiagnoserDependencies extends ObservationDependencies, LogReaders {
  readonly clock: Clock;
  /** For each of a few nodes, why it refuses a pending pod. */
  readonly verdictsOn: (pod: Stored<'Pod'>) => readonly string[];
  /** Absent where no proxy can be reached. */
  readonly requestProxy?: RequestProxy | undefined;
}

export interface DiagnosisQuery {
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
  readonly mayReadLogs: (namespace: string) => boolean;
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

async function findCauses(
  sources: DiagnoserDependencies,
  { namespace, about, includesNormal = false }: DiagnosisQuery,
  response: ProxyResponse | undefined,
): Promise<readonly RootCause[]> {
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
  if (about === undefined) return all;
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
  return rootCauses(asked).map(
    (root) => all.find(({ symptom }) => idOf(symptom) === idOf(root.symptom)) ?? root,
  );
}

function findingOf({ symptom, consequences, impact }: RootCause): Symptom {
  return {
    ...symptom,
    impact,
    affects: consequences.slice(0, CONSEQUENCES_LIMIT).map((effect) => ({
      kind: effect.kind,
      namespace: effect.namespace,
      name: effect.name,
      text:
        effect.why === undefined || effect.kind === 'Service'
          ? effect.title
          : `${effect.title}: ${effect.why}`,
    })),
  };
}

async function withEvidence(
  finding: Symptom,
  sources: DiagnoserDependencies,
  query: DiagnosisQuery,
): Promise<Finding> {
  const { log, pendingPod, namespace } = finding;
  const readsLog = log !== undefined && query.mayReadLogs(namespace);
  const logged = readsLog ? await lastLines(log, sources, sources.clock) : undefined;
  const found: readonly Evidence[] = [
    { label: 'Last log lines', lines: logged ?? [] },
    {
      label: 'Log',
      lines: readsLog && logged === undefined ? ['Its machine did not send the log in time.'] : [],
    },
    { label: 'Machines', lines: pendingPod ? sources.verdictsOn(pendingPod) : [] },
  ];
  return {
    ...(logged ? withLogCause(finding, logged, observe(sources, sources.clock.wallMs())) : finding),
    evidence: [...(finding.evidence ?? []), ...found.filter(({ lines }) => lines.length > 0)],
  };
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
  if (about === undefined) return seen.view.list('Pod', namespace);
  if (about instanceof URL) return [];
  return seen.view
    .list('Pod', namespace)
    .filter((pod) =>
      [subjectOf('Pod', pod), ownerOfPod(pod, seen.view)].some(
        (one) => one && idOf(one) === idOf(about),
      ),
    );
}

/** What only the logs show, for the workloads that no finding names. A note is left out unless its workload was named. */
async function logFindings(
  sources: DiagnoserDependencies,
  query: DiagnosisQuery,
  known: readonly Finding[],
): Promise<readonly Finding[]> {
  if (query.searchesLogs !== true || query.namespace === '' || !query.mayReadLogs(query.namespace))
    return [];
  if (query.about !== undefined && known.length > 0) return [];
  const seen = observe(sources, sources.clock.wallMs());
  const named = new Set(
    known.flatMap((finding) => [finding, ...(finding.affects ?? [])]).map(idOf),
  );
  const logs = logsToExamine(podsAskedAbout(query, seen), seen.view, seen.nowMs)
    .filter(({ owner }) => !named.has(idOf(owner)))
    .slice(0, LOOKUPS_LIMIT);
  const found = await Promise.all(
    logs.map(
      async (one) =>
        loggedErrors(one, (await lastLines(one.log, sources, sources.clock)) ?? [], seen) ?? [],
    ),
  );
  return found.flat().filter(({ impact }) => impact !== 'note' || query.about !== undefined);
}

/** The findings, ordered by what users lose. */
export async function diagnoseObjects(
  sources: DiagnoserDependencies,
  query: DiagnosisQuery,
): Promise<readonly Finding[]> {
  const [response] = await Promise.all([
    requestUrl(sources, query),
    Promise.race([sources.traffic.refresh(), wait(sources.clock, TRAFFIC_TIMEOUT_MS)]),
  ]);
  let causes = await findCauses(sources, query, response);
  // A pass asks about ports. After a closed port, the next pass asks which other port is open.
  for (let pass = 0; pass < 2; pass++) {
    if (
      (await Promise.race([sources.ports.settled(), wait(sources.clock, PORTS_TIMEOUT_MS)])) !==
      true
    )
      break;
    causes = await findCauses(sources, query, response);
  }
  const findings = sortFindings(causes.map(findingOf)).slice(0, FINDINGS_LIMIT);
  let lookups = 0;
  const explained = Promise.all(
    findings.map(async (finding) =>
      (finding.log ?? finding.pendingPod) && lookups++ < LOOKUPS_LIMIT
        ? withEvidence(finding, sources, query)
        : finding,
    ),
  );
  const logged = await logFindings(sources, query, findings);
  return [...(await explained), ...logged];
}

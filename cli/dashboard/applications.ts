// Groups workloads into applications, which are namespaces and Compose projects, with their health and traffic.

import type { ChangeObject } from '../../actors/objects/history/change.ts';
import type { Finding } from './findings.ts';
import { byHealth, plural, type Health } from './health.ts';
import { idOf, type AnyObject } from './objects.ts';
import type { InstantAnswer } from './disks.ts';
import { isFinishedRun, type Workload } from './workloads.ts';

export const PROJECT_LABEL = 'skein.dev/compose-project';

export interface Application {
  /** `NAMESPACE`, or `NAMESPACE/PROJECT` for a Compose project that shares its namespace. */
  readonly id: string;
  readonly namespace: string;
  readonly project: string | undefined;
  /** The projects that share the namespace, and are applications of their own. */
  readonly otherProjects: readonly string[];
  readonly workloads: readonly Workload[];
  /** The worst first. */
  readonly findings: readonly Finding[];
  readonly health: Health;
  /** What is wrong, or a word such as `healthy`. */
  readonly state: string;
}

export const projectOf = ({ controller, pods }: Workload): string | undefined =>
  (controller ?? pods[0]?.pod)?.metadata?.labels?.[PROJECT_LABEL];

/** Whether something in this namespace, with this project label, belongs to the application. */
function covers(
  application: Application,
  namespace: string | undefined,
  project: string | undefined,
): boolean {
  if (namespace !== application.namespace) return false;
  return application.id === namespace
    ? !application.otherProjects.includes(project ?? '')
    : project === application.project;
}

export const objectsOf = <T extends AnyObject>(
  application: Application,
  all: readonly T[],
): readonly T[] =>
  all.filter(({ metadata }) =>
    covers(application, metadata?.namespace, metadata?.labels?.[PROJECT_LABEL]),
  );

export const changesIn = (
  application: Application,
  all: readonly ChangeObject[],
): readonly ChangeObject[] =>
  all.filter(({ metadata, status }) => covers(application, metadata.namespace, status.project));

function stateOf(
  workloads: readonly Workload[],
  findings: readonly Finding[],
  isCurrent: boolean,
): Pick<Application, 'health' | 'state'> {
  const [worst, ...more] = findings.filter(({ health }) => health !== 'note');
  if (worst !== undefined) {
    const rest = more.length === 0 ? '' : `, and ${plural(more.length, 'more problem')}`;
    return { health: worst.health as Health, state: `${worst.title.replace(/\.$/, '')}${rest}` };
  }
  if (!isCurrent) return { health: 'unknown', state: 'unknown' };
  const lasting = workloads.filter(({ isOver }) => isOver !== true);
  const [unsettled] = lasting.toSorted((a, b) => byHealth(a.health, b.health));
  if (unsettled !== undefined && unsettled.health !== 'well')
    return { health: unsettled.health, state: `${unsettled.name}: ${unsettled.word}` };
  const isStopped = lasting.every(({ word }) => word === 'off' || word === 'suspended');
  return { health: 'well', state: isStopped ? 'nothing runs' : 'healthy' };
}

function applicationsIn(
  namespace: string,
  workloads: readonly Workload[],
  findings: readonly Finding[],
  isCurrent: boolean,
): readonly Application[] {
  const groups = [...Map.groupBy(workloads, (one) => projectOf(one) ?? '').values()].map(
    (own) => [projectOf(own[0]!), own] as const,
  );
  const owners = new Map(workloads.map((one) => [one.id, projectOf(one)]));
  const projects = groups.flatMap(([project]) => project ?? []);
  return (groups.length === 0 ? [[undefined, []] as const] : groups).map(([project, own]) => {
    // A finding that names no workload may concern any application of the namespace.
    const ours = findings.filter(({ subject, affects }) => {
      const named = [subject, ...affects].map(idOf).filter((id) => owners.has(id));
      return named.length === 0 || named.some((id) => owners.get(id) === project);
    });
    return {
      id: groups.length > 1 && project !== undefined ? `${namespace}/${project}` : namespace,
      namespace,
      project,
      otherProjects: projects.filter((one) => one !== project),
      workloads: own.filter((one) => !isFinishedRun(one)),
      findings: ours,
      ...stateOf(own, ours, isCurrent),
    };
  });
}

/** The least healthy first. `others` are further namespaces to list, such as those that have only routes. */
export function applicationsOf(
  workloads: readonly Workload[],
  findings: readonly Finding[],
  isCurrent: boolean,
  others: readonly string[] = [],
): readonly Application[] {
  const running = Map.groupBy(workloads, ({ namespace }) => namespace);
  const named = findings.flatMap((finding) =>
    [...new Set([finding.subject, ...finding.affects].map(({ namespace }) => namespace))].map(
      (namespace) => ({ namespace, finding }),
    ),
  );
  const found = Map.groupBy(named, ({ namespace }) => namespace);
  return [...new Set([...running.keys(), ...found.keys(), ...others])]
    .filter((namespace) => namespace !== '')
    .flatMap((namespace) => {
      const own = (found.get(namespace) ?? []).map(({ finding }) => finding);
      return applicationsIn(namespace, running.get(namespace) ?? [], own, isCurrent);
    })
    .sort((a, b) => byHealth(a.health, b.health) || a.id.localeCompare(b.id));
}

export const TRAFFIC_PATH = `/prometheus/api/v1/query?query=${encodeURIComponent(
  'sum by (namespace, service, code) (rate(skein_ingress_requests_total[2m]))',
)}`;

/** Requests a second through the ingress proxy, and the share of them that got a 5xx response. */
export interface Traffic {
  readonly rate: number;
  readonly errorShare: number;
}

export const LATENCY_PATH: string = `/prometheus/api/v1/query?query=${encodeURIComponent(
  'histogram_quantile(0.95, sum by (namespace, service, le) (rate(skein_ingress_response_duration_seconds_bucket[2m])))',
)}`;

/** A split route's label lists several Services. */
const seriesOf = (
  answer: InstantAnswer | undefined,
  namespace: string,
  services: readonly string[],
): NonNullable<NonNullable<InstantAnswer['data']>['result']> =>
  (answer?.data?.result ?? []).filter(
    ({ metric }) =>
      metric['namespace'] === namespace &&
      (metric['service'] ?? '').split(',').some((one) => services.includes(one)),
  );

/** The 95th percentile of the slowest of these Services, in seconds; undefined without requests. */
export function latencyOf(
  answer: InstantAnswer | undefined,
  namespace: string,
  services: readonly string[],
): number | undefined {
  const seconds = seriesOf(answer, namespace, services)
    .map(({ value }) => Number(value[1]))
    .filter(Number.isFinite);
  return seconds.length === 0 ? undefined : Math.max(...seconds);
}

/** The traffic to these Services; undefined if there is no series. */
export function trafficOf(
  answer: InstantAnswer | undefined,
  namespace: string,
  services: readonly string[],
): Traffic | undefined {
  const series = seriesOf(answer, namespace, services);
  const sum = (some: typeof series): number =>
    some.reduce((all, { value }) => all + Number(value[1]), 0);
  const rate = sum(series);
  const errors = sum(series.filter(({ metric }) => metric['code'] === '5xx'));
  return series.length === 0 ? undefined : { rate, errorShare: rate === 0 ? 0 : errors / rate };
}

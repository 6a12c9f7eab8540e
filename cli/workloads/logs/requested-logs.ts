// The options that select logs, and the query of a search for them.

import { findNamed } from '../../objects/bare-names.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { podSelectorOf } from '../../objects/pod-choice.ts';
import type { Session } from '../../client/session.ts';
import type { LogQuery } from './log-search.ts';
import { collectionOf } from '../../client/any-kind.ts';

/**
 * The log archive records which pods belonged to workloads of these kinds. For other kinds, the selector finds the
 * pods.
 */
const WORKLOADS: readonly string[] = [
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
  'ReplicationController',
  'Job',
  'CronJob',
];

export interface LogOptions {
  /** NAME, HOST or KIND/NAME. */
  readonly target?: string | undefined;
  readonly selector?: string | undefined;
  readonly isOfAllNamespaces?: boolean;
  readonly node?: string | undefined;
  readonly container?: string | undefined;
  readonly isOfAllContainers?: boolean;
  readonly follow?: boolean | undefined;
  readonly previous?: boolean | undefined;
  readonly timestamps?: boolean | undefined;
  readonly tailLines?: number | undefined;
  /** A duration, or for a search also a timestamp. */
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly grep?: readonly string[];
  readonly not?: readonly string[];
  readonly regexp?: readonly string[];
  /** The number of context lines. */
  readonly around?: string | undefined;
  readonly output?: string | undefined;
}

/** Options that only make sense for a search. */
const SEARCH_OPTIONS = ['grep', 'not', 'regexp', 'until', 'node', 'around', 'output'] as const;

export const isGiven = (option: string | readonly string[] | undefined): boolean =>
  [option ?? []].flat().length > 0;

/** The query parameters that say where the log of a container begins. Throws a usage error. */
export function logStart({
  tailLines,
  since,
}: LogOptions): Readonly<Record<string, number | undefined>> {
  if (since === undefined) return { tailLines };
  const sinceSeconds = parseSeconds(since);
  if (sinceSeconds !== undefined && sinceSeconds > 0) return { tailLines, sinceSeconds };
  throw wrongUsage(`--since ${JSON.stringify(since)} is not a time such as 30s, 5m or 2h.`);
}

const isWorkload = (target: string | undefined): boolean =>
  target?.includes('/') === true && !/^(po|pods?)\//i.test(target);

/** Whether the command searches the logs of all peers, instead of printing one container's log. */
export function isSearch(options: LogOptions): boolean {
  return (
    options.isOfAllNamespaces === true ||
    SEARCH_OPTIONS.some((name) => isGiven(options[name])) ||
    (isWorkload(options.target) && options.since !== undefined)
  );
}

/** Whether a bare name with --since means a workload, all of whose pods are then searched. */
export async function isWorkloadSince(
  session: Session,
  { target: name, since, follow }: LogOptions,
): Promise<boolean> {
  if (name === undefined || since === undefined || follow === true) return false;
  const [named] = await findNamed(session, name, session.namespace).catch(() => []);
  return isWorkload(named?.target);
}

/** Converts a time flag, if given, to the API's query parameter. Throws a usage error. */
export function momentOf(flag: 'since' | 'until', text: string | undefined): LogQuery {
  if (text === undefined) return [];
  const isTime = /^\d{4}-/.test(text) && !Number.isNaN(Date.parse(text));
  if (isTime || parseSeconds(text) !== undefined) return [[flag, text]];
  throw wrongUsage(
    `--${flag} ${JSON.stringify(text)} is neither a duration such as 30s, 5m or 2h nor a timestamp such as ` +
      '2026-01-31T14:00:00Z.',
  );
}

/** The query parameters that select pods: by name, by workload, or by labels. */
async function chosenPods(target: string, session: Session): Promise<LogQuery> {
  // A pod's logs outlive it, and its zone may be unreachable, so a name that nothing has still means a pod.
  const [named] = target.includes('/')
    ? [{ target }]
    : await findNamed(session, target, session.namespace).catch(() => []);
  const [kind = '', name] = named?.target.split('/', 2) ?? ['pods', target];
  if (name === undefined || name === '') {
    throw wrongUsage(`${JSON.stringify(target)} is neither a pod nor KIND/NAME.`);
  }
  const resource = (await session.resources()).named(kind);
  if (resource.plural === 'pods' && resource.group === '') return [['pod', name]];
  if (WORKLOADS.includes(resource.kind)) {
    return [
      ['kind', resource.kind],
      ['name', name],
    ];
  }
  const object = await collectionOf(session.client, resource, session.namespace).get(name);
  const selector = podSelectorOf({ kind: resource.kind, ...object });
  if (selector !== undefined) return [['selector', selector]];
  throw wrongUsage(`${target} has no pod selector.`);
}

export async function logQuery(session: Session, options: LogOptions): Promise<LogQuery> {
  const { target } = options;
  const parameter = (name: string, values: string | readonly string[] | undefined): LogQuery =>
    [values ?? []].flat().map((value) => [name, value] as const);
  const pods = target === undefined ? [] : await chosenPods(target, session);
  // Both the Service's selector and the command line's selector must match.
  const selectors = [...pods, ...parameter('selector', options.selector)]
    .filter(([name]) => name === 'selector')
    .map(([, text]) => text);
  return [
    ...parameter('namespace', options.isOfAllNamespaces === true ? undefined : session.namespace),
    ...pods.filter(([name]) => name !== 'selector'),
    ...parameter('selector', selectors.length === 0 ? undefined : selectors.join(',')),
    ...parameter('container', options.container),
    ...parameter('node', options.node),
    ...parameter('contains', options.grep),
    ...parameter('not', options.not),
    ...parameter('regexp', options.regexp),
    ...parameter('context', options.around),
    ...momentOf('since', options.since),
    ...momentOf('until', options.until),
  ];
}

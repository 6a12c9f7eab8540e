// Reads from the command line which logs are searched or followed.

import { findNamed } from '../../objects/bare-names.ts';
import type { Invocation } from '../../shell/command.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { podSelectorOf } from '../../objects/pod-choice.ts';
import { pathOf } from '../../client/resources.ts';
import type { Session } from '../../client/session.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { LogQuery } from './log-search.ts';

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

/** Flags that only make sense for a search. */
const SEARCH_FLAGS = ['grep', 'not', 'regexp', 'until', 'node', 'around', 'output'];

const isWorkload = (target: string | undefined): boolean =>
  target?.includes('/') === true && !/^(po|pods?)\//i.test(target);

/** Whether the command searches the logs of all peers, instead of printing one container's log. */
export function isSearch({ args }: Invocation): boolean {
  const [target] = args.positionals;
  return (
    args.isSet('all') === true ||
    SEARCH_FLAGS.some((flag) => args.texts(flag).length > 0) ||
    (isWorkload(target) && args.text('since') !== undefined)
  );
}

/** Whether a bare name with --since means a workload, all of whose pods are then searched. */
export async function isWorkloadSince({ args }: Invocation, session: Session): Promise<boolean> {
  const [name] = args.positionals;
  if (name === undefined || args.text('since') === undefined || args.isSet('follow') === true)
    return false;
  const [named] = await findNamed(session, name, session.namespace).catch(() => []);
  return isWorkload(named?.target);
}

/** Converts a time flag, if given, to the API's query parameter. Throws a usage error. */
export function momentOf({ args, command }: Invocation, flag: string): LogQuery {
  const text = args.text(flag);
  if (text === undefined) return [];
  const isTime = /^\d{4}-/.test(text) && !Number.isNaN(Date.parse(text));
  if (isTime || parseSeconds(text) !== undefined) return [[flag, text]];
  throw wrongUsage(
    `--${flag} ${JSON.stringify(text)} is neither a duration such as 30s, 5m or 2h nor a timestamp such as ` +
      '2026-01-31T14:00:00Z.',
    command.name,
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
    throw wrongUsage(`${JSON.stringify(target)} is neither a pod nor KIND/NAME.`, 'logs');
  }
  const resource = (await session.resources()).named(kind);
  if (resource.plural === 'pods' && resource.group === '') return [['pod', name]];
  if (WORKLOADS.includes(resource.kind)) {
    return [
      ['kind', resource.kind],
      ['name', name],
    ];
  }
  const path = pathOf(resource, session.namespace, name);
  const object = await session.client.json<ApiObject>({ path });
  const selector = podSelectorOf({ kind: resource.kind, ...object });
  if (selector !== undefined) return [['selector', selector]];
  throw wrongUsage(`${target} has no pod selector.`, 'logs');
}

export async function logQuery(invocation: Invocation, session: Session): Promise<LogQuery> {
  const { args } = invocation;
  const [target] = args.positionals;
  const one = (flag: string, name = flag): LogQuery => {
    const text = args.text(flag);
    return text === undefined ? [] : [[name, text]];
  };
  const each = (flag: string, name = flag): LogQuery =>
    args.texts(flag).map((text) => [name, text] as const);
  const pods = target === undefined ? [] : await chosenPods(target, session);
  // Both the Service's selector and the command line's selector must match.
  const selectors = [...pods, ...one('selector')].filter(([name]) => name === 'selector');
  return [
    ...(args.isSet('all') === true ? [] : [['namespace', session.namespace] as const]),
    ...pods.filter(([name]) => name !== 'selector'),
    ...(selectors.length === 0
      ? []
      : [['selector', selectors.map(([, text]) => text).join(',')] as const]),
    ...one('container'),
    ...one('node'),
    ...each('grep', 'contains'),
    ...each('not'),
    ...each('regexp'),
    ...one('around', 'context'),
    ...momentOf(invocation, 'since'),
    ...momentOf(invocation, 'until'),
  ];
}

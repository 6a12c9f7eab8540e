// `skein logs`: prints the logs of one pod, or searches the logs of all peers.

import { pipeline } from 'node:stream/promises';
import type { Client } from '../../client/client.ts';
import { namespaceFlag, selectorFlag, type Command, type Invocation } from '../../shell/command.ts';
import {
  CommandFailure,
  EXIT,
  isNotFound,
  refused,
  unreachablePeer,
  wrongUsage,
} from '../../shell/failure.ts';
import { isSearch, isWorkloadSince, logQuery, momentOf } from '../logs/requested-logs.ts';
import { followAsked } from '../logs/follow-logs.ts';
import { searchLogs, type LogQuery } from '../logs/log-search.ts';
import { printedLine, type LineForm } from '../logs/printed-line.ts';
import { isTerminal, shownStream } from '../../output/shown-text.ts';
import { findPods } from '../../objects/pod-choice.ts';
import { pathOf, type Resources } from '../../client/resources.ts';
import type { Session } from '../../client/session.ts';
import type { ApiObject } from '../../client/watch.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { withQuery } from '../../client/api/collection.ts';

function sinceSeconds({ args }: Invocation): number | undefined {
  const since = args.text('since');
  if (since === undefined) return undefined;
  const seconds = parseSeconds(since);
  if (seconds !== undefined && seconds > 0) return seconds;
  throw wrongUsage(`--since ${JSON.stringify(since)} is not a time such as 30s, 5m or 2h.`, 'logs');
}

function tailLines({ args }: Invocation): number | undefined {
  return args.text('tail') === '-1' ? undefined : args.count('tail');
}

const containersOf = (pod: ApiObject): readonly string[] =>
  ((pod.spec?.['containers'] ?? []) as readonly { name: string }[]).map(({ name }) => name);

async function printLog(
  invocation: Invocation,
  client: Client,
  resources: Resources,
  pod: ApiObject,
  container: string | undefined,
): Promise<void> {
  const { args, terminal } = invocation;
  const { name = '', namespace = '' } = pod.metadata ?? {};
  const isFollowing = args.isSet('follow');
  const path = withQuery(pathOf(resources.named('pods'), namespace, name, 'log'), {
    container,
    follow: isFollowing,
    previous: args.isSet('previous'),
    timestamps: args.isSet('timestamps'),
    tailLines: tailLines(invocation),
    sinceSeconds: sinceSeconds(invocation),
  });
  const stream = await client.stream({ path, accept: '*/*' }, terminal.interrupted);
  const { outStream } = terminal;
  try {
    await (isTerminal(outStream)
      ? pipeline(stream, shownStream(), outStream, { end: false })
      : pipeline(stream, outStream, { end: false }));
  } catch (error) {
    if (terminal.interrupted.aborted) return;
    if ((error as NodeJS.ErrnoException).code === 'EPIPE') return;
    throw unreachablePeer(
      `The log stream of ${name} was interrupted: ${(error as Error).message}.`,
      error,
    );
  }
}

/** Prints the log lines that all peers find. Returns the number of lines. */
export async function printFound(
  invocation: Invocation,
  session: Session,
  asked?: LogQuery,
): Promise<number> {
  const { args, terminal } = invocation;
  const format = args.text('output');
  if (format !== undefined && format !== 'json') {
    throw wrongUsage(`--output ${JSON.stringify(format)} is not json.`, 'logs');
  }
  const query = asked ?? (await logQuery(invocation, session));
  const { lines, notes } = await searchLogs(session.client, query, tailLines(invocation));
  const isOnePod = query.some(([name]) => name === 'pod');
  const isAll = args.isSet('all') === true;
  const form: LineForm = {
    place: isAll ? 'namespace' : isOnePod ? 'none' : 'pod',
    hasTime: args.isSet('timestamps') === true,
    isShown: isTerminal(terminal.outStream),
  };
  for (const line of lines) {
    terminal.outStream.write(
      format === 'json' ? `${JSON.stringify(line)}\n` : printedLine(line, form),
    );
  }
  for (const note of notes) terminal.err(`${note}\n`);
  return lines.length;
}

/** If the pod's node does not respond, another node may have a replica of its log. */
async function printLogOrReplica(
  invocation: Invocation,
  session: Session,
  resources: Resources,
  pod: ApiObject,
  container: string | undefined,
): Promise<void> {
  const { args } = invocation;
  try {
    await printLog(invocation, session.client, resources, pod, container);
  } catch (error) {
    const isAway = error instanceof CommandFailure && error.status?.code === 503;
    if (!isAway || args.isSet('follow') === true || args.isSet('previous') === true) throw error;
    const { name = '', namespace = '' } = pod.metadata ?? {};
    const found = await printFound(invocation, session, [
      ['namespace', namespace],
      ['pod', name],
      ...(container === undefined ? [] : [['container', container] as const]),
      ...momentOf(invocation, 'since'),
    ]).catch(() => 0);
    if (found === 0) throw error;
  }
}

/** Returns the pods that exist. For a deleted pod, its archived log is printed instead. */
async function podsOrPast(
  invocation: Invocation,
  session: Session,
): Promise<readonly ApiObject[] | undefined> {
  const { args, terminal } = invocation;
  const [target] = args.positionals;
  try {
    return await findPods(session, target, args.text('selector'));
  } catch (error) {
    const isPast = args.isSet('follow') !== true && args.isSet('previous') !== true;
    // While a zone is unreachable, it is unknown whether the pod exists, but its retained logs may be elsewhere.
    const isUnknown = error instanceof CommandFailure && error.status?.code === 503;
    if (!(isNotFound(error) || isUnknown) || !isPast) throw error;
    // A peer of an older version cannot search archived logs.
    const found = await printFound(invocation, session).catch(() => 0);
    if (found === 0) throw error;
    const hasNoPods = (error as CommandFailure).status?.reason === 'NoPods';
    terminal.err(
      `${target} ${isUnknown ? 'was not found' : hasNoPods ? 'has no pods now' : 'no longer exists'}; these are its retained logs.\n`,
    );
    return undefined;
  }
}

export const logsCommand: Command = {
  name: 'logs',
  summary: 'Print or search the logs of containers',
  usage: '[NAME | HOST | KIND/NAME]',
  flags: {
    follow: { short: 'f', help: 'follow the log' },
    tail: { value: 'N', help: 'only the last N lines' },
    since: {
      value: 'TIME',
      help: 'only lines newer than TIME: 30s, 5m, 2h. KIND/NAME then includes deleted pods',
    },
    until: { value: 'TIME', help: 'only lines older than TIME' },
    all: { short: 'A', aliases: ['all-namespaces'], help: 'search the logs of all namespaces' },
    grep: { value: 'TEXT', repeatable: true, help: 'only lines with TEXT' },
    not: { value: 'TEXT', repeatable: true, help: 'only lines without TEXT' },
    regexp: { value: 'PATTERN', repeatable: true, help: 'only lines that match PATTERN' },
    around: { short: 'C', value: 'N', help: 'with N lines before and after each' },
    node: { value: 'NAME', help: 'only logs of this node' },
    container: { short: 'c', value: 'NAME', help: 'which container, when there are several' },
    'all-containers': { help: 'all containers, one after another' },
    previous: { short: 'p', help: 'of the container before its last restart' },
    timestamps: { help: 'with the time of each line' },
    output: { short: 'o', value: 'FORMAT', help: 'json: an object for each line that is found' },
    ...selectorFlag,
    ...namespaceFlag,
  },
  asksPeer: true,
  endsWhenUnread: true,
  examples: [
    'skein logs web-0 -f',
    'skein logs deploy/hello --since 2h',
    'skein logs --all --since 1h --grep timeout',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const [target, extra] = args.positionals;
    const selector = args.text('selector');
    const searches = isSearch(invocation);
    const isNamed = (target === undefined) !== (selector === undefined);
    if (extra !== undefined || !(isNamed || searches)) {
      throw wrongUsage('Specify one pod, one KIND/NAME, or a selector with -l.', 'logs');
    }
    const isFollowing = args.isSet('follow') === true;
    if (isFollowing && (searches || selector !== undefined)) {
      const begin = { tailLines: tailLines(invocation), sinceSeconds: sinceSeconds(invocation) };
      await followAsked(invocation, await invocation.session(), begin);
      return EXIT.done;
    }
    const session = await invocation.session();
    if (searches || (await isWorkloadSince(invocation, session))) {
      if ((await printFound(invocation, session)) === 0) terminal.err('No matching lines.\n');
      return EXIT.done;
    }
    const pods = await podsOrPast(invocation, session);
    if (pods === undefined) return EXIT.done;
    if (pods.length === 0) {
      throw refused(`No pod has the labels ${selector ?? ''} in namespace ${session.namespace}.`);
    }
    if (target !== undefined && pods.length > 1) {
      terminal.err(
        `Found ${pods.length} pods of ${target}, using pod/${pods[0]!.metadata?.name}\n`,
      );
    }
    const resources = await session.resources();
    for (const pod of target === undefined ? pods : pods.slice(0, 1)) {
      const all = args.isSet('all-containers') === true;
      const containers = all ? containersOf(pod) : [args.text('container')];
      for (const container of containers) {
        await printLogOrReplica(invocation, session, resources, pod, container);
      }
    }
    return EXIT.done;
  },
};

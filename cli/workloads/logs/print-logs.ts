// Prints logs: those of containers, or the lines that a search of all peers finds.

import { pipeline } from 'node:stream/promises';
import type { Client } from '../../client/client.ts';
import {
  CommandFailure,
  isNotFound,
  refused,
  unreachablePeer,
  wrongUsage,
} from '../../shell/failure.ts';
import {
  isSearch,
  isWorkloadSince,
  logQuery,
  momentOf,
  type LogOptions,
  logStart,
} from './requested-logs.ts';
import { searchLogs, type LogQuery } from './log-search.ts';
import { printedLine, type LineForm } from './printed-line.ts';
import { isTerminal, shownStream } from '../../output/shown-text.ts';
import { findPods } from '../../objects/pod-choice.ts';
import type { Session } from '../../client/session.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { followLogs } from './follow-logs.ts';

const containersOf = (pod: Pod): readonly string[] =>
  (pod.spec?.containers ?? []).map(({ name }) => name);

async function printLog(
  client: Client,
  terminal: Terminal,
  options: LogOptions,
  pod: Pod,
  container: string | undefined,
): Promise<void> {
  const { name = '', namespace = '' } = pod.metadata ?? {};
  const { follow, previous, timestamps } = options;
  const query = { container, follow, previous, timestamps, ...logStart(options) };
  const path = client.api.pods(namespace).path(name, { subresource: 'log', query });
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
  session: Session,
  terminal: Terminal,
  options: LogOptions,
  asked?: LogQuery,
): Promise<number> {
  const format = options.output;
  if (format !== undefined && format !== 'json') {
    throw wrongUsage(`--output ${JSON.stringify(format)} is not json.`);
  }
  const query = asked ?? (await logQuery(session, options));
  const { lines, notes } = await searchLogs(session.client, query, options.tailLines);
  const isOnePod = query.some(([name]) => name === 'pod');
  const isAll = options.isOfAllNamespaces === true;
  const form: LineForm = {
    place: isAll ? 'namespace' : isOnePod ? 'none' : 'pod',
    hasTime: options.timestamps === true,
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
  session: Session,
  terminal: Terminal,
  options: LogOptions,
  pod: Pod,
  container: string | undefined,
): Promise<void> {
  try {
    await printLog(session.client, terminal, options, pod, container);
  } catch (error) {
    const isAway = error instanceof CommandFailure && error.status?.code === 503;
    if (!isAway || options.follow === true || options.previous === true) throw error;
    const { name = '', namespace = '' } = pod.metadata ?? {};
    const found = await printFound(session, terminal, options, [
      ['namespace', namespace],
      ['pod', name],
      ...(container === undefined ? [] : [['container', container] as const]),
      ...momentOf('since', options.since),
    ]).catch(() => 0);
    if (found === 0) throw error;
  }
}

/** Returns the pods that exist. For a deleted pod, its archived log is printed instead. */
async function podsOrPast(
  session: Session,
  terminal: Terminal,
  options: LogOptions,
): Promise<readonly Pod[] | undefined> {
  const { target } = options;
  try {
    return await findPods(session, target, options.selector);
  } catch (error) {
    const isPast = options.follow !== true && options.previous !== true;
    // While a zone is unreachable, it is unknown whether the pod exists, but its retained logs may be elsewhere.
    const isUnknown = error instanceof CommandFailure && error.status?.code === 503;
    if (!(isNotFound(error) || isUnknown) || !isPast) throw error;
    // If the search fails too, the first error is the one to report.
    const found = await printFound(session, terminal, options).catch(() => 0);
    if (found === 0) throw error;
    const hasNoPods = (error as CommandFailure).status?.reason === 'NoPods';
    terminal.err(
      `${target} ${isUnknown ? 'was not found' : hasNoPods ? 'has no pods now' : 'no longer exists'}; these are its retained logs.\n`,
    );
    return undefined;
  }
}

export async function printLogs(
  session: Session,
  terminal: Terminal,
  options: LogOptions,
): Promise<void> {
  const { target, selector } = options;
  const searches = isSearch(options);
  if (options.follow === true && (searches || selector !== undefined))
    return followLogs(session, terminal, options);
  if (searches || (await isWorkloadSince(session, options))) {
    if ((await printFound(session, terminal, options)) === 0) terminal.err('No matching lines.\n');
    return;
  }
  const pods = await podsOrPast(session, terminal, options);
  if (pods === undefined) return;
  if (pods.length === 0) {
    throw refused(`No pod has the labels ${selector ?? ''} in namespace ${session.namespace}.`);
  }
  if (target !== undefined && pods.length > 1) {
    terminal.err(`Found ${pods.length} pods of ${target}, using pod/${pods[0]?.metadata?.name}\n`);
  }
  for (const pod of target === undefined ? pods : pods.slice(0, 1)) {
    const all = options.isOfAllContainers === true;
    const containers = all ? containersOf(pod) : [options.container];
    for (const container of containers) {
      await printLogOrReplica(session, terminal, options, pod, container);
    }
  }
}

// Follows the logs that the options select, from several pods and from pods that start later.

import { isForbidden, wrongUsage } from '../../shell/failure.ts';
import { podSelectorOf } from '../../objects/pod-choice.ts';
import type { Session } from '../../client/session.ts';
import type { ApiObject } from '../../client/watch.ts';
import { followPods, type Following } from './followed-pods.ts';
import { readableNamespaces } from './log-search.ts';
import { placeText } from './printed-line.ts';
import { isTerminal, shownLine } from '../../output/shown-text.ts';
import { type LogOptions, isGiven, logStart } from './requested-logs.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { collectionOf } from '../../client/any-kind.ts';

const PAST_ONLY = ['regexp', 'until', 'around', 'output'] as const;

/** A text without a capital letter matches in any case, as in a search. */
const has = (line: string, text: string): boolean =>
  (text === text.toLowerCase() ? line.toLowerCase() : line).includes(text);

async function chosen(
  session: Session,
  { target, node, selector }: LogOptions,
): Promise<Pick<Following, 'labelSelector' | 'isWanted'>> {
  const isThere = ({ spec }: ApiObject): boolean => node === undefined || spec?.nodeName === node;
  const selectors = [selector];
  if (target !== undefined) {
    const [kind = '', name = ''] = target.includes('/') ? target.split('/', 2) : ['pods', target];
    const resource = (await session.resources()).named(kind);
    if (resource.plural === 'pods') {
      return {
        labelSelector: selector,
        isWanted: (pod) => isThere(pod) && pod.metadata?.name === name,
      };
    }
    const object = await collectionOf(session.client, resource, session.namespace).get(name);
    const own = podSelectorOf({ kind: resource.kind, ...object });
    if (own === undefined) {
      throw wrongUsage(`${target} has no pod selector.`);
    }
    selectors.push(own);
  }
  const texts = selectors.filter((text) => text !== undefined);
  return { labelSelector: texts.join(',') || undefined, isWanted: isThere };
}

/** For a user who may not list all pods, the namespaces that a search would cover. */
async function allNamespaces({ client }: Session): Promise<readonly string[]> {
  try {
    await client.api.pods('').list({ query: { limit: 1 } });
    return [''];
  } catch (error) {
    const readable = isForbidden(error) ? await readableNamespaces(client) : [];
    if (readable.length === 0) throw error;
    return readable;
  }
}

export async function followLogs(
  session: Session,
  terminal: Terminal,
  options: LogOptions,
): Promise<void> {
  const begin = logStart(options);
  const past = PAST_ONLY.find((flag) => isGiven(options[flag]));
  if (past !== undefined) {
    throw wrongUsage(`--${past} applies only to past lines and cannot be combined with -f.`);
  }
  const isAll = options.isOfAllNamespaces === true;
  const hasTime = options.timestamps === true;
  const isShown = isTerminal(terminal.outStream);
  const form = { place: isAll ? 'namespace' : 'pod', hasTime, isShown } as const;
  const { grep: wanted = [], not: unwanted = [] } = options;
  await followPods({
    client: session.client,
    pods: (await session.resources()).named('pods'),
    namespaces: isAll ? await allNamespaces(session) : [session.namespace],
    ...(await chosen(session, options)),
    container: options.container,
    begin,
    hasTime,
    interrupted: terminal.interrupted,
    note: (sentence) => terminal.err(`${sentence}\n`),
    print: ({ metadata }, container, line) => {
      const textAt = hasTime ? line.indexOf(' ') + 1 : 0;
      const bytes = line.subarray(textAt);
      const text = bytes.toString();
      if (!wanted.every((one) => has(text, one)) || unwanted.some((one) => has(text, one))) return;
      const { name: pod = '', namespace = '' } = metadata ?? {};
      const time = line.toString('latin1', 0, Math.max(0, textAt - 1));
      const before = placeText({ namespace, pod, container }, time, form);
      const shown = isShown ? Buffer.from(shownLine(text)) : bytes;
      terminal.outStream.write(Buffer.concat([Buffer.from(before), shown, Buffer.from('\n')]));
    },
  });
}

// `skein alerts`: lists firing alerts, since when they fire, and which receivers were notified.

import { isAllowed } from '../../client/access-review.ts';
import type { Client } from '../../client/client.ts';
import { listEverywhere } from '../../client/own-namespaces.ts';
import { requireNamespace } from '../../objects/bare-names.ts';
import { everyNamespaceFlags, type Command, type Invocation } from '../../shell/command.ts';
import { agoText } from '../../shell/durations.ts';
import { EXIT, isForbidden, isNotFound, wrongUsage } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable, visible } from '../../output/table.ts';

export const SKEIN_API = '/apis/skein.dev/v1';

export interface AlertObject {
  readonly metadata: { readonly name: string; readonly namespace?: string };
  readonly spec: {
    readonly rule: string;
    readonly severity: string;
    readonly title: string;
    readonly why?: string;
    readonly remedy?: string;
  };
  readonly status: {
    /** Absent at peers of earlier releases. */
    readonly state?: 'firing' | 'recovering';
    readonly since: string;
    readonly told: readonly { readonly receiver: string; readonly at: string }[];
    readonly partOf?: string;
    readonly silencedBy?: string;
  };
}

interface List<T> {
  readonly items: readonly T[];
}

const HEADER = ['SEVERITY', 'SINCE', 'RULE', 'WHAT', 'NOTIFIED'];

function notifiedText({ status }: AlertObject, nowMs: number): string {
  const { told, partOf, silencedBy } = status;
  if (silencedBy !== undefined) return `nobody (${silencedBy})`;
  if (partOf !== undefined) return `with ${partOf}`;
  if (told.length === 0) return 'nobody yet';
  return told.map(({ receiver, at }) => `${receiver} ${agoText(at, nowMs)} ago`).join(', ');
}

/** Sorts alerts: the most severe first, then the newest. */
const inOrder = (alerts: readonly AlertObject[]): readonly AlertObject[] =>
  [...alerts].sort(
    (a, b) =>
      Number(b.spec.severity === 'critical') - Number(a.spec.severity === 'critical') ||
      Date.parse(b.status.since) - Date.parse(a.status.since),
  );

export function alertsText(alerts: readonly AlertObject[], nowMs: number): string {
  const ordered = inOrder(alerts);
  const rows = ordered.map((one) => [
    one.status.state === 'recovering' ? 'recovering' : one.spec.severity,
    agoText(one.status.since, nowMs),
    one.spec.rule,
    one.spec.title,
    notifiedText(one, nowMs),
  ]);
  const details = ordered
    .filter(({ status }) => status.state !== 'recovering')
    .map(({ spec: { title, why = '', remedy = '' } }) =>
      [title, why, remedy === '' ? '' : `-> ${remedy}`]
        .filter((line) => line !== '')
        .map((line, i) => `${i === 0 ? '' : '  '}${visible(line)}\n`)
        .join(''),
    );
  return `${formatTable([HEADER, ...rows])}\n${details.join('')}`;
}

/** The path of a resource in a namespace. */
export const pathIn = (namespace: string, plural: string): string =>
  `${SKEIN_API}/namespaces/${encodeURIComponent(namespace)}/${plural}`;

/** Lists the namespace of `-n`. Without `-n`, lists all namespaces, or the user's own if the user may not. */
export async function listInScope<T>(
  { args, terminal, session }: Invocation,
  plural: string,
  what: string,
): Promise<List<T>> {
  const { client, namespace } = await session();
  let list: List<T> | undefined;
  const ask = async (within: string): Promise<readonly T[]> => {
    const path = within === '' ? `${SKEIN_API}/${plural}` : pathIn(within, plural);
    list = await client.json<List<T>>({ path });
    return list.items;
  };
  if (args.text('namespace') !== undefined && args.isSet('all-namespaces') !== true) {
    await requireNamespace(client, namespace);
    await ask(namespace);
    return list!;
  }
  const { items, within } = await listEverywhere(await session(), ask);
  if (within !== undefined)
    terminal.err(
      `You may not list the ${what} of the whole cluster; showing those of ${within}.\n`,
    );
  return { ...list, items };
}

/**
 * The namespace whose receivers or silences a command is about: that of `-n`, or the context's for a user who may not
 * act on the whole zone. Undefined for the whole zone.
 */
export async function scopeOf(
  { args, session }: Invocation,
  verb: string,
  zoneResource: string,
): Promise<string | undefined> {
  const { client, namespace } = await session();
  if (args.text('namespace') !== undefined) return namespace;
  const attributes = { group: 'skein.dev', resource: zoneResource, verb };
  return (await isAllowed(client, attributes)) ? undefined : namespace;
}

/** The number of a resource's objects; undefined if the user may not list them, or the peer does not have them. */
async function countOf(client: Client, plural: string): Promise<number | undefined> {
  try {
    return (await client.json<List<unknown>>({ path: `${SKEIN_API}/${plural}` })).items.length;
  } catch (error) {
    if (isForbidden(error) || isNotFound(error)) return undefined;
    throw error;
  }
}

export const alertsCommand: Command = {
  name: 'alerts',
  summary: 'Show firing alerts, their age, and who was notified',
  usage: '',
  flags: { ...everyNamespaceFlags, output: { short: 'o', value: 'FORMAT', help: 'json or yaml' } },
  asksPeer: true,
  examples: ['skein alerts', 'skein alerts -n shop'],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    const format = outputFormat(args.text('output'), 'alerts');
    if (args.positionals.length > 0) {
      throw wrongUsage(
        `\`skein alerts\` has no subcommand ${JSON.stringify(args.positionals[0])}.`,
        'alerts',
      );
    }
    const { client } = await session();
    const found = await listInScope<AlertObject>(invocation, 'alerts', 'alerts');
    if (format === 'json' || format === 'yaml') {
      terminal.out(formatValue(found, format));
      return EXIT.done;
    }
    terminal.out(found.items.length === 0 ? 'No alerts.\n' : alertsText(found.items, Date.now()));
    if ((await countOf(client, 'alertreceivers')) === 0) {
      const others = (await countOf(client, 'namespacereceivers')) ?? 0;
      terminal.err(
        others === 0
          ? 'No alert receiver is configured, so the built-in rules are not evaluated. Add one: `skein alerts to URL`.\n'
          : 'Only namespaces have alert receivers, so machines and other namespaces are not monitored. Add one for the cluster: `skein alerts to URL`.\n',
      );
    }
    return EXIT.done;
  },
};

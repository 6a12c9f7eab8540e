// `skein alerts`: lists firing alerts, since when they fire, and which receivers were notified.

import { everyNamespaceFlags, type Command } from '../../shell/command.ts';
import { agoText } from '../../shell/ages.ts';
import { EXIT, unlessUnavailable } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable, visible } from '../../output/table.ts';
import type { AlertObject } from '../../../actors/index.ts';
import type { Collection } from '../../client/api/collection.ts';
import { listInScope } from '../alert-scope-flags.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const HEADER = ['SEVERITY', 'SINCE', 'RULE', 'WHAT', 'NOTIFIED'];

function notifiedText({ status }: AlertObject, nowMs: number): string {
  const { told, partOf, silencedBy } = status;
  const receivers = told
    .map(({ receiver, at }) => `${receiver} ${agoText(at, nowMs)} ago`)
    .join(', ');
  if (silencedBy !== undefined) return `${receivers || 'nobody'} (silenced by ${silencedBy})`;
  if (partOf !== undefined) return `with ${partOf}`;
  return receivers || 'nobody yet';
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

/** The number of a resource's objects; undefined if the user may not list them, or the peer does not have them. */
async function countOf({ list }: Pick<Collection<unknown>, 'list'>): Promise<number | undefined> {
  return (await unlessUnavailable(list()))?.length;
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
    const format = outputFormat(args.text('output'));
    expectNoArguments(
      args,
      `\`skein alerts\` has no subcommand ${JSON.stringify(args.positionals[0])}.`,
    );
    const { client } = await session();
    const found = await listInScope(invocation, (api) => api.alerts, 'alerts');
    if (format === 'json' || format === 'yaml') {
      terminal.out(formatValue(found, format));
      return EXIT.done;
    }
    terminal.out(
      found.items.length === 0 ? 'No alerts.\n' : alertsText(found.items, client.clock.wallMs()),
    );
    if ((await countOf(client.api.alertReceivers)) === 0) {
      const others = (await countOf(client.api.namespaceReceivers(''))) ?? 0;
      terminal.err(
        others === 0
          ? 'No alert receiver is configured, so the built-in rules are not evaluated. Add one: `skein alerts to URL`.\n'
          : 'Only namespaces have alert receivers, so machines and other namespaces are not monitored. Add one for the cluster: `skein alerts to URL`.\n',
      );
    }
    return EXIT.done;
  },
};

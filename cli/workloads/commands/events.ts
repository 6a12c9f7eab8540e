// `skein events`: lists events, the newest last.

import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { agoText } from '../../shell/ages.ts';
import { parseSeconds } from '../../shell/durations.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { objectPrinter } from '../../output/object-printer.ts';
import { cellText, createRowPrinter } from '../../output/table.ts';
import { momentOf } from '../logs/requested-logs.ts';
import { zoneOf } from '../../client/zones/zone-choice.ts';
import { pastEvents } from '../logs/past-events.ts';
import { targetsOf, type Resource } from '../../client/resources.ts';
import { watchFrom, type ApiObject } from '../../client/watch.ts';
import { portsOf } from '../../client/command-ports.ts';
import type { Stored } from '../../../actors/index.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const NAME = 'events';
const TYPES = ['Normal', 'Warning'];

type EventObject = ApiObject & Stored<'Event'>;

const firstTime = ({ firstTimestamp, eventTime, metadata }: EventObject): string =>
  firstTimestamp ?? eventTime ?? metadata?.creationTimestamp ?? '';

const lastTime = (event: EventObject): string =>
  event.series?.lastObservedTime ?? event.lastTimestamp ?? firstTime(event);

function seenText(event: EventObject, nowMs: number): string {
  const last = agoText(lastTime(event), nowMs);
  const count = event.series?.count ?? event.count ?? 1;
  return count > 1 ? `${last} (x${count} over ${agoText(firstTime(event), nowMs)})` : last;
}

function typesOf(texts: readonly string[]): readonly string[] {
  const wanted = texts.flatMap((text) => text.split(','));
  return wanted.map((text) => {
    const type = TYPES.find((one) => one.toLowerCase() === text.toLowerCase());
    if (type !== undefined) return type;
    throw wrongUsage(`--types ${text} is not one of ${TYPES.join(', ')}.`);
  });
}

/** Prints events in the requested format. */
function showing(
  { args, terminal }: Invocation,
  resource: Resource,
  isEverywhere: boolean,
  isMerged: () => boolean,
): (events: readonly EventObject[], isList: boolean) => void {
  const format = args.text('output') ?? '';
  if (format !== '') {
    const printer = objectPrinter(format, { command: NAME, directory: terminal.directory });
    return (events, isList) => {
      const found = events.map((object) => ({ resource, object }));
      terminal.out(printer.print(found, !isList));
    };
  }
  const printRows = createRowPrinter();
  const header = ['LAST SEEN', 'TYPE', 'REASON', 'OBJECT', 'MESSAGE'];
  let isHeaderDue = args.isSet('no-headers') !== true;
  return (events) => {
    if (events.length === 0) return;
    const origin = <T>(zone: T, namespace: T): T[] => [
      ...(isMerged() ? [zone] : []),
      ...(isEverywhere ? [namespace] : []),
    ];
    const rows = events.map((event) => [
      ...origin(cellText(zoneOf(event)), cellText(event.metadata?.namespace)),
      seenText(event, portsOf(terminal).clock.wallMs()),
      cellText(event.type),
      cellText(event.reason),
      `${event.involvedObject?.kind}/${event.involvedObject?.name}`,
      cellText(event.message?.trim()),
    ]);
    const lines = isHeaderDue ? [[...origin('ZONE', 'NAMESPACE'), ...header], ...rows] : rows;
    isHeaderDue = false;
    terminal.out(printRows(lines));
  };
}

interface Subject {
  readonly kind: string;
  readonly name: string;
}

/** The object whose events are requested. Undefined for all events. Throws a usage error. */
async function subjectOf({ args, session }: Invocation): Promise<Subject | undefined> {
  const about = args.text('for');
  if (about === undefined) return undefined;
  const { resources } = await session();
  const [target] = targetsOf(await resources(), [about]);
  if (target === undefined || target.name === '') {
    throw wrongUsage(`--for ${JSON.stringify(about)} is not KIND/NAME.`);
  }
  return { kind: target.resource.kind, name: target.name };
}

const selectorOf = (subject: Subject | undefined): string | undefined =>
  subject && `involvedObject.kind=${subject.kind},involvedObject.name=${subject.name}`;

/** Adds archived Events that the store has already deleted, if `--since` asks for them. */
async function withPast(
  invocation: Invocation,
  namespace: string | undefined,
  subject: Subject | undefined,
  present: readonly EventObject[],
): Promise<readonly EventObject[]> {
  const since = momentOf('since', invocation.args.text('since'));
  const [asked] = since;
  if (asked === undefined) return present;
  const { client } = await invocation.session();
  const past = await pastEvents<EventObject>(client, namespace, since, subject?.name);
  for (const note of past.notes) invocation.terminal.err(`${note}\n`);
  const isAbout = ({ involvedObject }: EventObject): boolean =>
    subject === undefined ||
    (involvedObject?.kind === subject.kind && involvedObject.name === subject.name);
  const all = new Map(
    [...past.events.filter(isAbout), ...present].map((event) => [event.metadata?.uid, event]),
  );
  const seconds = parseSeconds(asked[1]);
  const sinceMs =
    seconds === undefined ? Date.parse(asked[1]) : client.clock.wallMs() - seconds * 1_000;
  return [...all.values()].filter((event) => Date.parse(lastTime(event)) >= sinceMs);
}

export const eventsCommand: Command = {
  name: NAME,
  summary: 'List events, the newest last',
  usage: '[--for KIND/NAME]',
  flags: {
    for: { value: 'KIND/NAME', help: 'only events of this object' },
    types: { value: 'TYPE,…', repeatable: true, help: 'only Normal or Warning' },
    since: { value: 'TIME', help: 'events of this period, including archived ones: 24h' },
    watch: { short: 'w', help: 'watch for new events until Ctrl-C' },
    ...namespaceFlag,
    'all-namespaces': { short: 'A', help: 'of all namespaces' },
    output: { short: 'o', value: 'FORMAT', help: 'json, yaml, name or jsonpath=TEMPLATE' },
    'no-headers': { help: 'omit the header line' },
  },
  asksPeer: true,
  outputPolicy: 'end',
  examples: ['skein events --for deploy/hello --since 24h', 'skein events -A --types Warning -w'],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    expectNoArguments(args, `Specify an object with --for: --for ${args.positionals.join('/')}.`);
    const types = typesOf(args.texts('types'));
    const isWanted = ({ type = '' }: EventObject): boolean =>
      types.length === 0 || types.includes(type);
    const { client, resources, namespace, isMerged } = await session();
    const isEverywhere = args.isSet('all-namespaces') === true;
    const resource = (await resources()).named('events');
    const show = showing(invocation, resource, isEverywhere, isMerged);
    const events = client.api.events(isEverywhere ? '' : namespace);
    const subject = await subjectOf(invocation);
    const query = { fieldSelector: selectorOf(subject) };
    const list = await events.listing({ query });
    const scope = isEverywhere ? undefined : namespace;
    const found = (await withPast(invocation, scope, subject, list.items)).filter(isWanted);
    const isWatching = args.isSet('watch') === true;
    if (found.length === 0 && !isWatching) {
      terminal.err(`No events found${isEverywhere ? '' : ` in ${namespace} namespace`}.\n`);
      return;
    }
    show(
      found.sort((a, b) => (lastTime(a) < lastTime(b) ? -1 : 1)),
      true,
    );
    if (!isWatching) return;
    const { resourceVersion = '' } = list.metadata ?? {};
    const pathAt = (version: string): string =>
      events.path(undefined, { query: { ...query, resourceVersion: version, watch: true } });
    const { interrupted } = terminal;
    for await (const { type, object } of watchFrom(
      client,
      pathAt,
      'application/json',
      resourceVersion,
      interrupted,
    )) {
      const event = object as EventObject;
      if (type !== 'DELETED' && isWanted(event)) show([event], false);
    }
  },
};

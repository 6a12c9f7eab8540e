// `skein get KIND [NAME]`: prints objects as the server's table, or in a format of -o.

import type { Command, Invocation } from '../shell/command.ts';
import { namespaceFlag, selectorFlag } from '../shell/command.ts';
import type { Client } from '../client/client.ts';
import { asFailure, CommandFailure, EXIT, isNotFound, wrongUsage } from '../shell/failure.ts';
import type { Asked, Selection } from '../objects/object-selection.ts';
import { askedObjects, objectsOf, pagesOf } from '../objects/object-selection.ts';
import type { Found } from '../output/object-output.ts';
import type { ObjectPrinter } from '../output/object-printer.ts';
import { objectPrinter } from '../output/object-printer.ts';
import type { ServerTable, TablePrinter } from '../output/server-table.ts';
import { createTablePrinter, TABLE_TYPE, withZone } from '../output/server-table.ts';
import type { Sorting } from '../output/sorting.ts';
import { sortingBy } from '../output/sorting.ts';
import type { Resource } from '../client/resources.ts';
import { fullName, pathOf } from '../client/resources.ts';
import { ALL_ZONES } from '../client/session.ts';
import type { ApiList, ApiObject } from '../client/watch.ts';
import { watchFrom, withQuery } from '../client/watch.ts';
import { fileFlags } from './apply.ts';

/** The requested objects and the output format. */
interface GetRequest {
  readonly all: readonly Asked[];
  readonly selection: Selection;
  /** Undefined for the server's table. */
  readonly printer: ObjectPrinter | undefined;
  readonly isWide: boolean;
  readonly sorting: Sorting | undefined;
}

/** A zone to query: the session's zone, or each zone with `--zone all`. */
interface Part {
  readonly zone?: string;
  readonly client: Client | CommandFailure;
}

async function partsOf({ session }: Invocation): Promise<readonly Part[]> {
  const { client, parts } = await session();
  return parts ?? [{ client }];
}

const clientOf = ({ client }: Part): Client => {
  if (client instanceof CommandFailure) throw client;
  return client;
};

/** If one of several targets or zones fails, the others are still shown. */
function softFailure(error: unknown, all: readonly Asked[], { zone }: Part): CommandFailure {
  const failure = asFailure(error);
  if (zone !== undefined) return failure;
  if (failure.exitCode === EXIT.unreachable || all.length === 1) throw failure;
  return failure;
}

/** An object that exists in one zone is not reported as missing in the other zones. */
const missed = (failures: readonly CommandFailure[], isFound: boolean) =>
  isFound ? failures.filter((failure) => !isNotFound(failure)) : failures.slice(0, 1);

/** The annotation that records the zone in which an object was found, when several zones are queried. */
const ZONE_ANNOTATION = 'skein.dev/zone';

const inZone = (found: Found, zone: string | undefined): Found => {
  if (zone === undefined) return found;
  const { metadata } = found.object;
  const annotations = { ...metadata?.annotations, [ZONE_ANNOTATION]: zone };
  return { ...found, object: { ...found.object, metadata: { ...metadata, annotations } } };
};

async function printObjects(
  invocation: Invocation,
  { all, selection, sorting }: GetRequest,
  printer: ObjectPrinter,
): Promise<readonly CommandFailure[]> {
  const parts = await partsOf(invocation);
  const found: Found[] = [];
  const failures: CommandFailure[] = [];
  for (const asked of all) {
    for (const part of parts) {
      try {
        const objects = await objectsOf(clientOf(part), asked, selection);
        found.push(...objects.map((one) => inZone(one, part.zone)));
      } catch (error) {
        failures.push(softFailure(error, all, part));
      }
    }
  }
  const isOne = all.length === 1 && all[0]!.name !== '' && parts.length === 1;
  if (found.length > 0 || !isOne) {
    const ordered = sorting?.sort(found, ({ object }) => object) ?? found;
    invocation.terminal.out(printer.print(ordered, isOne));
  }
  return parts.length === 1 ? failures : missed(failures, found.length > 0);
}

const styleOf = ({ args }: Invocation, isWide: boolean, resource: Resource, several: boolean) => ({
  isWide,
  withZone: args.text('zone') === ALL_ZONES,
  withNamespace: args.isSet('all-namespaces') === true && resource.namespaced,
  withLabels: args.isSet('show-labels') === true,
  withHeader: args.isSet('no-headers') !== true,
  prefix: several ? fullName(resource, '') : '',
});

/** Yields the tables as they arrive. If they must be sorted, they are collected first. */
async function* tablesOf(
  invocation: Invocation,
  client: Client,
  asked: Asked,
  { selection, sorting }: GetRequest,
): AsyncGenerator<ServerTable> {
  if (sorting === undefined) {
    // Only the namespace and label columns need the object's metadata, which is longer than the row itself.
    const isNeeded = ['all-namespaces', 'show-labels'].some((flag) => invocation.args.isSet(flag));
    const includeObject = isNeeded ? undefined : ('None' as const);
    yield* pagesOf<ServerTable>(client, asked, { ...selection, includeObject }, TABLE_TYPE);
    return;
  }
  const whole = { ...selection, includeObject: 'Object' as const };
  let first: ServerTable | undefined;
  const rows: NonNullable<ServerTable['rows']>[number][] = [];
  for await (const table of pagesOf<ServerTable>(client, asked, whole, TABLE_TYPE)) {
    first ??= table;
    rows.push(...(table.rows ?? []));
  }
  yield { ...first, rows: sorting.sort(rows, ({ object }) => object) };
}

async function printTables(
  invocation: Invocation,
  request: GetRequest,
): Promise<readonly CommandFailure[]> {
  const { all, isWide } = request;
  const parts = await partsOf(invocation);
  const kinds = new Set(all.map(({ resource }) => resource));
  const failures: CommandFailure[] = [];
  const printers = new Map<Resource, TablePrinter>();
  let printed = 0;
  for (const asked of all) {
    const { resource } = asked;
    let isFirst = !printers.has(resource);
    const printer =
      printers.get(resource) ??
      createTablePrinter(styleOf(invocation, isWide, resource, kinds.size > 1));
    printers.set(resource, printer);
    for (const part of parts) {
      try {
        for await (const table of tablesOf(invocation, clientOf(part), asked, request)) {
          const text = printer.print(withZone(table, part.zone));
          if (text === '') continue;
          if (isFirst && printed > 0) invocation.terminal.out('\n');
          isFirst = false;
          printed++;
          invocation.terminal.out(text);
        }
      } catch (error) {
        failures.push(softFailure(error, all, part));
      }
    }
  }
  if (printed === 0 && failures.length === 0) {
    const where = all.find(({ resource }) => resource.namespaced)?.namespace ?? '';
    const message =
      where === '' ? 'No resources found' : `No resources found in ${where} namespace.`;
    invocation.terminal.err(`${message}\n`);
  }
  return parts.length === 1 ? failures : missed(failures, printed > 0);
}

async function follow(invocation: Invocation, request: GetRequest): Promise<void> {
  const { client, parts } = await invocation.session();
  const { terminal } = invocation;
  if (parts !== undefined)
    throw wrongUsage('--watch supports only one zone: use --zone NAME.', 'get');
  const { printer: objects, selection, isWide } = request;
  if (request.all.length !== 1)
    throw wrongUsage('--watch supports only one kind or object.', 'get');
  if (request.sorting !== undefined)
    terminal.err('--watch prints changes as they arrive, unsorted.\n');
  const { resource, name, namespace } = request.all[0]!;
  const tables = createTablePrinter(styleOf(invocation, isWide, resource, false));
  const accept = objects === undefined ? TABLE_TYPE : 'application/json';
  const fieldSelector = name === '' ? selection.fieldSelector : `metadata.name=${name}`;
  const path = pathOf(resource, namespace);
  const show = (object: ApiObject): void =>
    terminal.out(objects?.print([{ resource, object }], true) ?? tables.print(object));
  const query = { labelSelector: selection.labelSelector, fieldSelector };
  const list = await client.json<ApiList & ApiObject>({ path: withQuery(path, query), accept });
  if (objects === undefined) show(list);
  else for (const object of list.items) show(object);
  const events = watchFrom(
    client,
    (resourceVersion) =>
      withQuery(path, { ...query, resourceVersion, watch: true, allowWatchBookmarks: true }),
    accept,
    list.metadata?.resourceVersion ?? '',
    terminal.interrupted,
  );
  for await (const { object } of events) show(object);
}

export const getCommand: Command = {
  name: 'get',
  summary: 'Show objects: pods, deployments, services, nodes, all …',
  usage: 'KIND [NAME…] | KIND/NAME… | -f FILE',
  flags: {
    ...fileFlags,
    ...namespaceFlag,
    'all-namespaces': { short: 'A', help: 'objects of all namespaces' },
    ...selectorFlag,
    'field-selector': {
      value: 'SELECTOR',
      help: 'only objects with these fields: status.phase=Running',
    },
    output: {
      short: 'o',
      value: 'FORMAT',
      help: 'wide, json, yaml, name, jsonpath=TEMPLATE or custom-columns=NAME:PATH,…',
    },
    watch: { short: 'w', help: 'watch for changes until Ctrl-C' },
    'sort-by': { value: 'PATH', help: 'in the order of this field: .metadata.name' },
    'show-labels': { help: 'a column with the labels' },
    'no-headers': { help: 'omit the header line' },
  },
  asksPeer: true,
  asksAllZones: true,
  examples: [
    'skein get pods -o wide',
    'skein get deploy,svc -A',
    'skein get pod/web-0 -o yaml',
    'skein get pods --zone all',
    'skein get -f examples/hello.yaml',
    'skein get pods --sort-by .metadata.creationTimestamp',
    "skein get pods -o jsonpath='{.items[*].metadata.name}'",
    'skein get pods -o custom-columns=NAME:.metadata.name,NODE:.spec.nodeName',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const format = args.text('output') ?? '';
    const isTable = format === '' || format === 'wide';
    const withHeader = args.isSet('no-headers') !== true;
    const { directory } = terminal;
    const options = { command: 'get', directory, withHeader, hasTables: true };
    const sortBy = args.text('sort-by');
    const given = {
      printer: isTable ? undefined : objectPrinter(format, options),
      isWide: format === 'wide',
      sorting: sortBy === undefined ? undefined : sortingBy(sortBy, 'get'),
      selection: {
        labelSelector: args.text('selector'),
        fieldSelector: args.text('field-selector'),
      },
    };
    const request: GetRequest = { ...given, all: await askedObjects(invocation) };
    if (request.all.length === 0) return;
    if (args.isSet('watch') === true) {
      await follow(invocation, request);
      return EXIT.done;
    }
    const failures =
      given.printer === undefined
        ? await printTables(invocation, request)
        : await printObjects(invocation, request, given.printer);
    for (const { message } of failures) terminal.err(`${message}\n`);
    return failures[0]?.exitCode ?? EXIT.done;
  },
};

// `skein get KIND [NAME]`: prints objects as the server's table, or in a format of -o.

import { namespaceFlag, selectorFlag, type Command, type Invocation } from '../../shell/command.ts';
import type { Client } from '../../client/client.ts';
import { asFailure, CommandFailure, EXIT, isNotFound, wrongUsage } from '../../shell/failure.ts';
import type { Asked, Selection } from '../object-selection.ts';
import { objectsOf, pagesOf } from '../object-selection.ts';
import type { Found } from '../../output/object-output.ts';
import { objectPrinter, type ObjectPrinter } from '../../output/object-printer.ts';
import type { ServerTable, TablePrinter } from '../../output/server-table.ts';
import { createTablePrinter, TABLE_TYPE, withZone } from '../../output/server-table.ts';
import { sortingBy, type Sorting } from '../../output/sorting.ts';
import { fullName, pathOf, type Resource } from '../../client/resources.ts';
import { ALL_ZONES, inZone, withZoneRemedy } from '../../client/zones/zone-choice.ts';
import { watchFrom, type ApiList, type ApiObject } from '../../client/watch.ts';
import { withQuery } from '../../client/api/collection.ts';
import { askedObjects } from '../selection-flags.ts';
import { fileFlags } from '../apply/file-flags.ts';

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
function softFailure(
  error: unknown,
  all: readonly Asked[],
  { zone, client }: Part,
): CommandFailure {
  const failure = withZoneRemedy(asFailure(error));
  const { exitCode, message, status } = failure;
  if (zone === undefined && (exitCode === EXIT.unreachable || all.length === 1)) throw failure;
  // The failure that stands in for the client of an unreachable zone already names that zone.
  if (zone === undefined || isNotFound(failure) || error === client) return failure;
  return new CommandFailure(exitCode, `Zone ${zone}: ${message}`, status);
}

/** Asks all zones at once. An object that exists in one zone is not reported as missing in the other zones. */
async function askParts<T>(
  parts: readonly Part[],
  all: readonly Asked[],
  failures: CommandFailure[],
  ask: (client: Client, zone: string | undefined) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const settled = await Promise.allSettled(
    parts.map(async (part) => ask(clientOf(part), part.zone)),
  );
  const failed = settled.flatMap((one, at) =>
    one.status === 'rejected' ? softFailure(one.reason, all, parts[at]!) : [],
  );
  const isFound = failed.length < parts.length;
  const notFound = isFound ? [] : failed.filter(isNotFound).slice(0, 1);
  for (const failure of [...failed.filter((one) => !isNotFound(one)), ...notFound]) {
    const isRepeated =
      parts.length > 1 && failures.some(({ message }) => message === failure.message);
    if (!isRepeated) failures.push(failure);
  }
  return settled.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
}

async function printObjects(
  invocation: Invocation,
  { all, selection, sorting }: GetRequest,
  printer: ObjectPrinter,
): Promise<readonly CommandFailure[]> {
  const parts = await partsOf(invocation);
  const found: Found[] = [];
  const failures: CommandFailure[] = [];
  for (const asked of all) {
    const inZones = await askParts(parts, all, failures, async (client, zone) =>
      (await objectsOf(client, asked, selection)).map((one) =>
        zone === undefined ? one : { ...one, object: inZone(one.object, zone) },
      ),
    );
    for (const one of inZones) found.push(one);
  }
  const isOne = all.length === 1 && all[0]!.name !== '' && parts.length === 1;
  if (found.length > 0 || !isOne) {
    const ordered = sorting?.sort(found, ({ object }) => object) ?? found;
    invocation.terminal.out(printer.print(ordered, isOne));
  }
  return failures;
}

const styleOf = ({ args }: Invocation, isWide: boolean, resource: Resource, several: boolean) => ({
  isWide,
  withZone: args.text('zone') === ALL_ZONES,
  withNamespace: args.isSet('all-namespaces') === true && resource.namespaced,
  withLabels: args.isSet('show-labels') === true,
  withHeader: args.isSet('no-headers') !== true,
  prefix: several ? fullName(resource, '') : '',
});

/** Yields the tables as they arrive. */
function tablesOf(
  { args }: Invocation,
  client: Client,
  asked: Asked,
  { selection, sorting }: GetRequest,
): AsyncGenerator<ServerTable> {
  // Only the namespace and label columns need the object's metadata, which is longer than the row itself.
  const isNeeded = ['all-namespaces', 'show-labels'].some((flag) => args.isSet(flag));
  const includeObject = sorting ? 'Object' : isNeeded ? undefined : 'None';
  return pagesOf<ServerTable>(client, asked, { ...selection, includeObject }, TABLE_TYPE);
}

async function printTables(
  invocation: Invocation,
  request: GetRequest,
): Promise<readonly CommandFailure[]> {
  const { all, isWide, sorting } = request;
  const parts = await partsOf(invocation);
  const kinds = new Set(all.map(({ resource }) => resource));
  const failures: CommandFailure[] = [];
  const printers = new Map<Resource, TablePrinter>();
  let printed = 0;
  for (const asked of all) {
    const { resource } = asked;
    let isFirst = !printers.has(resource);
    const printer = printers.getOrInsertComputed(resource, () =>
      createTablePrinter(styleOf(invocation, isWide, resource, kinds.size > 1)),
    );
    const print = (table: ServerTable): void => {
      const text = printer.print(table);
      if (text === '') return;
      if (isFirst && printed > 0) invocation.terminal.out('\n');
      isFirst = false;
      printed++;
      invocation.terminal.out(text);
    };
    // Rows that must be sorted, or aligned with those of other zones, are collected first.
    const tables = await askParts(parts, all, failures, async (client, zone) => {
      const held: ServerTable[] = [];
      for await (const table of tablesOf(invocation, client, asked, request)) {
        if (zone === undefined && sorting === undefined) print(table);
        else held.push(withZone(table, zone));
      }
      return held;
    });
    const rows = tables.flatMap((table) => table.rows ?? []);
    print({ ...tables[0], rows: sorting?.sort(rows, ({ object }) => object) ?? rows });
  }
  if (printed === 0 && failures.length === 0) {
    const where = all.find(({ resource }) => resource.namespaced)?.namespace ?? '';
    const message =
      where === '' ? 'No resources found' : `No resources found in ${where} namespace.`;
    invocation.terminal.err(`${message}\n`);
  }
  return failures;
}

async function follow(invocation: Invocation, request: GetRequest): Promise<void> {
  const session = await invocation.session();
  const client = session.parts === undefined ? session.client : session.merged();
  const { terminal } = invocation;
  const { printer: objects, selection, isWide } = request;
  if (request.all.length !== 1) throw wrongUsage('--watch supports only one kind or object.');
  if (request.sorting !== undefined)
    terminal.err('--watch prints changes as they arrive, unsorted.\n');
  const { resource, name, namespace } = request.all[0]!;
  // The Tables of a merged watch have a zone column of their own.
  const tables = createTablePrinter({
    ...styleOf(invocation, isWide, resource, false),
    withZone: false,
  });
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
  outputPolicy: 'end',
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
      sorting: sortBy === undefined ? undefined : sortingBy(sortBy),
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

// Watches a collection in several zones as one watch. Every event carries the revisions of all sources.
//
//   (merged list as ADDED) --> events of all sources --a source ends--> end: the client resumes
//                                                    --a zone comes or goes--> ERROR 410: the client lists again

import type { Readable } from 'node:stream';
import { isObject, type Clock } from '../../../runtime/index.ts';
import type { ApiEvent, ApiResponse, EventSink } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { flag } from '../request/parameters.ts';
import { expired } from '../status.ts';
import { CHANGED, currentStamp, readSource, wholeList, zonesOfList } from './merged-list.ts';
import type { ListExchange, MergedPage } from './merged-list.ts';
import { ownVersion, parsePosition, printPosition, revisionIn } from './merged-version.ts';
import type { ListPosition } from './merged-version.ts';
import { zoneHeaders } from './missing-zones.ts';
import { isSuccess, parseObject, textIn } from './zone-client.ts';
import {
  collectionPath,
  entriesOf,
  headOf,
  isTable,
  metadataOf,
  mirroredIn,
  shownEntries,
  withMetadata,
  zoneRequest,
} from './zone-objects.ts';
import { refusalOf } from './zone-refusal.ts';

const EVENT_LENGTH_LIMIT = 8 * 1024 * 1024;
/** A watch that lacks a reachable zone expires after this time, so that the next list tries that zone again. */
const FAILED_ZONE_RETRY_MS = 15_000;
/** How many initial objects are sent between two back-pressure checks. */
const INITIAL_BATCH = 50;
const CHANGES: readonly unknown[] = ['ADDED', 'MODIFIED', 'DELETED'];

export interface WatchDependencies {
  readonly clock: Clock;
  /** Calls back when the charter or the reachability of a zone changes. Returns a function that stops it. */
  readonly onChange: (changed: () => void) => () => void;
  readonly charterVersion: () => number | undefined;
}

/** The object or Table of an event, with the version from which the client can resume. */
function atPosition(object: JsonObject, position: ListPosition): JsonObject {
  const stamped = (one: unknown): JsonObject => {
    const revision = ownVersion(textIn(metadataOf(one)['resourceVersion']));
    return withMetadata(one, { resourceVersion: printPosition(position, revision) });
  };
  if (!isTable(object)) return stamped(object);
  const rows = entriesOf(object).map((row) =>
    row['object'] === undefined ? row : { ...row, object: stamped(row['object']) },
  );
  return { ...stamped(object), rows };
}

/** An entry of a list as the object of an event. */
function eventObject(head: JsonObject, entry: JsonObject): JsonObject {
  if (isTable(head)) return { ...head, metadata: {}, rows: [entry] };
  const kind = textIn(head['kind']).replace(/List$/, '');
  return { kind, apiVersion: head['apiVersion'], ...entry };
}

function* initialEvents({ head, texts }: MergedPage, marksEnd: boolean): Generator<ApiEvent> {
  for (const text of texts) {
    yield { type: 'ADDED', object: eventObject(head, JSON.parse(text) as JsonObject) };
  }
  if (!marksEnd) return;
  const metadata = { annotations: { 'k8s.io/initial-events-end': 'true' } };
  const object = { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1', metadata };
  const entry = isTable(head) ? { cells: [], object } : { metadata };
  yield { type: 'BOOKMARK', object: eventObject(head, entry) };
}

/** The complete lines of each chunk. Throws for a line that is too long. */
async function* linesIn(stream: Readable): AsyncGenerator<readonly string[]> {
  let rest = '';
  for await (const chunk of stream.setEncoding('utf8') as AsyncIterable<string>) {
    const lines = chunk.split('\n');
    lines[0] = rest + lines[0]!;
    rest = lines.pop()!;
    if (rest.length > EVENT_LENGTH_LIMIT) throw new Error('the event is too long');
    yield lines;
  }
}

/** Opens the watch of each source. Throws if one cannot be opened, because its changes would be missed. */
async function openSources(exchange: ListExchange, { sources }: ListPosition) {
  const { client, route } = exchange;
  const opened = await Promise.allSettled(
    sources.map(({ zone, namespace, revision: resourceVersion }) => {
      const query = { resourceVersion, sendInitialEvents: '', resourceVersionMatch: '' };
      return client.stream(zone, zoneRequest(exchange, collectionPath(route, namespace), query));
    }),
  );
  const streams = opened.flatMap((one) => ('value' in one ? (one.value.stream ?? []) : []));
  const failed = opened.find((one) => !('value' in one) || one.value.stream === undefined);
  if (failed === undefined) return streams;
  for (const stream of streams) stream.destroy();
  if (!('value' in failed)) throw failed.reason;
  const { status } = failed.value;
  throw status >= 400 && status < 500 ? refusalOf(client, failed.value) : expired(CHANGED);
}

/** The event that the client gets for a source's event; undefined for none. */
function mergedEvent(
  exchange: ListExchange,
  { sources }: ListPosition,
  at: number,
  { type, object }: { readonly type: unknown; readonly object: JsonObject },
): ApiEvent | undefined {
  if (type === 'BOOKMARK') return { type, object };
  const list = isTable(object) ? object : { items: [object] };
  const [entry] = shownEntries(exchange, sources, sources[at]!, list);
  if (entry === undefined) return undefined;
  const shown = isTable(object) ? { ...headOf(object), rows: [entry] } : entry;
  return { type: type as ApiEvent['type'], object: shown };
}

/**
 * Another zone's object with the name of a deleted one. Informers know objects by name, and would lose both. Throws if
 * a zone does not answer.
 */
async function namesakeOf(
  exchange: ListExchange,
  { sources }: ListPosition,
  at: number,
  event: JsonObject,
): Promise<JsonObject | undefined> {
  const deleted = isTable(event) ? entriesOf(event)[0]?.['object'] : event;
  const { name, namespace = '', generateName } = metadataOf(deleted);
  const isUnique = generateName !== undefined || exchange.kind === 'Event';
  if (isUnique || mirroredIn(exchange, deleted) !== undefined) return undefined;
  const selectors = [exchange.request.query.get('fieldSelector'), `metadata.name=${textIn(name)}`];
  const query = { fieldSelector: selectors.filter(Boolean).join(',') };
  const others = sources.filter(
    (one, index) => index !== at && ['', namespace].includes(one.namespace),
  );
  const found = others.map(async (source) => {
    const answer = await readSource(
      exchange,
      { ...source, namespace: textIn(namespace) },
      1,
      query,
    );
    if (!isSuccess(answer)) throw refusalOf(exchange.client, answer);
    const entries = shownEntries(exchange, sources, source, answer.body);
    return entries.map((entry) => eventObject(headOf(answer.body), entry));
  });
  return (await Promise.all(found)).flat()[0];
}

interface WatchPlan {
  readonly position: ListPosition;
  readonly initial: Iterable<ApiEvent>;
  readonly streams: readonly Readable[];
}

function startWatch(
  exchange: ListExchange,
  ports: WatchDependencies,
  { initial, streams, position }: WatchPlan,
  sink: EventSink,
): () => void {
  const { client } = exchange;
  const sources = [...position.sources];
  let isOpen = true;
  const close = (): void => {
    if (!isOpen) return;
    isOpen = false;
    retry?.cancel();
    stopChanges();
    for (const stream of streams) stream.destroy();
    sink.end();
  };
  const expire = (why = CHANGED): void => {
    if (isOpen) sink.event({ type: 'ERROR', object: expired(why).status });
    close();
  };
  const send = ({ type, object }: ApiEvent): void => {
    const from = { ...position, sources };
    if (isOpen && !sink.event({ type, object: atPosition(object as JsonObject, from) })) close();
  };
  const pass = async (lines: readonly string[], at: number): Promise<void> => {
    for (const line of lines) {
      const { type, object } = parseObject(line) ?? {};
      const revision = revisionIn(metadataOf(object)['resourceVersion']);
      const isKnown = type === 'BOOKMARK' || CHANGES.includes(type);
      if (!isKnown || !isObject(object) || revision === '') throw new Error('no event');
      const event = mergedEvent(exchange, position, at, { type, object });
      const namesake =
        event?.type === 'DELETED' && (await namesakeOf(exchange, position, at, object));
      sources[at] = { ...sources[at]!, revision };
      if (event !== undefined) send(event);
      if (namesake) send({ type: 'ADDED', object: namesake });
    }
    await sink.ready();
  };
  // Sources take turns, so that a namesake is never sent after its own deletion.
  let turn = Promise.resolve();
  const follow = async (stream: Readable, at: number): Promise<void> => {
    try {
      for await (const lines of linesIn(stream)) await (turn = turn.then(() => pass(lines, at)));
    } catch {
      expire(`the watch in zone ${sources[at]!.zone} was interrupted: list again`);
    }
  };
  const run = async (): Promise<void> => {
    let count = 0;
    for (const event of initial) {
      if (!isOpen) return;
      send(event);
      if (++count % INITIAL_BATCH === 0) await sink.ready();
    }
    await Promise.race(streams.map(follow));
  };
  const check = (): void => {
    const isSame = ports.charterVersion() === client.view.charter.version;
    if (!isSame || currentStamp(exchange) !== position.stamp) expire();
  };
  const mayRecover = position.missing.some(
    ({ zone, reason }) => ['unreachable', 'failed'].includes(reason) && client.isReachable(zone),
  );
  const retry = mayRecover ? ports.clock.setTimer(FAILED_ZONE_RETRY_MS, () => expire()) : undefined;
  const stopChanges = ports.onChange(check);
  check();
  void run()
    .catch(() => undefined)
    .finally(close);
  return close;
}

export async function mergedWatch(
  exchange: ListExchange,
  ports: WatchDependencies,
): Promise<ApiResponse> {
  const { query } = exchange.request;
  const version = query.get('resourceVersion') ?? '';
  const isStreamedList = flag(query, 'sendInitialEvents');
  const isFresh = isStreamedList || version === '' || version === '0';
  const list = isFresh ? await wholeList(exchange) : undefined;
  const position = list?.position ?? parsePosition(version);
  if (position === undefined) {
    throw expired(`resourceVersion ${JSON.stringify(version)} is of a single zone: list again`);
  }
  if (position.stamp !== currentStamp(exchange)) throw expired(CHANGED);
  const streams = await openSources(exchange, position);
  const sendsInitial = list !== undefined && (isStreamedList || !query.has('sendInitialEvents'));
  const marksEnd = isStreamedList && flag(query, 'allowWatchBookmarks');
  const initial = sendsInitial ? initialEvents(list, marksEnd) : [];
  const headers = zoneHeaders(exchange.client, zonesOfList(exchange), position.missing);
  return {
    type: 'watch',
    status: 200,
    headers: { 'content-type': 'application/json', ...headers },
    start: (sink) => startWatch(exchange, ports, { position, initial, streams }, sink),
  };
}

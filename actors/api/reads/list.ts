// GET of a collection: all of it, or page by page at one revision.

import { prefixEnd, type KeyValue } from '../../../consensus/index.ts';
import { createPace, SkeinError } from '../../../runtime/index.ts';
import type { ServedKind } from '../../kinds/served-kinds.ts';
import { decodeObject, objectText } from '../../objects/store/object-codec.ts';
import { storePrefix } from '../../objects/store/object-keys.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { inAskedVersion } from '../conversion.ts';
import { answer, presentationOf, warningHeaders, type Exchange } from '../exchange.ts';
import { encodeItem } from '../protobuf/encode.ts';
import { messageOfKind } from '../protobuf/messages.ts';
import type { ApiResponse } from '../request/api-request.ts';
import { versionBound, wholeNumber } from '../request/parameters.ts';
import { badRequest, expired } from '../status.ts';
import { listFrame, type ListHead } from '../protobuf/frames.ts';
import { CONTENT_TYPES } from '../request/accept.ts';
import { mapped } from './mapped.ts';
import { asksForNodeLeases, nodeLeases } from './node-leases.ts';
import type { Continuation } from './continue-token.ts';
import { isOver, parseContinuation, printContinuation } from './continue-token.ts';
import { awaitFreshness } from './revisions.ts';
import { selectionOf, type Selection } from './selection.ts';
import { listShape, presentList } from './shapes.ts';

/** How many objects are read from the store at once. */
const CHUNK = 500;

interface Page {
  readonly texts: readonly KeyValue[];
  readonly revision: number;
  /** The store key of the page's last object, if more objects follow. */
  readonly last?: string;
  /** The number of objects that follow. Undefined if a selector would have to be checked against each object. */
  readonly remaining?: number;
  /** When the list began. Undefined for a first page. */
  readonly begunAtMs?: number | undefined;
}

/** Reads a page of the newest state from the parsed view. */
async function pageOfView(exchange: Exchange, selection: Selection, limit: number): Promise<Page> {
  const { objects, clock } = exchange.gateway;
  const { view } = objects;
  const revision = view.revision();
  const { id } = exchange.definition;
  const { namespace } = exchange.route;
  if (selection.selectsAll && namespace === '') {
    const texts = view.texts(id, namespace, limit);
    const remaining = view.count(id) - texts.length;
    return { texts, revision, ...(remaining > 0 && { last: lastKey(texts), remaining }) };
  }
  const all = selection.candidates();
  if (selection.selectsAll) {
    if (all.length <= limit) return { texts: all, revision };
    const texts = all.slice(0, limit);
    return { texts, revision, last: lastKey(texts), remaining: all.length - limit };
  }
  const pace = createPace(clock);
  const texts: KeyValue[] = [];
  const shown = await shownForSelection(exchange, selection, all);
  for (const text of all) {
    const rest = pace.rest();
    if (rest !== undefined) await rest;
    if (!selection.matches(shown.get(text) ?? view.parsed(text))) continue;
    if (texts.length === limit) return { texts, revision, last: lastKey(texts) };
    texts.push(text);
  }
  return { texts, revision };
}

/** Reads a page of an older revision from the store, beginning after the key `after`. */
async function pageOfStore(
  exchange: Exchange,
  selection: Selection,
  limit: number,
  at: Continuation,
): Promise<Page> {
  const { store, clock } = exchange.gateway;
  const end = prefixEnd(storePrefix(exchange.definition.id, exchange.route.namespace));
  const pace = createPace(clock);
  const texts: KeyValue[] = [];
  const { revision } = at;
  /** Counted only for the first page, since all pages show the same revision. */
  const remaining = (after: string): Pick<Page, 'remaining'> => {
    if (!selection.selectsAll) return {};
    const { left } = at;
    const counted = left === undefined ? undefined : left - texts.length;
    return { remaining: counted ?? store.view.count(`${after}\0`, end, revision) };
  };
  let last = at.after;
  for (;;) {
    // The smallest key after `last`.
    const { kvs, more } = store.view.range(`${last}\0`, end, { revision, limit: CHUNK });
    const shown = await shownForSelection(exchange, selection, kvs);
    for (const kv of kvs) {
      const isMeant = selection.selectsAll || selection.matches(shown.get(kv) ?? decodeObject(kv));
      if (isMeant && texts.length === limit) return { texts, revision, last, ...remaining(last) };
      if (isMeant) texts.push(kv);
      if (isMeant || texts.length < limit) last = kv.key;
    }
    if (!more || kvs.length === 0) return { texts, revision };
    last = lastKey(kvs);
    const rest = pace.rest();
    if (rest !== undefined) await rest;
  }
}

const lastKey = (kvs: readonly KeyValue[]): string => kvs.at(-1)!.key;

const TOO_OLD = 'the revision of this list has been compacted: start the list again';

/** The advice for clients that do not need all pages from one revision. */
const GO_ON =
  'or use the continue token of this response, which lists the remaining objects at the current revision';

async function cachedPage(
  read: () => Promise<Page>,
  tooOld = (): Error => expired(TOO_OLD),
): Promise<Page> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof SkeinError && error.code === 'compacted') throw tooOld();
    throw error;
  }
}

/**
 * Returns the next page at the revision of the first one. If that is too old, throws 410 with a token that continues
 * at the newest revision.
 */
async function nextPage(
  exchange: Exchange,
  selection: Selection,
  limit: number,
  at: Continuation,
): Promise<Page> {
  const { store, clock } = exchange.gateway;
  const tooOld = (): Error => {
    const now = { revision: store.view.revision(), begunAtMs: clock.wallMs(), left: undefined };
    return expired(`${TOO_OLD}, ${GO_ON}`, printContinuation({ ...at, ...now }));
  };
  if (isOver(at, clock.wallMs())) throw tooOld();
  await awaitFreshness(store, clock, { revision: at.revision, exact: true });
  const page = await cachedPage(() => pageOfStore(exchange, selection, limit, at), tooOld);
  return { ...page, begunAtMs: at.begunAtMs };
}

async function readPage(exchange: Exchange, selection: Selection): Promise<Page> {
  const { gateway, request, route, definition } = exchange;
  const limit = wholeNumber(request.query, 'limit') || Infinity;
  const token = request.query.get('continue') ?? '';
  const bound = versionBound(request.query);
  const prefix = storePrefix(definition.id, route.namespace);
  if (token !== '') {
    if (bound.revision !== undefined && bound.revision !== 0) {
      throw badRequest('specifying resource version is not allowed when using continue');
    }
    return nextPage(exchange, selection, limit, parseContinuation(token, prefix));
  }
  const fresh = await awaitFreshness(gateway.store, gateway.clock, bound);
  if (fresh.warning !== undefined) exchange.warnings.push(fresh.warning);
  if (bound.exact) {
    const at = { revision: bound.revision!, after: prefix };
    return cachedPage(() => pageOfStore(exchange, selection, limit, at));
  }
  if (gateway.objects.view.revision() >= fresh.atLeast) {
    return pageOfView(exchange, selection, limit);
  }
  const at = { revision: gateway.store.view.revision(), after: prefix };
  return cachedPage(() => pageOfStore(exchange, selection, limit, at));
}

/**
 * The stored JSON, if it can be sent unchanged: not for another API version, nor if defaults were added since the
 * write.
 */
const textAsServed = ({ form, names, definedAt = 0 }: ServedKind, text: KeyValue) =>
  form === undefined && text.modRevision >= definedAt ? objectText(names, text) : undefined;

/**
 * The items that a conversion webhook had to convert to the version of this list. Throws 500 when the webhook fails.
 */
async function convertedItems(
  exchange: Exchange,
  texts: readonly KeyValue[],
): Promise<ReadonlyMap<KeyValue, KubernetesObject>> {
  const { gateway, definition } = exchange;
  if (definition.converter === undefined) return new Map();
  const other = texts.filter((text) => objectText(definition.names, text) === undefined);
  const objects = other.map((text): KubernetesObject => gateway.objects.view.parsed(text));
  const converted = await inAskedVersion(exchange, objects);
  return new Map(other.map((text, i) => [text, converted[i]!]));
}

/** Converts items to the requested version where the selector cannot be evaluated on the stored version. Throws 500. */
const shownForSelection = async (
  exchange: Exchange,
  { needsAskedVersion }: Selection,
  texts: readonly KeyValue[],
): Promise<ReadonlyMap<KeyValue, KubernetesObject>> =>
  needsAskedVersion ? convertedItems(exchange, texts) : new Map();

/** The items of a list of this size are held until it is sent. They are mostly in the cache anyway. */
const HELD_LIMIT_BYTES = 16 << 20;

/**
 * Encodes all items first, for their total length. Those of a larger list are looked up or encoded again while it is
 * sent, so that no list needs much memory.
 */
async function encodedList(
  exchange: Exchange,
  head: ListHead,
  texts: readonly KeyValue[],
  itemOf: (text: KeyValue) => Uint8Array,
): Promise<ApiResponse> {
  let length = 0;
  let held: Uint8Array[] | undefined = [];
  const pace = createPace(exchange.gateway.clock);
  for (const text of texts) {
    const item = itemOf(text);
    length += item.length;
    if (length > HELD_LIMIT_BYTES) held = undefined;
    held?.push(item);
    const rest = pace.rest();
    if (rest !== undefined) await rest;
  }
  return {
    type: 'pieces',
    status: 200,
    headers: { 'content-type': CONTENT_TYPES.protobuf, ...warningHeaders(exchange) },
    chunks: listFrame(head, length, held ?? mapped(texts, itemOf)),
  };
}

/** Answers a list. */
export async function list(exchange: Exchange): Promise<ApiResponse> {
  const presentation = presentationOf(exchange);
  const { definition, gateway } = exchange;
  const selection = selectionOf(exchange);
  const page = await readPage(exchange, selection);
  const { texts, revision, last, remaining, begunAtMs = gateway.clock.wallMs() } = page;
  const metadata = {
    resourceVersion: String(revision),
    ...(last === undefined
      ? {}
      : { continue: printContinuation({ revision, after: last, begunAtMs, left: remaining }) }),
    ...(remaining === undefined ? {} : { remainingItemCount: remaining }),
  };
  if (asksForNodeLeases(exchange)) {
    // The computed ones come with the last page, whatever its limit.
    const computed = last === undefined ? nodeLeases(exchange).filter(selection.matches) : [];
    const leases = [...texts.map((text) => gateway.objects.view.parsed(text)), ...computed];
    return answer(exchange, presentList(definition, leases, metadata, presentation));
  }
  const shape = listShape(definition, metadata, presentation);
  const { head, field } = shape;
  const converted = await convertedItems(exchange, texts);
  const item = (text: KeyValue): unknown =>
    shape.item(converted.get(text) ?? gateway.objects.view.parsed(text));
  const asServed = (text: KeyValue): string | undefined =>
    presentation.shape === 'object' ? textAsServed(definition, text) : undefined;
  if (presentation.encoding === 'protobuf') {
    const message = messageOfKind(head.apiVersion, head.kind.replace(/List$/, ''))!;
    const isStoredForm = presentation.shape === 'object' && definition.form === undefined;
    const form = isStoredForm ? '' : ` ${head.apiVersion} ${head.kind}`;
    const encode = (text: KeyValue): Uint8Array => {
      const served = asServed(text);
      const object = served === undefined ? item(text) : JSON.parse(served);
      return encodeItem(message, object);
    };
    return encodedList(exchange, head, texts, (text) =>
      exchange.encodedItems(text.key + form, text.modRevision, () => encode(text)),
    );
  }
  const textOf = (text: KeyValue): string => asServed(text) ?? JSON.stringify(item(text));
  return {
    type: 'list',
    status: 200,
    headers: { 'content-type': 'application/json', ...warningHeaders(exchange) },
    head,
    field,
    texts: mapped(texts, textOf),
  };
}

// Lists a collection in several zones as one list, whole or page by page.
//
//   first page    asks all zones at once, which fixes a revision for each; holds as many of their pages as fit
//   later pages   read one source after the other, each at its revision

import { mergeFindings, type FindingObject } from '../../objects/health/finding.ts';
import type { ApiResponse } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { wholeNumber } from '../request/parameters.ts';
import { badRequest, expired, tooLarge } from '../status.ts';
import { parsePosition, printPosition, revisionIn, SOURCES_LIMIT } from './merged-version.ts';
import type { ListPosition, ListSource } from './merged-version.ts';
import { missingOf, missingText, zoneHeaders, type MissingZone } from './missing-zones.ts';
import { isSuccess, textIn, type ZoneAnswer } from './zone-client.ts';
import {
  collectionPath,
  headOf,
  isTable,
  metadataOf,
  shownEntries,
  zoneRequest,
  type ZonesExchange,
} from './zone-objects.ts';
import { firstRefusal } from './zone-refusal.ts';
import { namespacesWith, stampOf, zonesFor } from './zone-scope.ts';

/** A list without a limit is read in pages of this size, so that no single response blocks the peer. */
const PAGE = 500;
/** The most characters of a list without a limit. */
const LIST_LENGTH_LIMIT = 128 * 1024 * 1024;

/** A request for a collection. */
export interface ListExchange extends ZonesExchange {
  readonly isNamespaced: boolean;
}

export interface MergedPage {
  readonly head: JsonObject;
  /** The items or rows as JSON texts. */
  readonly texts: readonly string[];
  readonly position: ListPosition;
  readonly answers: readonly Pick<ZoneAnswer, 'zone' | 'warnings'>[];
}

type SourceAnswer = ZoneAnswer & Pick<ListSource, 'namespace'>;

export const zonesOfList = ({ client, route }: ZonesExchange): readonly string[] =>
  zonesFor(client.view, route.namespace);

export const currentStamp = (exchange: ZonesExchange): string =>
  stampOf(exchange.client.view, zonesOfList(exchange).filter(exchange.client.isReachable));

/** The parameters of a watch, which a list must not have. */
const NO_WATCH = { watch: '', sendInitialEvents: '', allowWatchBookmarks: '', timeoutSeconds: '' };

export async function readSource(
  exchange: ListExchange,
  { zone, namespace }: Omit<ListSource, 'revision'>,
  limit: number,
  start: Readonly<Record<string, string>> = {},
): Promise<SourceAnswer> {
  const newest = { resourceVersion: '', resourceVersionMatch: '', continue: '' };
  const query = { ...NO_WATCH, ...newest, limit: String(limit), ...start };
  const request = zoneRequest(exchange, collectionPath(exchange.route, namespace), query);
  return { ...(await exchange.client.json(zone, request)), namespace };
}

/** The first pages of a zone. A user who may not list all its namespaces still gets the spread ones. */
async function readZone(
  exchange: ListExchange,
  zone: string,
  limit: number,
  missing: MissingZone[],
): Promise<readonly SourceAnswer[]> {
  const { client, route, isNamespaced } = exchange;
  const { view } = client;
  const isOwn = zone === view.self;
  const shared = isNamespaced && route.namespace === '' && !isOwn ? namespacesWith(view, zone) : [];
  if (shared.length === 0 || view.scope === 'all') {
    const whole = await readSource(exchange, { zone, namespace: route.namespace }, limit);
    if (whole.status !== 403 || shared.length === 0) return [whole];
    missing.push({ zone, reason: 'limited' });
  }
  const share = Math.floor(SOURCES_LIMIT / zonesOfList(exchange).length);
  if (shared.length > share) missing.push({ zone, reason: 'crowded' });
  return Promise.all(
    shared.slice(0, share).map((namespace) => readSource(exchange, { zone, namespace }, limit)),
  );
}

const tokenOf = ({ body }: ZoneAnswer): string => textIn(metadataOf(body)['continue']);

/** Where the list continues after a page of source `at`; undefined at its end. */
function after(sources: readonly ListSource[], at: number, token: string): ListPosition['next'] {
  if (token !== '') return { at, token };
  return at + 1 < sources.length ? { at: at + 1, token } : undefined;
}

async function firstPage(exchange: ListExchange, limit: number): Promise<MergedPage> {
  const stamp = currentStamp(exchange);
  const partly: MissingZone[] = [];
  const asked = zonesOfList(exchange).map((zone) => readZone(exchange, zone, limit, partly));
  const answers = (await Promise.all(asked)).flat();
  const found = answers.filter(isSuccess);
  // An invalid selector is invalid in every zone.
  const isInvalid = answers.some(
    ({ zone, status }) => zone === exchange.client.view.self && status === 400,
  );
  if (found.length === 0 || isInvalid) throw firstRefusal(exchange.client, answers);
  // A zone that does not serve the kind has no such objects.
  const failed = answers.filter((answer) => !isSuccess(answer) && answer.status !== 404);
  const missing = [...new Map([...partly, ...failed.map(missingOf)].map((one) => [one.zone, one]))];
  const sources = found.map(({ zone, namespace, body }) => ({
    zone,
    namespace,
    revision: revisionIn(metadataOf(body)['resourceVersion']),
  }));
  let entries: readonly JsonObject[] = [];
  let next: ListPosition['next'] = { at: 0, token: '' };
  while (next?.token === '') {
    const { at }: { readonly at: number } = next;
    const more = shownEntries(exchange, sources, sources[at]!, found[at]!.body);
    // Resources without revisions have no pages.
    if (at > 0 && sources[at]!.revision !== '' && entries.length + more.length > limit) break;
    entries = entries.concat(more);
    next = after(sources, at, tokenOf(found[at]!));
  }
  if (found[0]!.body['kind'] === 'FindingList') {
    entries = mergeFindings(entries as readonly (JsonObject & FindingObject)[]);
  }
  return {
    head: headOf(found[0]!.body),
    texts: entries.map((entry) => JSON.stringify(entry)),
    position: { stamp, sources, missing: missing.map(([, one]) => one), next },
    answers: found.map(({ zone, warnings }) => ({ zone, warnings })),
  };
}

async function nextPage(
  exchange: ListExchange,
  position: ListPosition | undefined,
  limit: number,
): Promise<MergedPage> {
  const source = position?.sources[position.next?.at ?? -1];
  if (position?.next === undefined || source === undefined) {
    throw badRequest('the continue token is not of a list of all zones: start again without it');
  }
  const { sources, next } = position;
  if (position.stamp !== currentStamp(exchange)) throw expired(CHANGED);
  const exact = { resourceVersion: source.revision, resourceVersionMatch: 'Exact' };
  const start = next.token === '' ? exact : { continue: next.token };
  const answer = await readSource(exchange, source, limit, start);
  if (!isSuccess(answer)) {
    throw expired(`${missingText(missingOf(answer), exchange.client)}: start the list again`);
  }
  const entries = shownEntries(exchange, sources, source, answer.body);
  return {
    head: headOf(answer.body),
    texts: entries.map((entry) => JSON.stringify(entry)),
    position: { ...position, next: after(sources, next.at, tokenOf(answer)) },
    answers: [answer],
  };
}

export const CHANGED = 'the zones or their reachability have changed: list again';

/** All remaining pages as one. Throws 413 for a list that is too long. */
export async function wholeList(exchange: ListExchange, first?: MergedPage): Promise<MergedPage> {
  let page = first ?? (await firstPage(exchange, PAGE));
  const { head, answers } = page;
  const pages = [page.texts];
  for (let length = 0; page.position.next !== undefined;) {
    page = await nextPage(exchange, page.position, PAGE);
    pages.push(page.texts);
    // Each page counts, so that a zone cannot send empty pages for ever.
    length += page.texts.reduce((sum, text) => sum + text.length, PAGE * 100);
    if (length > LIST_LENGTH_LIMIT) {
      throw tooLarge(`the list exceeds ${LIST_LENGTH_LIMIT} characters: ask for pages with limit`);
    }
  }
  return { head, texts: pages.flat(), position: page.position, answers };
}

export async function mergedList(exchange: ListExchange): Promise<ApiResponse> {
  const { query } = exchange.request;
  if (query.get('resourceVersionMatch') === 'Exact') {
    throw badRequest("resourceVersionMatch=Exact needs a single zone: use that zone's context");
  }
  const limit = wholeNumber(query, 'limit') ?? 0;
  const token = query.get('continue') ?? '';
  const page = await (token === ''
    ? firstPage(exchange, limit || PAGE)
    : nextPage(exchange, parsePosition(token), limit || PAGE));
  const { head, texts, position, answers } = limit > 0 ? page : await wholeList(exchange, page);
  const metadata = {
    resourceVersion: printPosition({ ...position, next: undefined }),
    ...(position.next !== undefined && { continue: printPosition(position) }),
  };
  const headers = zoneHeaders(exchange.client, zonesOfList(exchange), position.missing, answers);
  return {
    type: 'list',
    status: 200,
    headers: { 'content-type': 'application/json', ...headers },
    head: { ...head, metadata },
    field: isTable(head) ? 'rows' : 'items',
    texts,
  };
}

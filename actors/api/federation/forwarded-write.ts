// Forwards a write to the home zone of its namespace, and responds once this zone has mirrored the result.
//
//   request --> home zone --refused, or a dry run--> its response
//                         --done--> mirrored back here --> the mirrored object
//                                         '--not in time--> the home zone's response, with a warning

import { isObject } from '../../../runtime/index.ts';
import { prefixEnd } from '../../../consensus/index.ts';
import { requestFromZone, type FederationLinks } from '../../../mesh/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { syncedNamespacesOf } from '../../objects/federation/mirror-cursors.ts';
import { storeKey } from '../../objects/store/object-keys.ts';
import { ownZone, spreadOf } from '../../objects/federation/charter.ts';
import { readOrigin } from '../../objects/federation/mirror-origins.ts';
import { originsPrefix } from '../../objects/federation/record-prefixes.ts';
import { answer, answerObject, type Exchange } from '../exchange.ts';
import { warningHeader } from '../reads/revisions.ts';
import { lookUp } from '../reads/get.ts';
import { json, refusal, type ApiResponse } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { StatusError, unavailable, type Status } from '../status.ts';
import { parseDeleteOptions } from '../writes/delete-options.ts';
import { dryRunOf } from '../writes/change.ts';
import { scaleOf } from '../writes/scale.ts';
import { withOwnFields } from './remote-identifiers.ts';
import { remoteUser } from './remote-user.ts';
import { writeResponse } from './write-protocol.ts';
import type { ForwardedWriteResponse, ForwardedWriteRequest } from './write-protocol.ts';
import { apiWarning, type ApiWarning } from '../warning-codes.ts';

/** A home zone takes up to 7 s for a write, which is the longest that its own clients wait. */
const HOME_TIMEOUT_MS = 10_000;
/** How long the response waits for the write to be mirrored back. */
const MIRROR_TIMEOUT_MS = 2_000;
/** The request headers on which the response depends; the user agent determines the field manager. */
const HEADERS = ['content-type', 'user-agent'];

/** Throws 503 when the home zone is unreachable, in which case nothing was written. */
export async function writeAtHome(
  exchange: Exchange,
  links: Pick<FederationLinks, 'zones' | 'open'>,
  home: string,
): Promise<ApiResponse> {
  const { gateway, route } = exchange;
  const namespace = route.namespace === '' ? route.name : route.namespace;
  checkReachable(exchange, links, home, namespace);
  let wasSent = false;
  const open: FederationLinks['open'] = async (...to) => {
    const opened = await links.open(...to);
    wasSent = opened.ok;
    return opened;
  };
  const answered = await requestFromZone({ open }, gateway.clock, {
    zone: home,
    service: 'write',
    ask: {},
    message: askedOf(exchange, home),
    answer: writeResponse,
    withinMs: HOME_TIMEOUT_MS,
  });
  if (!answered.ok) {
    const { message } = answered.error;
    const summary = `the request to zone ${home}, ${roleOf(exchange, home, namespace)}, failed: ${message}`;
    if (!wasSent) throw unavailable(`${summary}. Nothing was changed: try again`);
    throw new StatusError(
      504,
      'Timeout',
      `${summary}. The write may or may not have been applied`,
      {},
    );
  }
  return answerWith(exchange, home, answered.value);
}

const roleOf = ({ gateway }: Exchange, zone: string, namespace: string): string =>
  `the ${spreadOf(gateway.store.view, namespace)?.home === zone ? 'home' : 'primary'} zone of namespace ${namespace}`;

function checkReachable(
  exchange: Exchange,
  links: Pick<FederationLinks, 'zones'>,
  home: string,
  namespace: string,
): void {
  const { clock } = exchange.gateway;
  const observation = links.zones().find(({ name }) => name === home);
  if (observation?.isReachable === true) return;
  const unreachableMs = clock.monotonicMs() - (observation?.sinceMs ?? clock.monotonicMs());
  const since = new Date(clock.wallMs() - unreachableMs).toISOString().replace(/\.\d+/, '');
  throw unavailable(
    `zone ${home}, ${roleOf(exchange, home, namespace)}, has been unreachable since ${since}: ` +
      'nothing was changed. Running pods are not affected. Try again when `skein zones` shows that zone as reachable',
  );
}

/**
 * The request to forward, with the mirrored object's resourceVersion and uid and their counterparts in the home zone.
 */
function askedOf(
  { gateway, request, route, definition, user }: Exchange,
  home: string,
): ForwardedWriteRequest {
  const { id: kind } = definition;
  const { namespace, name } = route;
  const mirror: KubernetesObject | undefined = gateway.objects.view.get(kind, namespace, name);
  const origin = readOrigin(gateway.store.view, storeKey({ kind, namespace, name }));
  const { resourceVersion = '', uid = '' } = mirror?.metadata ?? {};
  const headers = HEADERS.flatMap((header) => {
    const value = request.headers[header];
    return value === undefined ? [] : [[header, value] as const];
  });
  return {
    method: request.method,
    path: request.path,
    query: request.query.toString(),
    headers: Object.fromEntries(headers),
    body: request.body,
    user: { name: user.name, groups: [...user.groups] },
    ...(origin !== undefined &&
      isOfHome(gateway, home, namespace === '' ? name : namespace) && {
        version: { here: resourceVersion, there: String(origin.revision) },
      }),
    ...(origin?.uid !== undefined && { uid: { here: uid, there: origin.uid } }),
  };
}

/**
 * After a namespace's home zone has changed, mirrored objects carry revisions of the old home zone until the new home
 * zone has published all objects.
 */
function isOfHome({ store }: Exchange['gateway'], home: string, namespace: string): boolean {
  const [term] = syncedNamespacesOf(store.view, home)[namespace] ?? [];
  return term !== undefined && term === spreadOf(store.view, namespace)?.term;
}

const isDryRun = (exchange: Exchange): boolean =>
  exchange.route.verb.startsWith('delete')
    ? parseDeleteOptions(exchange.request).dryRun
    : dryRunOf(exchange);

async function answerWith(
  exchange: Exchange,
  home: string,
  { status, body, warnings }: ForwardedWriteResponse,
): Promise<ApiResponse> {
  const homeResponse = JSON.parse(body) as JsonObject;
  const withWarnings = (response: ApiResponse, ...more: readonly ApiWarning[]): ApiResponse => {
    const warning = [...warnings, ...more.map(warningHeader)];
    return warning.length === 0
      ? response
      : { ...response, headers: { ...response.headers, warning } };
  };
  if (status >= 300) {
    const refused = refusal(homeResponse as unknown as Status);
    return status === 403
      ? withWarnings(refused, apiWarning('home-decides', whoDecides(exchange, home)))
      : withWarnings(refused);
  }
  if (isDryRun(exchange))
    return withWarnings(json(inTermsOfMirror(exchange, homeResponse), status));
  const written = writtenKeys(exchange, homeResponse);
  const isGone = exchange.route.verb.startsWith('delete');
  const isBack = (): boolean =>
    written.every(({ key, revision }) => {
      const origin = readOrigin(exchange.gateway.store.view, key);
      return isGone ? origin === undefined : origin !== undefined && origin.revision >= revision;
    });
  if (!(await soon(exchange.gateway, isBack))) {
    const late = apiWarning(
      'not-mirrored',
      `zone ${home} has applied the write, but this zone has not mirrored it yet`,
    );
    return withWarnings(json(inTermsOfMirror(exchange, homeResponse), status), late);
  }
  if (isGone) return withWarnings(json(inTermsOfMirror(exchange, homeResponse), status));
  return withWarnings(currentMirror(exchange, homeResponse, status));
}

const whoDecides = ({ gateway, user }: Exchange, home: string): string =>
  `zone ${home} authorizes this write, and knows you as ` +
  `${remoteUser(ownZone(gateway.store.view) ?? '', user).name}: bind a role to that name there`;

interface WrittenKey {
  readonly key: string;
  /** The revision in the home zone. */
  readonly revision: number;
}

/** The objects that the home zone has written or deleted. A deletion is answered with a Status, an object or a list. */
function writtenKeys(
  { route, definition }: Exchange,
  homeResponse: JsonObject,
): readonly WrittenKey[] {
  const { id: kind } = definition;
  const objects = (
    Array.isArray(homeResponse['items']) ? homeResponse['items'] : [homeResponse]
  ) as KubernetesObject[];
  return objects.map(({ metadata }) => {
    const name = route.name === '' ? (metadata?.name ?? '') : route.name;
    const key = storeKey({ kind, namespace: route.namespace, name });
    return { key, revision: Number(metadata?.resourceVersion ?? 0) };
  });
}

/** Whether the condition holds within `MIRROR_TIMEOUT_MS`. It is checked on each change of the mirrored objects. */
function soon({ store, clock }: Exchange['gateway'], holds: () => boolean): Promise<boolean> {
  if (holds()) return Promise.resolve(true);
  return new Promise((resolve) => {
    let stop = (): void => undefined;
    const settle = (): void => {
      timer.cancel();
      stop();
      resolve(holds());
    };
    const timer = clock.setTimer(MIRROR_TIMEOUT_MS, settle);
    stop = store.watch(originsPrefix, prefixEnd(originsPrefix), store.view.revision(), {
      events: () => {
        if (holds()) settle();
      },
      ended: settle,
    });
  });
}

function currentMirror(exchange: Exchange, homeResponse: JsonObject, status: number): ApiResponse {
  const { gateway, route, definition } = exchange;
  const { metadata } = homeResponse as KubernetesObject;
  const name = route.name === '' ? (metadata?.name ?? '') : route.name;
  const newest = gateway.store.view.revision();
  const mirror = lookUp(exchange, definition.id, route.namespace, name, newest);
  // The object has been deleted since.
  if (mirror === undefined) return json(homeResponse, status);
  const quiet = { ...exchange, warnings: [] };
  return route.subresource === 'scale'
    ? answer(quiet, scaleOf(definition, mirror), status)
    : answerObject(quiet, mirror, status);
}

/** The home zone's response, with the object's version, uid and local fields as this zone shows them. */
function inTermsOfMirror(exchange: Exchange, homeResponse: JsonObject): JsonObject {
  const { gateway, route, definition } = exchange;
  const { id: kind } = definition;
  const mirror: KubernetesObject | undefined = gateway.objects.view.get(
    kind,
    route.namespace,
    route.name,
  );
  const metadata = homeResponse['metadata'];
  if (!isObject(metadata) || homeResponse['kind'] === 'Status' || mirror === undefined)
    return homeResponse;
  const { resourceVersion = '', uid = '' } = mirror.metadata ?? {};
  const named = { ...homeResponse, metadata: { ...metadata, resourceVersion, uid } };
  return withOwnFields(kind, named, mirror);
}

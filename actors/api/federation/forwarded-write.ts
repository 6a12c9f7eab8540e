// Forwards a write to the home zone of its namespace, and responds once this zone has mirrored the result.
//
//   request --> home zone --refused, or a dry run--> its response
//                         --done--> mirrored back here --> the mirrored object
//                                         '--not in time--> the home zone's response, with a warning

import { prefixEnd } from '../../../consensus/index.ts';
import type { FederationLinks } from '../../../mesh/index.ts';
import { requestFromZone } from '../../../mesh/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { storeKey } from '../../objects/store/object-keys.ts';
import { ownZone, sharingOf } from '../../objects/federation/charter.ts';
import { syncedNamespacesPrefix } from '../../objects/federation/home-zone.ts';
import { originsPrefix, readOrigin } from '../../objects/federation/mirror-origins.ts';
import type { Exchange } from '../exchange.ts';
import { answer, answerObject } from '../exchange.ts';
import { warningHeader } from '../reads/revisions.ts';
import { lookUp } from '../reads/get.ts';
import type { ApiResponse } from '../request/api-request.ts';
import { json, refusal } from '../request/api-request.ts';
import { isObject } from '../request/body.ts';
import type { JsonObject } from '../request/json-object.ts';
import { StatusError, unavailable } from '../status.ts';
import type { Status } from '../status.ts';
import { parseDeleteOptions } from '../writes/delete-options.ts';
import { dryRunOf } from '../writes/change.ts';
import { scaleOf } from '../writes/scale.ts';
import { withOwnFields } from './remote-identifiers.ts';
import { remoteUser } from './remote-user.ts';
import { writeResponse } from './write-protocol.ts';
import type { ForwardedWriteResponse, ForwardedWriteRequest } from './write-protocol.ts';

/** A home zone takes up to 7 s for a write, which is the longest that its own clients wait. */
const HOME_TIMEOUT_MS = 10_000;
/** How long the response waits for the write to be mirrored back. */
const MIRROR_TIMEOUT_MS = 2_000;
/** The headers on which the answer depends; the user agent names the manager of the fields. */
const HEADERS = ['content-type', 'user-agent'];

/** Throws 503 when the home zone is unreachable, in which case nothing was written. */
export async function writeAtHome(
  exchange: Exchange,
  ties: Pick<FederationLinks, 'zones' | 'open'>,
  home: string,
): Promise<ApiResponse> {
  const { gateway, route } = exchange;
  const namespace = route.namespace === '' ? route.name : route.namespace;
  checkReachable(exchange, ties, home, namespace);
  let wasSent = false;
  const open: FederationLinks['open'] = async (...to) => {
    const opened = await ties.open(...to);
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
    const words = `namespace ${namespace} is written in zone ${home}, which broke off: ${message}`;
    if (!wasSent) throw unavailable(`${words}. Nothing was changed: try again`);
    throw new StatusError(504, 'Timeout', `${words}. The write may or may not be done`, {});
  }
  return answerWith(exchange, home, answered.value);
}

function checkReachable(
  { gateway: { clock } }: Exchange,
  ties: Pick<FederationLinks, 'zones'>,
  home: string,
  namespace: string,
): void {
  const sight = ties.zones().find(({ name }) => name === home);
  if (sight?.isHeard === true) return;
  const silentMs = clock.monotonicMs() - (sight?.sinceMs ?? clock.monotonicMs());
  const since = new Date(clock.wallMs() - silentMs).toISOString().replace(/\.\d+/, '');
  throw unavailable(
    `namespace ${namespace} is written in zone ${home}, which is silent since ${since}: ` +
      'nothing was changed. What runs goes on. Try again when `skein zones` shows that zone again',
  );
}

/** The request, with the home zone's version and uid for the object that the client has seen here. */
function askedOf(
  { gateway, request, route, definition, user }: Exchange,
  home: string,
): ForwardedWriteRequest {
  const { id: kind } = definition;
  const { namespace, name } = route;
  const copy: KubernetesObject | undefined = gateway.objects.view.get(kind, namespace, name);
  const origin = readOrigin(gateway.store.view, storeKey({ kind, namespace, name }));
  const { resourceVersion = '', uid = '' } = copy?.metadata ?? {};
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
 * After a home has moved, mirrored objects still name revisions of the old home zone until the new one has published
 * them all.
 */
function isOfHome({ store }: Exchange['gateway'], home: string, namespace: string): boolean {
  const covered = store.view.get(syncedNamespacesPrefix + home)?.value ?? '{}';
  const [term] = (JSON.parse(covered) as Record<string, readonly number[]>)[namespace] ?? [];
  return term !== undefined && term === sharingOf(store.view, namespace)?.term;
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
  const said = JSON.parse(body) as JsonObject;
  const told = (response: ApiResponse, ...more: readonly string[]): ApiResponse => {
    const warning = [...warnings, ...more.map(warningHeader)];
    return warning.length === 0
      ? response
      : { ...response, headers: { ...response.headers, warning } };
  };
  if (status >= 300) {
    const refused = refusal(said as unknown as Status);
    return status === 403 ? told(refused, whoDecides(exchange, home)) : told(refused);
  }
  if (isDryRun(exchange)) return told(json(inTermsOfMirror(exchange, said), status));
  const written = writtenKeys(exchange, said);
  const isGone = exchange.route.verb.startsWith('delete');
  const isBack = (): boolean =>
    written.every(({ key, revision }) => {
      const origin = readOrigin(exchange.gateway.store.view, key);
      return isGone ? origin === undefined : origin !== undefined && origin.revision >= revision;
    });
  if (!(await soon(exchange.gateway, isBack))) {
    const late = `zone ${home} has done it, and this zone does not show it yet`;
    return told(json(inTermsOfMirror(exchange, said), status), late);
  }
  if (isGone) return told(json(inTermsOfMirror(exchange, said), status));
  return told(currentMirror(exchange, said, status));
}

const whoDecides = ({ gateway, user }: Exchange, home: string): string =>
  `zone ${home} decides who may write here, and knows you as ` +
  `${remoteUser(ownZone(gateway.store.view) ?? '', user).name}: bind a role to that name there`;

interface WrittenKey {
  readonly key: string;
  /** The revision in the home zone. */
  readonly revision: number;
}

/** The objects that the home zone has written or deleted. A deletion is answered with a Status, an object or a list. */
function writtenKeys({ route, definition }: Exchange, said: JsonObject): readonly WrittenKey[] {
  const { id: kind } = definition;
  const objects = (Array.isArray(said['items']) ? said['items'] : [said]) as KubernetesObject[];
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

function currentMirror(exchange: Exchange, said: JsonObject, status: number): ApiResponse {
  const { gateway, route, definition } = exchange;
  const { metadata } = said as KubernetesObject;
  const name = route.name === '' ? (metadata?.name ?? '') : route.name;
  const newest = gateway.store.view.revision();
  const copy = lookUp(exchange, definition.id, route.namespace, name, newest);
  // The object has been deleted since.
  if (copy === undefined) return json(said, status);
  const quiet = { ...exchange, warnings: [] };
  return route.subresource === 'scale'
    ? answer(quiet, scaleOf(definition, copy), status)
    : answerObject(quiet, copy, status);
}

/** The home zone's response, with the object's version, uid and local fields as this zone shows them. */
function inTermsOfMirror(exchange: Exchange, said: JsonObject): JsonObject {
  const { gateway, route, definition } = exchange;
  const { id: kind } = definition;
  const copy: KubernetesObject | undefined = gateway.objects.view.get(
    kind,
    route.namespace,
    route.name,
  );
  const metadata = said['metadata'];
  if (!isObject(metadata) || said['kind'] === 'Status' || copy === undefined) return said;
  const { resourceVersion = '', uid = '' } = copy.metadata ?? {};
  const named = { ...said, metadata: { ...metadata, resourceVersion, uid } };
  return withOwnFields(kind, named, copy);
}

// Answers a watch request: parses where it starts, whether existing objects come first, and how long it lasts.

import { apiVersionOf } from '../../kinds/kind-table.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { storePrefix, storeKey } from '../../objects/store/object-keys.ts';
import { convertingSink } from '../conversion.ts';
import { presentationOf, warningHeaders, type Exchange } from '../exchange.ts';
import { asksForNodeLeases, LEASE_RENEW_INTERVAL_MS, nodeLeases } from '../reads/node-leases.ts';
import { awaitFreshness } from '../reads/revisions.ts';
import { selectionOf } from '../reads/selection.ts';
import { presentObject } from '../reads/shapes.ts';
import { CONTENT_TYPES } from '../request/accept.ts';
import type { ApiEvent, ApiResponse, EventSink } from '../request/api-request.ts';
import { flag, versionBound, wholeNumber } from '../request/parameters.ts';
import { StatusError } from '../status.ts';
import { encodeItem } from '../protobuf/encode.ts';
import type { EncodedObject, TypeMeta } from '../protobuf/frames.ts';
import { messageOfKind } from '../protobuf/messages.ts';
import type { WatchCount } from './watch-count.ts';
import type { Matches } from './watch-events.ts';
import { startWatch, type WatchPlan } from './watch-stream.ts';

/** Without timeoutSeconds, a watch lasts between one and two times this long, so that not all clients return at once. */
const DEFAULT_LIFETIME_MS = 30 * 60_000;
const LONGEST_LIFETIME_MS = 24 * 3_600_000;

function lifeMs({ request, gateway }: Exchange): number {
  const seconds = wholeNumber(request.query, 'timeoutSeconds') ?? 0;
  if (seconds > 0) return Math.min(seconds * 1_000, LONGEST_LIFETIME_MS);
  return DEFAULT_LIFETIME_MS + gateway.random.integer(DEFAULT_LIFETIME_MS);
}

function refuseInitialEvents(why: string): StatusError {
  return new StatusError(422, 'Invalid', `sendInitialEvents: Forbidden: ${why}`, {
    causes: [{ reason: 'FieldValueForbidden', message: why, field: 'sendInitialEvents' }],
  });
}

/** The parameter sendInitialEvents by Kubernetes' rules; undefined when it is missing. */
function initialEvents({ request }: Exchange): boolean | undefined {
  const { query } = request;
  const match = query.get('resourceVersionMatch') ?? '';
  if ((query.get('sendInitialEvents') ?? '') === '') {
    if (match === '') return undefined;
    throw refuseInitialEvents(
      'resourceVersionMatch is forbidden for watch without sendInitialEvents',
    );
  }
  const asked = flag(query, 'sendInitialEvents');
  if (match !== 'NotOlderThan') {
    throw refuseInitialEvents('sendInitialEvents requires resourceVersionMatch NotOlderThan');
  }
  return asked;
}

/** Returns a function that encodes an event's object. Stored objects use the same cache as lists. */
function eventEncoder({ definition, encodedItems }: Exchange): (event: ApiEvent) => ApiEvent {
  const { id: kind } = definition;
  const itemOf = (object: KubernetesObject & TypeMeta): Uint8Array => {
    const encode = (): Uint8Array =>
      encodeItem(messageOfKind(object.apiVersion, object.kind)!, object);
    const { namespace = '', name = '', resourceVersion } = object.metadata ?? {};
    // Only stored objects are frozen, and only they can be cached. Any other state, such as a deleted object's last
    // state, shares its revision with a different state.
    if (!Object.isFrozen(object) || resourceVersion === undefined) return encode();
    return encodedItems(storeKey({ kind, namespace, name }), Number(resourceVersion), encode);
  };
  return ({ type, object }) => {
    const given = object as KubernetesObject & TypeMeta;
    const encoded: EncodedObject = { type: given, item: itemOf(given) };
    return { type, object: encoded };
  };
}

/** Waits until this peer's data is as fresh as requested, then starts the watch. */
export async function watch(exchange: Exchange, count: WatchCount): Promise<ApiResponse> {
  const { gateway, definition, route, request } = exchange;
  const presentation = presentationOf(exchange);
  const isEncoded = presentation.encoding === 'protobuf';
  const { matches: selects, candidates, needsAskedVersion } = selectionOf(exchange);
  // If the selector needs the requested version, the objects are filtered after their conversion instead.
  const matches: Matches = needsAskedVersion ? () => true : selects;
  const asked = initialEvents(exchange);
  const bound = versionBound(request.query);
  count.check(exchange.user.name);
  const lifetime = lifeMs(exchange);
  const fresh = await awaitFreshness(gateway.store, gateway.clock, bound);
  if (fresh.warning !== undefined) exchange.warnings.push(fresh.warning);

  const { kind, names } = { kind: definition.id, names: definition.names };
  const resumes = bound.revision !== undefined && bound.revision !== 0;
  const sendsInitial = asked ?? !resumes;
  const bookmarks = flag(request.query, 'allowWatchBookmarks');

  const plan = (): WatchPlan => {
    const { view } = gateway.objects;
    const [texts, leases] = sendsInitial ? [candidates(), nodeLeases(exchange)] : [[], []];
    function* initial(): Generator<KubernetesObject> {
      for (const text of texts) yield view.parsed(text);
      yield* leases;
    }
    return {
      prefix: storePrefix(kind, route.namespace),
      after: resumes && !sendsInitial ? bound.revision : view.revision(),
      initial: texts.length + leases.length > 0 ? initial() : undefined,
      computed: asksForNodeLeases(exchange)
        ? { intervalMs: LEASE_RENEW_INTERVAL_MS, read: () => nodeLeases(exchange).filter(matches) }
        : undefined,
      marksInitialEnd: asked === true && bookmarks,
      bookmarks,
      lifeMs: lifetime,
      matches,
      present: (object, previous): unknown =>
        definition.converter === undefined ? shown(object) : { object, previous },
      bookmark: (metadata) => ({ kind: names.kind, apiVersion: apiVersionOf(names), metadata }),
    };
  };
  const encode = isEncoded ? eventEncoder(exchange) : (event: ApiEvent) => event;
  let hasSentColumns = false;
  const shown = (object: KubernetesObject): unknown => {
    const presented = presentObject(definition, object, presentation);
    // As in Kubernetes, only the first table of a streamed list defines the columns.
    if (presentation.shape !== 'table' || asked !== true) return presented;
    const table = hasSentColumns
      ? { ...(presented as object), columnDefinitions: null }
      : presented;
    hasSentColumns = true;
    return table;
  };
  return {
    type: 'watch',
    status: 200,
    headers: {
      'content-type': isEncoded ? `${CONTENT_TYPES.protobuf};stream=watch` : 'application/json',
      ...warningHeaders(exchange),
    },
    start: (sink) => {
      const leave = count.enter(exchange.user.name);
      const outlet: EventSink = {
        ...sink,
        event: (event) => sink.event(encode(event)),
        end: () => {
          leave();
          sink.end();
        },
      };
      const inlet =
        definition.converter === undefined
          ? outlet
          : convertingSink(exchange, outlet, shown, needsAskedVersion ? selects : undefined);
      return startWatch(gateway.store, gateway.clock, plan(), inlet);
    },
  };
}

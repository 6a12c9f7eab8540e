// PUT of an object, of its status, or of a namespace's finalizers.

import { isObject } from '../../../runtime/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { inOwnTerms, meantUid, meantVersion } from '../federation/remote-identifiers.ts';
import { answerObject, namesOf, type Exchange } from '../exchange.ts';
import type { ApiResponse } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { decodeObject } from '../request/body.ts';
import { badRequest, conflict, invalid } from '../status.ts';
import { change } from './change.ts';
import { trackManagers } from './managed-fields.ts';
import { checkDuplicateFields } from './strict-fields.ts';
import { checkReadable, prepareChanged, updateOf, writtenOf, type Part } from './preparation.ts';
import { checkWriteOptions } from './writer.ts';
import { limitsOf } from './write-limits.ts';

/** Whether a write specifies a resourceVersion. As in Kubernetes, 0 means any version. */
export const namesRevision = ({ resourceVersion }: JsonObject): boolean =>
  (resourceVersion ?? '') !== '' && resourceVersion !== '0';

/** Throws 409 when the new state is based on another version than `old`. */
export function checkDecidedFrom(
  exchange: Exchange,
  next: JsonObject,
  old: KubernetesObject,
): void {
  const metadata = next['metadata'];
  if (!isObject(metadata)) return;
  const { resourceVersion, uid } = metadata;
  const { name } = exchange.route;
  const { remoteOrigin } = exchange.request;
  if ((uid ?? '') !== '' && meantUid(remoteOrigin, uid) !== old.metadata?.uid) {
    throw conflict(
      namesOf(exchange),
      name,
      `Precondition failed: UID in precondition: ${JSON.stringify(uid)}, UID in object meta: ${old.metadata?.uid}`,
    );
  }
  const isOutdated = (): boolean =>
    meantVersion(remoteOrigin, resourceVersion) !== old.metadata?.resourceVersion;
  if (namesRevision(metadata) && isOutdated()) {
    throw conflict(namesOf(exchange), name);
  }
}

/** Throws 400 when the body names another object than the path. */
export function checkNames({ route, definition }: Exchange, body: JsonObject): void {
  const metadata = body['metadata'] ?? {};
  if (!isObject(metadata)) throw badRequest('metadata must be an object');
  const name = metadata['name'] ?? '';
  if (name !== '' && name !== route.name) {
    throw badRequest(
      `the name of the object (${JSON.stringify(name)}) does not match the name on the URL (${route.name})`,
    );
  }
  const namespace = metadata['namespace'] ?? '';
  if (definition.names.namespaced && namespace !== '' && namespace !== route.namespace) {
    throw badRequest(
      'the namespace of the provided object does not match the namespace sent on the request',
    );
  }
}

/** Adds the names in the path to the body, which may omit them. */
export function withNames({ route, definition }: Exchange, body: JsonObject): JsonObject {
  const metadata = (body['metadata'] ?? {}) as JsonObject;
  const namespace = definition.names.namespaced ? { namespace: route.namespace } : {};
  return { ...body, metadata: { ...metadata, name: route.name, ...namespace } };
}

/** For some kinds, an update must contain a resourceVersion. Throws 422, or 400 for an invalid body. */
function checkMayReplaceAny(exchange: Exchange, body: JsonObject): void {
  if (exchange.definition.strategy.needsRevision !== true) return;
  checkReadable(exchange, body);
  const message = 'Invalid value: "": must be specified for an update';
  const cause = { reason: 'FieldValueInvalid', message, field: 'metadata.resourceVersion' };
  throw invalid(namesOf(exchange), exchange.route.name, [cause]);
}

/** Answers an update. Without a resourceVersion, it replaces any version. */
export async function update(exchange: Exchange, part: Part): Promise<ApiResponse> {
  const { request, definition } = exchange;
  checkWriteOptions(exchange, false);
  const body = decodeObject(request.body, request.headers['content-type'], limitsOf(exchange));
  await exchange.pause?.();
  checkDuplicateFields(exchange);
  checkNames(exchange, body);
  const named = withNames(exchange, body);
  const isConditional = namesRevision(named['metadata'] as JsonObject);
  const { object } = await change(
    exchange,
    (old, exchange) => {
      if (!isConditional && part === 'object') checkMayReplaceAny(exchange, named);
      checkDecidedFrom(exchange, named, old);
      const whole = inOwnTerms(request.remoteOrigin, definition.id, named, old);
      const next = prepareChanged(exchange, whole, old, part);
      return part === 'finalize' ? next : trackManagers(exchange, next, old, writtenOf(part));
    },
    { retries: !isConditional, seen: updateOf(part) },
  );
  return answerObject(exchange, object);
}

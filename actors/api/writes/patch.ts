// PATCH of an object or of its status.

import { asServed } from '../../kinds/served-kinds.ts';
import { asRemoteUserSees, inOwnTerms } from '../federation/remote-identifiers.ts';
import { answerObject, type Exchange } from '../exchange.ts';
import { isApplyPatch, parsePatch, patchTypesOf } from '../patch/apply-patch.ts';
import { patchSchemaOf } from '../patch/kind-patch-schema.ts';
import type { ApiResponse } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { applyServerSide } from './apply.ts';
import { change } from './change.ts';
import { trackManagers } from './managed-fields.ts';
import { checkDuplicateFields } from './strict-fields.ts';
import { prepareChanged, updateOf, writtenOf, type Part } from './preparation.ts';
import { checkDecidedFrom, checkNames, withNames } from './update.ts';
import { checkWriteOptions } from './writer.ts';
import { limitsOf } from './write-limits.ts';

/** Serves a patch. After a conflict with a concurrent write, the patch is applied again to the newest state. */
export async function patch(
  exchange: Exchange,
  part: Exclude<Part, 'finalize'>,
): Promise<ApiResponse> {
  if (isApplyPatch(exchange.request)) return applyServerSide(exchange, part);
  const patchOf = parsePatch(
    exchange.request,
    patchTypesOf(exchange.definition.id),
    limitsOf(exchange),
  );
  await exchange.pause?.();
  checkWriteOptions(exchange, false);
  checkDuplicateFields(exchange);
  const { definition, request } = exchange;
  const { remoteOrigin } = request;
  const schema =
    typeof definition.schema === 'string' ? patchSchemaOf(definition.schema) : undefined;
  const { object } = await change(
    exchange,
    (old, exchange) => {
      const now = asServed(definition, asRemoteUserSees(remoteOrigin, old)) as JsonObject;
      // As in Kubernetes, an empty status exists before its first write, so a JSON patch can add to it.
      const patchable = definition.strategy.hasStatus ? { status: {}, ...now } : now;
      const patched = patchOf(patchable, schema);
      checkNames(exchange, patched);
      checkDecidedFrom(exchange, patched, old);
      const whole = inOwnTerms(remoteOrigin, definition.id, withNames(exchange, patched), old);
      const next = prepareChanged(exchange, whole, old, part);
      return trackManagers(exchange, next, old, writtenOf(part));
    },
    { retries: true, seen: updateOf(part) },
  );
  return answerObject(exchange, object);
}

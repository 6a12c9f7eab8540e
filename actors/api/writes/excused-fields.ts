// Lets an administrator write back objects that an earlier release stored, although newer validation rules would refuse
// them.

import type { KubernetesObject } from '../../kinds/kinds.ts';
import { formatFieldError, type FieldError } from '../../kinds/rules/field-errors.ts';
import { isMaster } from '../authorization/authorizer.ts';
import { namesOf, type Exchange } from '../exchange.ts';
import { forbidden } from '../status.ts';

/** The query parameter that names one excused field, by its path in the validation error. May be repeated. */
const PARAMETER = 'excusedField';

/**
 * The warnings that replace these errors, or undefined unless all are excused. Only errors that an update of a stored
 * object may retain can be excused: not errors in metadata, and not forbidden changes. Throws 403.
 */
export function excuses(
  exchange: Exchange,
  object: KubernetesObject,
  errors: readonly FieldError[],
): readonly string[] | undefined {
  const { request, definition, user } = exchange;
  const fields = request.query.getAll(PARAMETER);
  if (!errors.every(({ path }) => fields.includes(path))) return undefined;
  const own = definition.stored.strategy.validate(object);
  const bearable = new Set(own.map(formatFieldError));
  const found = errors.map(formatFieldError);
  if (!found.every((error) => bearable.has(error))) return undefined;
  if (isMaster(user)) return found.map((error) => `accepted, although no longer valid: ${error}`);
  const why = `only an administrator may restore values that are no longer valid: ${found.join(', ')}`;
  throw forbidden(namesOf(exchange), object.metadata?.name ?? '', why);
}

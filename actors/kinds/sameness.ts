// Decides whether two states of an object are equal, so that there is nothing to write.

import type { NamedKind } from './kind-definition.ts';
import type { KindId } from './kinds.ts';
import { sameValue } from './rules/field-rules.ts';
import { sameJson } from './values/canonical-json.ts';

/**
 * In built-in kinds, an empty list equals a missing list. In custom kinds an empty list may have a meaning of its own.
 */
export const samenessOf = <K extends KindId>({
  schema,
}: Pick<NamedKind<K>, 'schema'>): ((one: unknown, other: unknown) => boolean) =>
  typeof schema === 'string' ? sameValue : sameJson;

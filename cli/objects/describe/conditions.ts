// Describes an object's conditions.

import type { ApiObject } from '../../client/watch.ts';
import { formatSection, orNone } from '../../output/outline.ts';

/** Formats an object's conditions; empty if it has none. */
export function conditionsText({ status }: ApiObject): string {
  const conditions = status?.conditions ?? [];
  if (conditions.length === 0) return '';
  return formatSection('Conditions', [
    ['TYPE', 'STATUS', 'REASON', 'MESSAGE'],
    ...conditions.map(({ type, status: value, reason, message }) => [
      type,
      value,
      orNone(reason),
      orNone(message),
    ]),
  ]);
}

// The failover order: which workloads of a lost zone start first. By descending priority, then by name.

import type { ObjectView } from '../objects.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** Subtracting any priority from this number leaves the same number of digits, so the highest priority sorts first. */
const ORIGIN = 50_000_000_000;

/** Returns a string that sorts in failover order. */
export function failoverOrder(
  view: Pick<ObjectView, 'get'>,
  { metadata, spec }: Stored<'Deployment'>,
): string {
  const { priority, priorityClassName = '' } = spec?.template.spec ?? {};
  const value = priority ?? view.get('PriorityClass', '', priorityClassName)?.value ?? 0;
  return `${ORIGIN - value}/${metadata.namespace}/${metadata.name}`;
}

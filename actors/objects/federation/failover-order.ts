// Which workloads of a lost zone others start first: those of high priority, then by name.

import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { ObjectView } from '../objects.ts';

/** Less any priority, it has the same number of digits, and the highest priority comes first. */
const ORIGIN = 50_000_000_000;

/** Texts that sort in this order. */
export function coveringOrder(
  view: Pick<ObjectView, 'get'>,
  { metadata, spec }: Deployment,
): string {
  const { priority, priorityClassName = '' } = spec?.template.spec ?? {};
  const value = priority ?? view.get('PriorityClass', '', priorityClassName)?.value ?? 0;
  return `${ORIGIN - value}/${metadata?.namespace}/${metadata?.name}`;
}

// A PodMonitor or ServiceMonitor makes peers send requests to pods, bypassing NetworkPolicies. Decides who may point a
// monitor at other namespaces.

import type { KubernetesObject } from '../../kinds/kinds.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import {
  POD_MONITOR,
  monitoredNamespaces,
  SERVICE_MONITOR,
} from '../../objects/metrics/monitor-scope.ts';
import type { User } from '../request/api-request.ts';
import type { Authorizer } from './attributes.ts';

export const isMonitor = (kind: string): boolean =>
  kind === POD_MONITOR || kind === SERVICE_MONITOR;

const specOf = (monitor: KubernetesObject): unknown => (monitor as { spec?: unknown }).spec;

/**
 * Why this user may not write `next` over `old`; undefined if allowed. Rights in the selected namespaces are not
 * enough: the monitor outlives a deleted namespace, and somebody else may reuse the namespace's name.
 */
export function refuseMonitor(
  authorize: Authorizer,
  user: User,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
): string | undefined {
  if (old !== undefined && sameValue(specOf(next), specOf(old))) return undefined;
  const reach = monitoredNamespaces(next);
  const other = reach === 'all' ? reach : reach.find((name) => name !== next.metadata?.namespace);
  if (other === undefined) return undefined;
  const pods = { group: '', resource: 'pods', subresource: '', namespace: '', name: '' };
  if (authorize(user, { type: 'resource', verb: 'list', ...pods }).allowed) return undefined;
  const chosen = reach === 'all' ? 'all namespaces' : `namespace ${JSON.stringify(other)}`;
  return `spec.namespaceSelector selects ${chosen}, which requires permission to list pods in the whole cluster, and user ${JSON.stringify(user.name)} lacks it: put the monitor into the namespace of its pods, or ask an administrator`;
}

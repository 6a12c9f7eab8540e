// The namespaces in which a PodMonitor or ServiceMonitor selects pods to scrape, if their CRDs are installed. Pure.

import type { CustomKind, KubernetesObject } from '../../kinds/kinds.ts';

export const POD_MONITOR: CustomKind = 'podmonitors.monitoring.coreos.com';
export const SERVICE_MONITOR: CustomKind = 'servicemonitors.monitoring.coreos.com';

/** A monitor's namespace selector, typed loosely because the installed CRD may allow any value. */
interface Reaching extends KubernetesObject {
  readonly spec?: {
    readonly namespaceSelector?: { readonly any?: unknown; readonly matchNames?: unknown };
  };
}

/** The namespaces that a monitor selects. A monitor that names no namespace selects its own namespace. */
export function monitoredNamespaces(monitor: KubernetesObject): 'all' | readonly unknown[] {
  const { any, matchNames } = (monitor as Reaching).spec?.namespaceSelector ?? {};
  if (any === true) return 'all';
  const isNaming = Array.isArray(matchNames) && matchNames.length > 0;
  return isNaming ? matchNames : [monitor.metadata?.namespace ?? ''];
}

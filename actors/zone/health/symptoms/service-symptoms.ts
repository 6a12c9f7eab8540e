// Symptoms of Services that have no ready endpoints.

import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodActive, isPodReady } from '../../../kinds/pod/pod-status.ts';
import { selectorOfLabels } from '../../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { slicesOfService } from '../../../objects/routing/service-slices.ts';
import { idOf } from '../alert.ts';
import type { Symptom } from '../alert.ts';
import { unreadySinceMs } from './pod-symptoms.ts';
import { ownerOfPod } from './workload-symptoms.ts';

/** The alert delay for a Service that used to have endpoints. */
const LOST_AFTER_MS = 60_000;
/**
 * The alert delay for a Service that is new, or that this peer has never seen with endpoints: its pods may still be
 * starting.
 */
const NEVER_AFTER_MS = 600_000;

type ServiceSymptoms = (
  service: Stored<'Service'>,
  view: ObjectView,
  nowMs: number,
) => readonly Symptom[];

/** Remembers which Services had endpoints, and when they lost the last one. */
export function createServiceSymptoms(): ServiceSymptoms {
  const served = new Map<string, 'now' | number>();
  return (service, view, nowMs) => {
    const { name = '', namespace = '' } = service.metadata ?? {};
    const key = `${namespace}/${name}`;
    const selector = selectorOfLabels(service.spec?.selector);
    if (selector === undefined || service.metadata?.deletionTimestamp !== undefined) {
      served.delete(key);
      return [];
    }
    const isServed = slicesOfService(view, namespace, name).some(({ endpoints }) =>
      endpoints.some(({ conditions }) => conditions?.ready !== false),
    );
    if (isServed) {
      served.set(key, 'now');
      return [];
    }
    if (served.get(key) === 'now') served.set(key, nowMs);
    const pods = view.listSelected('Pod', namespace, selector).filter(isPodActive);
    // The Service selects no active pods, or a pod is ready and the EndpointSlices only have to catch up.
    if (pods.length === 0 || pods.some(isPodReady)) return [];
    const lostMs = served.get(key) as number | undefined;
    const madeMs = Math.min(
      ...pods.map(({ metadata }) => parseTimestamp(metadata?.creationTimestamp) ?? 0),
    );
    // Pods that were created long after the last endpoint went are a new start, not a loss.
    const isLost = lostMs !== undefined && madeMs <= lostMs + LOST_AFTER_MS;
    const because = pods.flatMap((pod) => ownerOfPod(pod, view) ?? []).map(idOf);
    return [
      {
        kind: 'Service',
        namespace,
        name,
        rule: 'service-down',
        severity: 'critical',
        title: `Service ${key} has no ready endpoints`,
        why:
          pods.length === 1
            ? 'its only pod is not ready'
            : `none of its ${pods.length} pods is ready`,
        remedy: `See why: skein get pods -n ${namespace}; skein describe service/${name} -n ${namespace}`,
        because: [...new Set(because)],
        sinceMs: isLost ? lostMs : Math.max(...pods.map(unreadySinceMs)),
        afterMs: isLost ? LOST_AFTER_MS : NEVER_AFTER_MS,
      },
    ];
  };
}

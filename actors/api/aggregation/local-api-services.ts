// The local APIServices, for everything that this API server serves itself: computed on request, and never stored.

import type { APIService } from '../../kinds/apiregistration/api-service-fields.ts';
import { AVAILABLE } from '../../kinds/apiregistration/api-service.ts';
import type { GroupVersion } from '../discovery/catalog.ts';
import { priorityOf } from './group-priorities.ts';

/** An extension API server may take over these groups, so they get no local APIService that would block it. */
const REPLACEABLE: ReadonlySet<string> = new Set(['metrics.k8s.io']);

/** The label of the APIServices that are generated from the served groups. */
const AUTOMANAGED = { 'kube-aggregator.kubernetes.io/automanaged': 'true' };

/** The versionPriority of a group's first version. Each further version has a lower priority. */
const VERSION_PRIORITY = 100;

/** `since` is the cluster's creation time, in RFC 3339. */
export function localApiServices(
  catalog: readonly GroupVersion[],
  since: string | undefined,
): readonly APIService[] {
  const seen = new Map<string, number>();
  return catalog.flatMap(({ group, version }) => {
    if (REPLACEABLE.has(group)) return [];
    const earlier = seen.get(group) ?? 0;
    seen.set(group, earlier + 1);
    const created = since === undefined ? {} : { creationTimestamp: since };
    return [
      {
        apiVersion: 'apiregistration.k8s.io/v1',
        kind: 'APIService',
        metadata: { name: `${version}.${group}`, labels: AUTOMANAGED, ...created },
        spec: {
          group,
          version,
          groupPriorityMinimum: priorityOf(group),
          versionPriority: VERSION_PRIORITY - earlier,
        },
        status: {
          conditions: [
            {
              type: AVAILABLE,
              status: 'True',
              reason: 'Local',
              message: 'Local APIServices are always available',
              ...(since === undefined ? {} : { lastTransitionTime: since }),
            },
          ],
        },
      } as const,
    ];
  });
}

// The order in which the pods of a Compose project stop: that of `depends_on`, in reverse.

import { wait, type Clock } from '../../../runtime/index.ts';
import { stopsBefore } from '../../kinds/core/service-annotations.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { COMPOSE_PROJECT_LABEL, COMPOSE_SERVICE_LABEL } from '../../kinds/pod/compose-pod.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { selectorOfLabels } from '../../kinds/values/label-selectors.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';

type Pod = Stored<'Pod'>;

/** Pods that are evicted together get their deletions one after the other. */
const DELETIONS_MS = 250;
const CHECK_INTERVAL_MS = 100;
/** Beyond the time in which a pod finishes its requests and then stops. */
const KILL_TIMEOUT_MS = 5_000;

/** The pods of the services that depend on this pod's service, and have not ended. */
export function dependentPods(view: ObjectView, { metadata }: Pod): readonly Pod[] {
  const { [COMPOSE_PROJECT_LABEL]: project, [COMPOSE_SERVICE_LABEL]: own } = metadata.labels ?? {};
  if (own === undefined) return [];
  return view
    .list('Service', metadata.namespace)
    .filter((service) => service.metadata.labels?.[COMPOSE_PROJECT_LABEL] === project)
    .filter((service) => stopsBefore(service).includes(own))
    .flatMap(({ spec }) =>
      view.listSelected('Pod', metadata.namespace, selectorOfLabels(spec?.selector)),
    )
    .filter((pod) => !isPodTerminal(pod));
}

/** Resolves when no pod that depends on this deleted one is stopping. */
export async function awaitDependents(view: ObjectView, pod: Pod, clock: Clock): Promise<void> {
  const startMs = clock.monotonicMs();
  const isStopping = ({ metadata, spec }: Pod): boolean => {
    const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = metadata;
    return (
      deletionTimestamp !== undefined &&
      isNodeReady(view.get('Node', '', spec?.nodeName ?? '') ?? {}) &&
      clock.monotonicMs() - startMs < 2 * deletionGracePeriodSeconds * 1_000 + KILL_TIMEOUT_MS
    );
  };
  await wait(clock, DELETIONS_MS);
  while (dependentPods(view, pod).some(isStopping)) await wait(clock, CHECK_INTERVAL_MS);
}

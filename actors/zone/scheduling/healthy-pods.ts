// The pods that a disruption budget currently counts as healthy.

import type { Stored } from '../../kinds/kinds.ts';
import { isPodReady, isPodTerminating } from '../../kinds/pod/pod-status.ts';
import { selectorOf } from '../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../objects/objects.ts';

/** Healthy pods are ready and not terminating. */
export const healthyPodsOf = (
  view: ObjectView,
  { metadata, spec }: Stored<'PodDisruptionBudget'>,
): readonly Stored<'Pod'>[] =>
  view
    .listSelected('Pod', metadata.namespace, selectorOf(spec?.selector))
    .filter((pod) => isPodReady(pod) && !isPodTerminating(pod));

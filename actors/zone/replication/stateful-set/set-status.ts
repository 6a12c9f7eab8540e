// Computes a StatefulSet's status from its pods and revisions.

import type {
  ControllerRevision,
  StatefulSet,
  StatefulSetStatus,
} from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isPodReady, isPodTerminal, isPodTerminating } from '../../../kinds/pod/pod-status.ts';
import { podAvailability } from '../replica-set/replica-set-status.ts';
import type { TemplateRevisions } from '../revisions/template-revisions.ts';
import { REVISION_LABEL } from './set-member.ts';

export interface SetRevisions extends TemplateRevisions {
  /** The template of the pods below the partition, and of all others until a rollout is complete. */
  readonly current: ControllerRevision;
}

export function setStatus(
  set: StatefulSet,
  pods: readonly Pod[],
  { current, update, collisionCount }: SetRevisions,
  nowMs: number,
): StatefulSetStatus {
  const counted = pods.filter((pod) => !isPodTerminal(pod));
  const count = (holds: (pod: Pod) => boolean): number => counted.filter(holds).length;
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  const isOf =
    (revision: string | undefined) =>
    (pod: Pod): boolean =>
      !isPodTerminating(pod) && pod.metadata?.labels?.[REVISION_LABEL] === revision;
  const currentName = current.metadata?.name;
  const updateName = update.metadata.name;
  const updatedReplicas = count(isOf(updateName));
  const readyReplicas = count(isPodReady);
  const isRolledOut =
    set.spec?.updateStrategy?.type !== 'OnDelete' &&
    [updatedReplicas, readyReplicas, counted.length].every((n) => n === (set.spec?.replicas ?? 1));
  const currentRevision = isRolledOut ? updateName : currentName;
  return {
    replicas: counted.length,
    readyReplicas,
    availableReplicas: count((pod) => podAvailability(pod, minReadySeconds, nowMs).isAvailable),
    currentReplicas: count(isOf(currentRevision)),
    updatedReplicas,
    ...(currentRevision === undefined ? {} : { currentRevision }),
    ...(updateName === undefined ? {} : { updateRevision: updateName }),
    ...(collisionCount === undefined ? {} : { collisionCount }),
    ...(set.metadata?.generation === undefined
      ? {}
      : { observedGeneration: set.metadata.generation }),
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  };
}

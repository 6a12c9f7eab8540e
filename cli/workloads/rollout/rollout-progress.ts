// Computes the progress of a rollout from the workload's status. Pure.

import { refused } from '../../shell/failure.ts';
import type { ApiObject } from '../../client/watch.ts';

/** The kinds that replace their pods when their template changes. */
export const ROLLED_KINDS = ['Deployment', 'DaemonSet', 'StatefulSet'] as const;
export type RolledKind = (typeof ROLLED_KINDS)[number];

type Progress = (workload: ApiObject, name: string) => string | undefined;

const deploymentProgress: Progress = ({ spec = {}, status = {} }, name) => {
  const conditions = status.conditions ?? [];
  if (conditions.some((c) => c.type === 'Progressing' && c.reason === 'ProgressDeadlineExceeded')) {
    throw refused(
      `${name} exceeded its progress deadline. \`skein describe ${name}\` shows why; ` +
        `\`skein rollout undo ${name}\` rolls it back.`,
    );
  }
  const wanted = spec.replicas ?? 1;
  const total = status.replicas ?? 0;
  const updated = status.updatedReplicas ?? 0;
  const available = status.availableReplicas ?? 0;
  if (updated < wanted) return `${updated} of ${wanted} replicas are new…`;
  if (total > updated) return `${total - updated} old replicas are pending termination…`;
  if (available < updated) return `${available} of ${updated} new replicas are available…`;
  return undefined;
};

const daemonSetProgress: Progress = ({ status = {} }) => {
  const wanted = status.desiredNumberScheduled ?? 0;
  const updated = status.updatedNumberScheduled ?? 0;
  const available = status.numberAvailable ?? 0;
  if (updated < wanted) return `${updated} of ${wanted} nodes have the new pod…`;
  if (available < wanted) return `${available} of ${wanted} new pods are available…`;
  return undefined;
};

interface SetStrategy {
  readonly rollingUpdate?: { readonly partition?: number };
}

const statefulSetProgress: Progress = ({ spec = {}, status = {} }) => {
  const replicas = spec.replicas ?? 1;
  const { rollingUpdate } = (spec['updateStrategy'] ?? {}) as SetStrategy;
  // Pods below the partition keep their template.
  const wanted = Math.max(0, replicas - (rollingUpdate?.partition ?? 0));
  const isWhole = status.currentRevision === status.updateRevision;
  const updated = isWhole ? wanted : (status.updatedReplicas ?? 0);
  const ready = status.readyReplicas ?? 0;
  if (updated < wanted) return `${updated} of ${wanted} replicas are new…`;
  if (ready < replicas) return `${ready} of ${replicas} replicas are ready…`;
  return undefined;
};

const PROGRESS: Readonly<Record<RolledKind, Progress>> = {
  Deployment: deploymentProgress,
  DaemonSet: daemonSetProgress,
  StatefulSet: statefulSetProgress,
};

/** Describes what the rollout still waits for; undefined when it is complete. Throws if it can no longer complete. */
export function rolloutProgress(
  kind: RolledKind,
  workload: ApiObject,
  name: string,
): string | undefined {
  const { metadata, spec = {}, status = {} } = workload;
  const { type } = (spec['updateStrategy'] ?? {}) as { readonly type?: string };
  if (type === 'OnDelete') {
    throw refused(
      `${name} replaces a pod only when it is deleted (OnDelete), so nothing rolls out.`,
    );
  }
  return (metadata?.generation ?? 0) > (status.observedGeneration ?? 0)
    ? 'Waiting for the controller to observe the change…'
    : PROGRESS[kind](workload, name);
}

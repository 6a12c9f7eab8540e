// Lone writers: the Compose services that write to a volume which they do not share among replicas. Each runs one pod,
// whoever scales it. Pure.

import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { isComposePod, writtenVolumes } from '../pod/compose-pod.ts';
import { isKnownDatabase } from '../pod/known-databases.ts';
import { invalid, type FieldError } from '../rules/field-errors.ts';

/**
 * On the Deployment of a service that writes to a volume, and on its ReplicaSets: `several` if the Compose file lets
 * replicas share the volume, or else `one`.
 */
export const WRITERS = 'skein.dev/compose-writers';

/** On a ReplicaSet: the most pods that its Deployment runs at once, during an update. */
export const REPLICAS_ANNOTATION = 'deployment.kubernetes.io/max-replicas';

/** A Deployment or a ReplicaSet. */
export interface Replicated {
  readonly metadata?: ObjectMeta;
  readonly spec?: {
    readonly replicas?: number;
    readonly strategy?: { readonly type?: string };
    readonly template?: PodTemplateSpec;
  };
}

const replicasOf = ({ spec }: Replicated): number => spec?.replicas ?? 1;

function volumesOf({ spec: { template = {} } = {} }: Replicated): readonly string[] {
  return isComposePod(template) && template.spec !== undefined ? writtenVolumes(template.spec) : [];
}

/** Whether the workload is a Compose service in which a well-known database writes to a volume. */
export const isComposeDatabase = (workload: Replicated): boolean =>
  volumesOf(workload).length > 0 && isKnownDatabase(workload.spec!.template!.spec!.containers[0]!);

/** Without the annotation, as up to release 0.5.0, only the strategy Recreate shows that two pods must not overlap. */
const isUnmarkedWriter = (workload: Replicated): boolean =>
  workload.metadata?.annotations?.[WRITERS] === undefined &&
  workload.spec?.strategy?.type === 'Recreate' &&
  volumesOf(workload).length > 0;

export function isLoneWriter(workload: Replicated): boolean {
  if (volumesOf(workload).length === 0) return false;
  if (isComposeDatabase(workload)) return true;
  const { [WRITERS]: writers, [REPLICAS_ANNOTATION]: most } = workload.metadata?.annotations ?? {};
  if (writers !== undefined) return writers !== 'several';
  // A ReplicaSet has no strategy.
  if (workload.spec?.strategy === undefined) return Number(most) <= 1;
  // A service that has several replicas already keeps them.
  return isUnmarkedWriter(workload) && replicasOf(workload) <= 1;
}

/** Whether all old pods of the Deployment end before a new one starts. */
export const recreatesPods = (deployment: Replicated): boolean =>
  deployment.spec?.strategy?.type === 'Recreate' || isLoneWriter(deployment);

/** Why the lone writer gets no second pod, and what the user can do. */
export function loneWriterText(workload: Replicated): string {
  const volumes = volumesOf(workload).join(', ');
  return isComposeDatabase(workload)
    ? `this Compose service is a database, and a second server would corrupt its files in ${volumes}. Keep one replica; \`skein protect\` lets it survive the loss of a machine`
    : `this Compose service is the only writer of ${volumes}, so it runs one pod. If replicas can share these files, say so in the Compose file, with \`deploy.replicas\` or \`deploy.update_config.order: start-first\`, and deploy`;
}

const tooMany = (workload: Replicated): readonly FieldError[] => [
  invalid('spec.replicas', replicasOf(workload), loneWriterText(workload)),
];

export const validateLoneWriter = (workload: Replicated): readonly FieldError[] =>
  replicasOf(workload) > 1 && isLoneWriter(workload) ? tooMany(workload) : [];

/** Refuses the change after which a lone writer without the annotation would pass for a service with replicas. */
export function validateLoneWriterUpdate(next: Replicated, old: Replicated): readonly FieldError[] {
  const escapes = isLoneWriter(old) && !isLoneWriter(next) && isUnmarkedWriter(next);
  return escapes ? tooMany(next) : [];
}

/** Marks a service that only its replicas show to share its volumes, so that they can start again after a stop. */
export function rememberSharing(next: Replicated, old: Replicated): void {
  if (replicasOf(next) > 0 || !isUnmarkedWriter(old) || isLoneWriter(old)) return;
  next.metadata!.annotations = { [WRITERS]: 'several', ...next.metadata!.annotations };
}

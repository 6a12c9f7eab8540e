// Stops a service by scaling it to zero, and starts it again with as many replicas as it had. A job is suspended.

import { isLoneWriter } from '../../../actors/index.ts';
import type { KubeObject } from '../translate/context.ts';
import type { ProjectObjects } from './project-objects.ts';

const STOPPED_REPLICAS = 'skein.dev/compose-stopped-replicas';

const replicasOf = ({ spec }: KubeObject): number =>
  spec?.['suspend'] === true ? 0 : (spec?.replicas ?? 1);

/** A service that was scaled by other means since then is no longer stopped. */
export const isStopped = (workload: KubeObject | undefined): boolean =>
  workload?.metadata.annotations?.[STOPPED_REPLICAS] !== undefined && replicasOf(workload) === 0;

const scale = (
  objects: ProjectObjects,
  workload: KubeObject,
  replicas: number,
  before: string | null,
): Promise<void> =>
  objects.patch(workload, {
    metadata: { annotations: { [STOPPED_REPLICAS]: before } },
    spec: workload.kind === 'CronJob' ? { suspend: replicas === 0 || null } : { replicas },
  });

export async function stopService(objects: ProjectObjects, workload: KubeObject): Promise<void> {
  if (replicasOf(workload) > 0) await scale(objects, workload, 0, String(replicasOf(workload)));
}

/** `replicas` is the number in the Compose file, if it has one. */
export async function startService(
  objects: ProjectObjects,
  workload: KubeObject,
  replicas?: unknown,
): Promise<void> {
  const before = Number(workload.metadata.annotations?.[STOPPED_REPLICAS]) || 1;
  // The deployment may just have made the service a lone writer.
  const current = (await objects.get(workload.kind, workload.metadata.name)) ?? workload;
  await scale(objects, workload, Number(replicas ?? (isLoneWriter(current) ? 1 : before)), null);
}

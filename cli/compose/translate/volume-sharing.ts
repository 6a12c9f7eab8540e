// Decides whether the containers of a Compose service may share the volumes that they write. Pure.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { isKnownDatabase, isLoneWriter, WRITERS, writtenVolumes } from '../../../actors/index.ts';
import type { KeyPath } from '../project.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { deployedWorkloads } from './deployed.ts';
import { revisionOf, writesData } from './pod-template.ts';

interface Concurrency {
  readonly at: KeyPath;
  readonly reason: string;
}

/** Why two containers of the service may run at once. With that key, the file says that they can share its volumes. */
export function concurrencyOf({
  service: { deploy, scale },
}: ServiceContext): Concurrency | undefined {
  if (deploy?.mode === 'global')
    return { at: ['deploy', 'mode'], reason: 'it runs on every machine' };
  if ((deploy?.replicas ?? scale ?? 1) > 1)
    return {
      at: scale === undefined ? ['deploy', 'replicas'] : ['scale'],
      reason: 'it has several replicas',
    };
  if (deploy?.update_config?.order === 'start-first')
    return { at: ['deploy', 'update_config', 'order'], reason: 'its order is start-first' };
  return undefined;
}

export function reportSharedDatabase(context: ServiceContext, pod: PodSpec): void {
  const concurrency = concurrencyOf(context);
  if (concurrency === undefined || !isKnownDatabase(pod.containers[0]!)) return;
  // Each machine has paths of its own.
  const isGlobal = context.service.deploy?.mode === 'global';
  const volumes = pod.volumes?.filter(({ hostPath }) => !isGlobal || hostPath === undefined) ?? [];
  const shared = writtenVolumes({ ...pod, volumes });
  if (shared.length > 0)
    context.error(
      concurrency.at,
      `would run two database servers on the files in ${shared.join(', ')}, which corrupts them: remove it. To survive the loss of a machine, set x-skein.survive`,
    );
}

/**
 * The Deployment with the annotation by which the cluster knows a lone writer. The annotation waits for the next new pod
 * if the cluster recognises the service without it, so that a deployment changes nothing unasked.
 */
export function withWritersMark(context: ServiceContext, workload: KubeObject): KubeObject {
  if (workload.kind !== 'Deployment' || !writesData(workload)) return workload;
  const isLone = concurrencyOf(context) === undefined;
  const writers = isLone ? 'one' : 'several';
  const keepsUnmarkedPods = deployedWorkloads(context).some(
    (one) =>
      revisionOf(one) === revisionOf(workload) && one.metadata.annotations?.[WRITERS] !== writers,
  );
  if (keepsUnmarkedPods && isLoneWriter(workload) === isLone) return workload;
  const annotations = { ...workload.metadata.annotations, [WRITERS]: writers };
  return { ...workload, metadata: { ...workload.metadata, annotations } };
}

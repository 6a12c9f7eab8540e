// Ends a workload before its successor starts: when a volume passes to another service, as when a database is renamed,
// and when a service's new version is another object, which no controller orders after the old one.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { writtenVolumes } from '../../../actors/index.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { SERVICE_LABEL } from '../translate/names.ts';
import { ONE_OFF } from '../translate/one-off.ts';
import { idOf } from '../translate/translate.ts';
import { templateOf, writesData } from '../translate/pod-template.ts';
import { hasFailed, isComplete, isOnLostMachine } from './progress.ts';
import type { ProjectObjects } from './project-objects.ts';
import { waitFor } from '../../client/waiting.ts';

export interface Handover {
  /** The deployed workload, which ends first. */
  readonly from: KubeObject;
  readonly to: AppService;
}

const volumesOf = (workload: KubeObject | undefined): readonly string[] =>
  workload === undefined ? [] : writtenVolumes(templateOf(workload).spec!);

const serviceOf = ({ metadata }: KubeObject): string => metadata.labels![SERVICE_LABEL]!;

const mayRun = (object: KubeObject): boolean =>
  object.kind === 'Job'
    ? !isComplete(object) && !hasFailed(object)
    : ['Deployment', 'DaemonSet'].includes(object.kind);

/** Whether no other version of the service may run beside this workload. */
export const runsAlone = (workload: KubeObject): boolean =>
  workload.kind === 'Job' || writesData(workload);

/** The deployed workloads of this service that must end before its new one starts. `live` are the deployed objects. */
export const predecessorsOf = (
  live: ReadonlyMap<string, KubeObject>,
  { name, workload }: AppService,
): readonly KubeObject[] =>
  [...live.values()].filter(
    (other) =>
      mayRun(other) &&
      serviceOf(other) === name &&
      idOf(other) !== idOf(workload) &&
      (runsAlone(other) || runsAlone(workload)),
  );

/** The volumes that pass to another service. Services that go on sharing a volume need no handover. */
export function handoversOf(
  live: ReadonlyMap<string, KubeObject>,
  { services, inactiveServices }: Application,
): readonly Handover[] {
  const deployed = [...live.values()].filter(
    (object) => mayRun(object) && !inactiveServices.includes(serviceOf(object)),
  );
  return deployed.flatMap((from) => {
    const next = volumesOf(services.find(({ name }) => name === serviceOf(from))?.workload);
    const released = volumesOf(from).filter((volume) => !next.includes(volume));
    const isTaken = ({ workload }: AppService, volume: string): boolean =>
      volumesOf(workload).includes(volume) && !volumesOf(live.get(idOf(workload))).includes(volume);
    return services
      .filter((to) => released.some((volume) => isTaken(to, volume)))
      .map((to) => ({ from, to }));
  });
}

function belongsTo({ metadata }: Pod, workload: KubeObject): boolean {
  const { kind, name } = metadata?.ownerReferences?.find(({ controller }) => controller) ?? {};
  return workload.kind === 'Deployment'
    ? kind === 'ReplicaSet'
    : kind === workload.kind && name === workload.metadata.name;
}

/**
 * Waits until the pods of this workload's service have ended, except those of `remaining`. The pods of a deleted
 * workload outlast it. Rejects when the signal aborts.
 */
export async function awaitEndedPods(
  objects: ProjectObjects,
  workload: KubeObject,
  signal: AbortSignal,
  remaining?: KubeObject,
): Promise<void> {
  const isInTheWay = (pod: Pod): boolean =>
    !['Succeeded', 'Failed'].includes(pod.status?.phase ?? '') &&
    pod.metadata?.labels?.[ONE_OFF] === undefined &&
    (remaining === undefined || !belongsTo(pod, remaining)) &&
    (!isOnLostMachine(pod) || writtenVolumes(pod.spec!).length > 0);
  const labels = { [SERVICE_LABEL]: serviceOf(workload) };
  await waitFor(objects.client, signal, () => objects.list<Pod>('Pod', labels), {
    until: (pods) => !pods.some(isInTheWay),
  });
}

/** Deletes the workload, and waits until its pods have ended. Rejects when the signal aborts. */
export async function endWorkload(
  objects: ProjectObjects,
  workload: KubeObject,
  signal: AbortSignal,
): Promise<void> {
  await objects.remove(workload);
  await awaitEndedPods(objects, workload, signal);
}

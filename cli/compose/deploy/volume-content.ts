// Fills a new volume with the files and the owner that the image has at its mount point, as Docker does.

import { setTimeout as delay } from 'node:timers/promises';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { AppService, KubeObject } from '../translate/context.ts';
import { compact, objectName } from '../translate/names.ts';
import { templateOf } from '../translate/workload.ts';
import { asFailure } from '../../shell/failure.ts';
import type { ProjectObjects } from './project-objects.ts';

const POLL_INTERVAL_MS = 250;
const TARGET = '/.skein-volume';
/** A volume that has files is left as it is. Databases refuse a directory with `lost+found`. */
const SCRIPT = `rmdir ${TARGET}/lost+found 2>/dev/null
[ -n "$(ls -A ${TARGET})" ] || [ ! -d "$1" ] || cp -a "$1/." ${TARGET}/`;

/** Has the service's placement and all its claims, so that the volume is created where the service can run. */
function copyingPod({ workload, name }: AppService, claim: string, directory: string): KubeObject {
  const { containers, volumes = [], affinity, imagePullSecrets } = templateOf(workload).spec!;
  const { image, imagePullPolicy, resources } = containers[0]!;
  const container = compact({
    name,
    image,
    imagePullPolicy,
    resources,
    command: ['/bin/sh', '-c', SCRIPT, 'sh', directory],
    securityContext: { runAsUser: 0 },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    volumeMounts: [{ name: objectName(claim), mountPath: TARGET }],
  });
  const spec = compact({
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    containers: [container],
    volumes: volumes.filter(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined),
    affinity,
    imagePullSecrets,
  });
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: `${claim}-copy` }, spec };
}

/** Why the copy cannot succeed. Undefined while it may. */
function obstacleOf({ status }: Pod): string | undefined {
  const { waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  const unschedulable = status?.conditions?.find(({ reason }) => reason === 'Unschedulable');
  if (status?.phase === 'Failed') return terminated?.message ?? status.message ?? 'the copy failed';
  if (/Err|BackOff|Invalid/.test(waiting?.reason ?? '')) return waiting?.message ?? waiting?.reason;
  return unschedulable?.message;
}

async function copy(
  objects: ProjectObjects,
  pod: KubeObject,
  signal: AbortSignal,
): Promise<string | undefined> {
  const read = (): Promise<Pod | undefined> => objects.get<Pod>('Pod', pod.metadata.name);
  // An interrupted deployment may have left it.
  if ((await read()) === undefined) await objects.create(pod);
  for (let found = await read(); found?.status?.phase !== 'Succeeded'; found = await read()) {
    const obstacle = found === undefined ? 'its pod was deleted' : obstacleOf(found);
    if (obstacle !== undefined) return obstacle;
    await delay(POLL_INTERVAL_MS, undefined, { signal });
  }
  return undefined;
}

/** Returns a warning if the volume stays empty, as it does if the image has no shell. */
export async function fillVolume(
  objects: ProjectObjects,
  service: AppService,
  { claim, initialContent }: { readonly claim: string; readonly initialContent: string },
  signal: AbortSignal,
): Promise<string | undefined> {
  const pod = copyingPod(service, claim, initialContent);
  const obstacle = await copy(objects, pod, signal).catch(
    (error: unknown) => asFailure(error).message,
  );
  await objects.remove(pod);
  if (obstacle === undefined || signal.aborted) return undefined;
  return `volume ${claim} starts without the files that the image has in ${initialContent}: ${obstacle.trim()}`;
}

// Runs the short-lived pods that prepare a deployment: they pull an image, or create and fill volumes.

import type {
  Container,
  ContainerStateTerminated,
  Pod,
  PodSpec,
} from 'kubernetes-types/core/v1.d.ts';
import { ZONE_ANNOTATION } from '../../client/zones/zone-choice.ts';
import type { AppService, KubeObject } from '../translate/context.ts';
import { compact } from '../translate/names.ts';
import { templateOf } from '../translate/pod-template.ts';
import type { ProjectObjects } from './project-objects.ts';
import { asTemporary, whileRenewed } from '../../client/temporary-objects.ts';
import { waitFor } from '../../client/waiting.ts';
import { randomHex } from '../../../runtime/index.ts';
import { pullProgressOf } from './progress.ts';

/** A pod whose image is on its machine ends almost at once, so the first polls are quick. */
const FIRST_POLLS = { intervalMs: 25, timeoutMs: 150 };
/** A pod that fits nowhere may be waiting for its volumes, or for a machine that restarts. */
const UNSCHEDULABLE_TIMEOUT_MS = 10_000;

/** A pod with the service's image and placement. By default it runs nothing: the image need not have any program. */
export function helperPod(
  { workload, name }: AppService,
  purpose: string,
  pod: Partial<PodSpec>,
  container: Partial<Container> = {},
): KubeObject {
  const { containers, affinity, imagePullSecrets } = templateOf(workload).spec!;
  const { image, imagePullPolicy, securityContext } = containers[0]!;
  const own = { name, image, imagePullPolicy, securityContext, command: ['/.skein-nothing'] };
  const spec = compact({
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 1,
    containers: [compact({ ...own, ...container })],
    affinity,
    imagePullSecrets,
    ...pod,
  });
  return asTemporary(
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: `${name}-${purpose}` }, spec },
    purpose,
  );
}

export type HelperOutcome =
  | { readonly type: 'succeeded' }
  /** The image is on the machine, but the container did not succeed. */
  | { readonly type: 'failed'; readonly message: string; readonly exit?: ContainerStateTerminated }
  | { readonly type: 'no-image' | 'unschedulable'; readonly message: string };

/** Undefined while the pod is under way. */
export function helperOutcomeOf({ status }: Pod, ageMs: number): HelperOutcome | undefined {
  const { waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  const { reason = '', message = reason } = waiting ?? {};
  if (status?.phase === 'Succeeded') return { type: 'succeeded' };
  if (status?.phase === 'Failed')
    return {
      type: 'failed',
      message: terminated?.message ?? status.message ?? 'it failed',
      ...(terminated && { exit: terminated }),
    };
  if (/^(ErrImage|ImagePull|InvalidImage)/.test(reason)) return { type: 'no-image', message };
  if (/Err|BackOff/.test(reason)) return { type: 'failed', message };
  const pending = status?.conditions?.find((one) => one.reason === 'Unschedulable');
  return pending !== undefined && ageMs > UNSCHEDULABLE_TIMEOUT_MS
    ? { type: 'unschedulable', message: pending.message ?? '' }
    : undefined;
}

/** In a spread namespace, a pod that names its machine must be created in the zone of that machine. */
async function inZoneOfMachine(objects: ProjectObjects, pod: KubeObject): Promise<KubeObject> {
  const nodeName = pod.spec?.nodeName;
  if (nodeName === undefined) return pod;
  const neighbour = (await objects.list<Pod>('Pod')).find(
    ({ spec }) => spec?.nodeName === nodeName,
  );
  const zone = neighbour?.metadata?.annotations?.[ZONE_ANNOTATION];
  if (zone === undefined) return pod;
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      annotations: { ...pod.metadata.annotations, [ZONE_ANNOTATION]: zone },
    },
  };
}

/** Creates the pod, waits for its outcome, lets `read` see the pod, and deletes it. Rejects when the signal aborts. */
export async function runHelperPod(
  objects: ProjectObjects,
  template: KubeObject,
  signal: AbortSignal,
  read?: (ended: Pod) => Promise<void> | void,
): Promise<HelperOutcome> {
  const { client } = objects;
  // The name is new each time, so that a pod of an interrupted deployment is not taken for this one.
  const name = `${template.metadata.name}-${randomHex(client.random, 3)}`;
  const pod = { ...template, metadata: { ...template.metadata, name } };
  const startMs = client.clock.monotonicMs();
  const check = async (): Promise<{
    readonly found?: Pod;
    readonly outcome: HelperOutcome | undefined;
  }> => {
    const found = await objects.get<Pod>('Pod', name);
    if (found === undefined) return { outcome: { type: 'failed', message: 'its pod was deleted' } };
    return { found, outcome: helperOutcomeOf(found, client.clock.monotonicMs() - startMs) };
  };
  const until = ({ outcome }: { readonly outcome: unknown }): boolean => outcome !== undefined;
  await objects.create(await inZoneOfMachine(objects, pod));
  const follow = async (): Promise<HelperOutcome> => {
    const initial = await waitFor(client, signal, check, { until, ...FIRST_POLLS });
    const { found, outcome } = await waitFor(client, signal, check, {
      until,
      initial,
      progress: (value) => pullProgressOf(value.found),
    });
    if (found !== undefined) await read?.(found);
    return outcome as HelperOutcome;
  };
  try {
    return await whileRenewed(client.clock, (patch) => objects.patch(pod, patch), follow);
  } finally {
    await objects.remove(pod);
  }
}

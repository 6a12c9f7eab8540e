// Pulls the new images of a running project before anything is stopped, so that a mistyped tag harms nothing.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isForbidden, refused } from '../../shell/failure.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { SERVICE_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { templateOf } from '../translate/pod-template.ts';
import { helperPod, runHelperPod } from './helper-pod.ts';
import { isBuiltImage } from './images.ts';
import type { Plan } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';

const imageOf = (workload: KubeObject): string => templateOf(workload).spec!.containers[0]!.image!;

export const isServing = ({ metadata, status }: Pod): boolean =>
  metadata?.deletionTimestamp === undefined &&
  status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') ===
    true;

/** A DaemonSet stops each pod before it starts the next one, and so does a Deployment without a surge. */
export function stopsFirst({ kind, spec }: KubeObject): boolean {
  const { strategy } = spec as {
    readonly strategy?: { readonly rollingUpdate?: { readonly maxSurge?: unknown } };
  };
  return kind === 'DaemonSet' || (kind === 'Deployment' && !strategy?.rollingUpdate?.maxSurge);
}

/**
 * Where to pull new images. A service that stops first needs its image on the machines of its pods. For an image that
 * could not be resolved, one machine of the scheduler's choice (undefined) proves that it exists. Nothing is pulled ahead
 * while the project has no pod that could be harmed.
 */
export function plannedPulls(
  app: Application,
  plan: Plan,
  pods: readonly Pod[],
): readonly { readonly service: AppService; readonly node: string | undefined }[] {
  const serving = pods.filter(isServing);
  if (serving.length === 0) return [];
  return app.services.flatMap((service) => {
    const { name, workload } = service;
    const live = plan.live.get(idOf(workload));
    if (
      (live !== undefined && imageOf(live) === imageOf(workload)) ||
      workload.spec?.replicas === 0
    )
      return [];
    const own = serving.filter(({ metadata }) => metadata?.labels?.[SERVICE_LABEL] === name);
    const nodes = new Set(stopsFirst(workload) ? own.map(({ spec }) => spec?.nodeName) : []);
    const exists = isBuiltImage(imageOf(workload)) || imageOf(workload).includes('@');
    if (nodes.size === 0 && !exists) nodes.add(undefined);
    return [...nodes].map((node) => ({ service, node }));
  });
}

/** Throws if an image cannot be pulled. Any other obstacle is left to the rollout, which diagnoses it. */
export async function pullImages(
  objects: ProjectObjects,
  app: Application,
  plan: Plan,
  signal: AbortSignal,
): Promise<void> {
  const pulls = plannedPulls(app, plan, await objects.list<Pod>('Pod'));
  const outcomes = await Promise.all(
    pulls.map(({ service, node }) =>
      runHelperPod(
        objects,
        helperPod(service, 'pull', node === undefined ? {} : { nodeName: node }),
        signal,
      ).catch(
        // A role or a quota may allow no further pod.
        (error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error as Error)),
      ),
    ),
  );
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome?.type !== 'no-image') continue;
    const { key, workload } = pulls[index]!.service;
    throw refused(
      `${key} failed: its image ${imageOf(workload)} cannot be pulled: ${outcome.message}\nNothing was changed. Correct its \`image\`, or set x-skein.pull_secret if the image is private.`,
    );
  }
}

// Asks the scheduler whether a service that stops before its update will fit on a machine afterwards.

import { isDeepStrictEqual } from 'node:util';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { isForbidden, refused } from '../../shell/failure.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { compact } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { templateOf } from '../translate/pod-template.ts';
import { helperPod, runHelperPod } from './helper-pod.ts';
import { stopsFirst } from './image-pulls.ts';
import type { Plan } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';

const UNITS: Readonly<Record<string, number>> = {
  m: 1e-3,
  '': 1,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
};

export function requestOf({ containers }: PodSpec, resource: string): number {
  const [, count, unit = ''] =
    /^([\d.]+)(\w*)$/.exec(containers[0]!.resources?.requests?.[resource] ?? '0') ?? [];
  return Number(count) * (UNITS[unit] ?? 1);
}

/**
 * A pod that fits beside the running one if the new version will fit in its place: it has the new constraints, the
 * existing volumes, and what the service reserves in addition. Undefined if none of these has changed.
 */
export function placementProbe(
  service: AppService,
  { live }: Pick<Plan, 'live'>,
): KubeObject | undefined {
  const { workload } = service;
  const before = live.get(idOf(workload));
  if (before?.kind !== 'Deployment' || !before.status?.readyReplicas || !stopsFirst(workload))
    return undefined;
  const old = templateOf(before).spec!;
  const next = templateOf(workload).spec!;
  const added = (resource: string): number =>
    Math.max(0, requestOf(next, resource) - requestOf(old, resource));
  const requests = compact<Record<string, string>>({
    cpu: added('cpu') > 1e-6 ? `${Math.round(added('cpu') * 1_000)}m` : undefined,
    memory: added('memory') > 0 ? String(added('memory')) : undefined,
  });
  const claimsOf = ({ volumes = [] }: PodSpec): readonly string[] =>
    volumes.flatMap(({ persistentVolumeClaim: claim }) =>
      claim && live.has(`PersistentVolumeClaim/${claim.claimName}`) ? claim.claimName : [],
    );
  const claims = claimsOf(next);
  const isSame =
    isDeepStrictEqual(old.affinity, next.affinity) &&
    claims.every((claim) => claimsOf(old).includes(claim));
  if (isSame && Object.keys(requests).length === 0) return undefined;
  const volumes = claims.map((claimName, index) => ({
    name: `volume-${index}`,
    persistentVolumeClaim: { claimName },
  }));
  return helperPod(service, 'fit', { volumes }, { resources: { requests } });
}

/** Throws if a service would be stopped, and then fit nowhere. */
export async function checkPlacement(
  objects: ProjectObjects,
  app: Application,
  plan: Plan,
  signal: AbortSignal,
): Promise<void> {
  for (const service of app.services) {
    const probe = placementProbe(service, plan);
    if (probe === undefined) continue;
    // A role or a quota may allow no further pod.
    const outcome = await runHelperPod(objects, probe, signal).catch((error: unknown) =>
      isForbidden(error) ? undefined : Promise.reject(error as Error),
    );
    if (outcome?.type === 'unschedulable')
      throw refused(
        `${service.key} would fit on no machine: ${outcome.message}\nNothing was changed. Its volumes stay on their machine, so change its \`deploy.placement\` or its reservations.`,
      );
  }
}

// Prepares the new volumes of a Compose project before any service starts: creates those that services need together on
// one machine, and fills each with the files and the owner that the image has at its mount point, as Docker does.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { asFailure } from '../../shell/failure.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { compact, objectName } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { templateOf } from '../translate/workload.ts';
import { helperPod, runHelperPod } from './helper-pod.ts';
import type { Plan } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';

const TARGET = '/.skein-volume';
/** A volume that has files is left as it is. Databases refuse a directory with `lost+found`. */
const SCRIPT = `rmdir ${TARGET}/lost+found 2>/dev/null
[ -n "$(ls -A ${TARGET})" ] || [ ! -d "$1" ] || cp -a "$1/." ${TARGET}/`;

const claimsOf = (services: readonly AppService[]): readonly string[] => [
  ...new Set(services.flatMap(({ claims }) => claims.map(({ claim }) => claim))),
];

/** The services with volumes, grouped so that no two groups share a volume. Each group keeps the start order. */
export function volumeGroups(services: readonly AppService[]): readonly (readonly AppService[])[] {
  let groups: (readonly AppService[])[] = [];
  for (const service of services.filter(({ claims }) => claims.length > 0)) {
    const own = claimsOf([service]);
    const joined = groups.filter((group) => claimsOf(group).some((claim) => own.includes(claim)));
    const members = new Set([...joined.flat(), service]);
    groups = [
      ...groups.filter((group) => !joined.includes(group)),
      services.filter((one) => members.has(one)),
    ];
  }
  return groups;
}

/** All claims of the group and all its constraints, so that the volumes are created where every service can run. */
function placementOf(group: readonly AppService[]): Partial<PodSpec> {
  const matchExpressions = group.flatMap(
    ({ workload }) =>
      templateOf(workload).spec!.affinity?.nodeAffinity
        ?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms[0]?.matchExpressions ??
      [],
  );
  const required = { nodeSelectorTerms: [{ matchExpressions }] };
  return {
    volumes: claimsOf(group).map((claimName) => ({
      name: objectName(claimName),
      persistentVolumeClaim: { claimName },
    })),
    ...(matchExpressions.length > 0 && {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } },
    }),
  };
}

interface VolumeStep {
  readonly pod: KubeObject;
  /** Absent for a pod that only makes the scheduler choose the machine. */
  readonly fills?: { readonly claim: string; readonly directory: string };
}

/** The pods to run for a group, in order. The first service that mounts a new volume gives it its files. */
export function volumeSteps(
  group: readonly AppService[],
  app: Application,
  { live }: Plan,
): readonly VolumeStep[] {
  const isNew = (claim: string): boolean => {
    if (!app.claims.some(({ metadata }) => metadata.name === claim)) return false;
    const found = live.get(`PersistentVolumeClaim/${claim}`);
    // A claim whose volume is in another zone is not bound in this one.
    const isMounted = group.some(
      (one) => live.has(idOf(one.workload)) && claimsOf([one]).includes(claim),
    );
    return found === undefined || (found.status?.['phase'] !== 'Bound' && !isMounted);
  };
  const placement = placementOf(group);
  const fresh = claimsOf(group).filter(isNew);
  const fills = fresh.flatMap((claim): readonly VolumeStep[] => {
    const [first] = group.flatMap((service) =>
      service.claims.flatMap(({ claim: name, initialContent }) =>
        name === claim && initialContent !== undefined
          ? { service, directory: initialContent }
          : [],
      ),
    );
    if (first === undefined) return [];
    const { service, directory } = first;
    const container = compact({
      resources: templateOf(service.workload).spec!.containers[0]!.resources,
      command: ['/bin/sh', '-c', SCRIPT, 'sh', directory],
      securityContext: { runAsUser: 0 },
      terminationMessagePolicy: 'FallbackToLogsOnError',
      volumeMounts: [{ name: objectName(claim), mountPath: TARGET }],
    });
    return [{ pod: helperPod(service, 'copy', placement, container), fills: { claim, directory } }];
  });
  const needsPlacing = fills.length === 0 && fresh.length > 0 && group.length > 1;
  return needsPlacing ? [{ pod: helperPod(group[0]!, 'place', placement) }] : fills;
}

/** Returns a warning for each volume that stays empty, as it does if the image has no shell. */
export async function prepareVolumes(
  objects: ProjectObjects,
  app: Application,
  plan: Plan,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const warnings: string[] = [];
  const prepare = async (group: readonly AppService[]): Promise<void> => {
    for (const { pod, fills } of volumeSteps(group, app, plan)) {
      const outcome = await runHelperPod(objects, pod, signal).catch((error: unknown) => {
        signal.throwIfAborted();
        return { type: 'failed', message: asFailure(error).message } as const;
      });
      if (fills === undefined || outcome.type === 'succeeded') continue;
      warnings.push(
        `volume ${fills.claim} starts without the files that the image has in ${fills.directory}: ${outcome.message.trim()}`,
      );
    }
  };
  await Promise.all(volumeGroups(app.services).map(prepare));
  return warnings;
}

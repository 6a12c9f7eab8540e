// Removes the workloads of services that leave a Compose project, each after the services that depend on it have ended.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { refused } from '../../shell/failure.ts';
import type { KubeObject } from '../translate/context.ts';
import { SERVICE_LABEL } from '../translate/names.ts';
import { waitOptionally } from './optional-wait.ts';
import { isWorkload, serviceNameOf } from './plan.ts';
import { isOnLostMachine } from './progress.ts';
import type { ProjectContext } from './project-objects.ts';
import { templateOf } from '../translate/pod-template.ts';
import { readVersions } from './versions.ts';

/** Beyond the time in which a pod finishes its requests and then stops. */
const KILL_TIMEOUT_MS = 10_000;

/** A service that depends on none of the others may still be stopping afterwards. */
export async function stopInOrder(
  context: ProjectContext,
  leaving: readonly KubeObject[],
): Promise<void> {
  const { objects, terminal } = context;
  const workloads = Map.groupBy(leaving.filter(isWorkload), serviceNameOf);
  if (workloads.size === 0) return;
  const recorded = (await readVersions(objects)).flatMap(({ services }) => services);
  const dependenciesOf = (name: string): readonly string[] => {
    const names = new Set([name]);
    for (const one of names)
      for (const other of recorded.findLast((service) => service.name === one)?.dependencies ?? [])
        names.add(other.name);
    return [...names].slice(1).filter((one) => workloads.has(one));
  };
  // A service depends on more services than any of its dependencies does.
  const levels = Map.groupBy([...workloads.keys()], (name) => dependenciesOf(name).length);
  for (const [count, names] of [...levels].toSorted(([a], [b]) => b - a)) {
    const own = names.flatMap((name) => workloads.get(name)!);
    for (const workload of own) await objects.remove(workload);
    if (count === 0) return;
    const mayRun = (pod: Pod): boolean =>
      names.includes(pod.metadata?.labels?.[SERVICE_LABEL] ?? '') &&
      pod.metadata?.ownerReferences !== undefined &&
      !['Succeeded', 'Failed'].includes(pod.status?.phase ?? '') &&
      !isOnLostMachine(pod);
    const graceSeconds = own.map((one) => templateOf(one).spec?.terminationGracePeriodSeconds ?? 0);
    await waitOptionally(context, () => objects.list<Pod>('Pod'), {
      until: (pods) => !pods.some(mayRun),
      timeoutMs: 2 * Math.max(...graceSeconds) * 1_000 + KILL_TIMEOUT_MS,
    });
    if (terminal.interrupted.aborted)
      throw refused('Interrupted. Some services are removed: repeat the command to finish.');
  }
}

// Checks that the services which are tied to a machine can run there, before a deployment stops anything.

import { asFailure, isForbidden, refused } from '../../shell/failure.ts';
import type { AppService } from '../translate/context.ts';
import { templateOf } from '../translate/pod-template.ts';
import type { ProjectObjects } from './project-objects.ts';

/** The API accepts a workload whose pods Pod Security refuses, so the check asks about a pod. */
export async function checkHostPaths(
  objects: ProjectObjects,
  { key, name, workload, binds }: AppService,
): Promise<void> {
  const paths = binds.filter(({ machine }) => machine !== undefined).map(({ path }) => path);
  if (paths.length === 0) return;
  const { namespace } = objects;
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `${name}-check` },
    spec: { ...templateOf(workload).spec },
  };
  await objects.dryRun(pod).catch((error: unknown) => {
    // Any other obstacle is left to the rollout, which diagnoses it.
    if (!asFailure(error).message.includes('violates PodSecurity')) return;
    throw refused(
      `${key} uses ${paths.join(', ')} of its machine, which the Pod Security level of namespace ${namespace} forbids. An administrator can allow it, and so give the namespace's users control of all machines: skein label namespace ${namespace} --overwrite pod-security.kubernetes.io/enforce=privileged`,
    );
  });
}

/** A user who may not read Nodes learns of a mistyped name from the rollout. */
export async function checkMachine(
  { api }: ProjectObjects,
  { key, machine }: AppService,
): Promise<void> {
  if (machine === undefined) return;
  const nodes = await api.nodes
    .list()
    .catch((error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error as Error)));
  const names = nodes?.map(({ metadata }) => metadata.name);
  if (names?.includes(machine) === false)
    throw refused(
      `${key} has x-skein.machine ${JSON.stringify(machine)}, but the machines are ${names.slice(0, 20).join(', ')}.`,
    );
}

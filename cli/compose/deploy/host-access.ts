// Checks that the services which are tied to a machine can run there, before a deployment stops anything.

import { asFailure, isForbidden, refused } from '../../shell/failure.ts';
import type { AppService } from '../translate/context.ts';
import { templateOf } from '../translate/pod-template.ts';
import type { ProjectObjects } from './project-objects.ts';
import { baselineViolations, privilegedCommand, ENFORCE_LABEL } from '../../../actors/index.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { confirm } from '../../shell/confirmation.ts';
import { isAdministrator } from '../../client/access-review.ts';

/** The API accepts a workload whose pods a label refuses, so the check asks about a pod. */
async function isRefused(
  objects: ProjectObjects,
  { name, workload }: AppService,
): Promise<boolean> {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `${name}-check` },
    spec: { ...templateOf(workload).spec },
  };
  return objects.dryRun(pod).then(
    () => false,
    // Any other obstacle is left to the rollout, which diagnoses it.
    (error: unknown) => asFailure(error).message.includes('violates PodSecurity'),
  );
}

/**
 * Refuses a service that needs more than its namespace's Pod Security level allows. With a terminal, a cluster
 * administrator is offered to raise the level.
 */
export async function checkMachineAccess(
  objects: ProjectObjects,
  service: AppService,
  terminal?: Terminal,
): Promise<void> {
  const violations = baselineViolations(service.workload);
  if (violations.length === 0 || !(await isRefused(objects, service))) return;
  const { namespace, api } = objects;
  const paths = service.binds.flatMap(({ machine, path }) => (machine === undefined ? [] : path));
  const needs = violations.map(({ reason, detail }) =>
    reason === 'hostPath volumes' && paths.length > 0
      ? `${paths.join(', ')} of its machine`
      : `${reason} (${detail})`,
  );
  const facts = `${service.key} needs ${needs.join(', ')}, which the Pod Security level of namespace ${namespace} forbids.`;
  if (terminal?.isInteractive !== true || !(await isAdministrator(objects.client)))
    throw refused(
      `${facts} Nothing was changed. A cluster administrator can let the namespace's pods control their machines: ${privilegedCommand(namespace)}`,
    );
  await confirm(terminal, `${facts} Let its pods control their machines? Type yes to continue: `);
  await api.namespaces.patch(namespace, {
    metadata: { labels: { [ENFORCE_LABEL]: 'privileged' } },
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

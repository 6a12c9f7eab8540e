// Stops, starts and restarts the services of a Compose project, as layers over scaling and rollouts.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isStopped, startService, stopService } from './deploy/stopping.ts';
import type { KubeObject } from './translate/context.ts';
import { refused } from '../shell/failure.ts';
import { podsOf } from './service-pods.ts';
import type { ComposeProject } from './project.ts';
import type { ProjectContext, ProjectObjects } from './deploy/project-objects.ts';
import type { Session } from '../client/session.ts';
import {
  awaitRollout,
  restartWorkload,
  rolledWorkload,
} from '../workloads/rollout/workload-rollout.ts';
import { confirmProject } from './deploy/checks.ts';
import { hasNamespace } from './deploy/deployment.ts';
import { waitFor } from '../client/waiting.ts';
import { withProjectLock } from './deploy/project-lock.ts';

/** After this long, a wait for a pod says so. */
const QUIET_WAIT_MS = 5_000;
/** How long after the end of its grace period a pod may still exist. */
const STOP_TIMEOUT_MS = 30_000;

/**
 * Runs `work` on the project's Deployments, DaemonSets and CronJobs while it holds the lock. `inferredFrom` are the files that
 * name the project, unless the user has named it: they may be those of another application.
 */
export async function withWorkloads(
  { objects, terminal }: ProjectContext,
  inferredFrom: ComposeProject | undefined,
  work: (locked: ProjectContext, workloads: readonly KubeObject[]) => Promise<void>,
): Promise<void> {
  const notDeployed = `Project ${objects.project} has no service in namespace ${objects.namespace}: run \`skein compose up\`.`;
  if (!(await hasNamespace(objects))) throw refused(notDeployed);
  await withProjectLock(objects, terminal, async (lock) => {
    if (inferredFrom !== undefined) await confirmProject(lock, terminal, inferredFrom);
    const lists = await Promise.all(
      ['Deployment', 'DaemonSet', 'CronJob'].map((kind) => objects.list(kind)),
    );
    const workloads = lists.flat();
    if (workloads.length === 0) throw refused(notDeployed);
    await work({ objects: lock.objects, terminal }, workloads);
  });
}

const mayRun = ({ status }: Pod): boolean => !['Succeeded', 'Failed'].includes(status?.phase ?? '');

/** Ends the runs of a job that are under way. */
async function endRuns(objects: ProjectObjects, key: string): Promise<void> {
  for (const { metadata } of (await podsOf(objects, key)).filter(mayRun)) {
    const { kind, name = '' } = metadata?.ownerReferences?.[0] ?? {};
    if (kind === 'Job') await objects.remove({ kind, metadata: { name } });
  }
}

/** Waits until the service has no pod. Returns a pod that has outlasted its grace period, as on a machine that is off. */
export async function stopAndWait(
  { objects, terminal }: ProjectContext,
  key: string,
  workload: KubeObject,
): Promise<Pod | undefined> {
  const { client } = objects;
  await stopService(objects, workload);
  if (workload.kind === 'CronJob') await endRuns(objects, key);
  const startMs = client.clock.monotonicMs();
  const isOverdue = ({ metadata }: Pod): boolean =>
    client.clock.monotonicMs() - startMs >
    (metadata?.deletionGracePeriodSeconds ?? 0) * 1_000 + STOP_TIMEOUT_MS;
  let notice: string | undefined;
  return waitFor(
    client,
    terminal.interrupted,
    async () => (await podsOf(objects, key)).find(mayRun),
    {
      until: (pod) => pod === undefined || isOverdue(pod),
      progress: (pod, waitedMs) => {
        if (waitedMs >= QUIET_WAIT_MS)
          notice ??= `Waiting for pod ${pod?.metadata?.name} on ${pod?.spec?.nodeName} to stop.`;
        return [notice];
      },
    },
  );
}

/** Starts the service if it is stopped, or else with `restarts` replaces its pods. Waits until it is ready. */
export async function startAndWait(
  session: Session,
  { objects, terminal }: ProjectContext,
  workload: KubeObject,
  { restarts }: { readonly restarts: boolean },
): Promise<void> {
  if (workload.kind === 'CronJob')
    return isStopped(workload) ? startService(objects, workload) : undefined;
  const resource = (await session.resources()).named(workload.kind);
  const rolled = await rolledWorkload(session, { resource, name: workload.metadata.name });
  if (isStopped(workload)) await startService(objects, workload);
  else if (restarts) await restartWorkload(rolled);
  await awaitRollout(rolled, terminal);
}

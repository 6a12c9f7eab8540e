// Removes the services of a Compose project, and on request its volumes.

import { hasNamespace } from './deployment.ts';
import { forgetBuilds } from './known-images.ts';
import { noteMountPaths } from './volume-changes.ts';
import { ONE_OFF } from '../translate/one-off.ts';
import { isClaim, isUpload, serviceNameOf } from './plan.ts';
import { withProjectLock } from './project-lock.ts';
import { removeRecords } from './project-records.ts';
import { awaitStoppedPods, claimsAmong, removeObsolete } from './removal.ts';
import { confirmErasure } from '../../objects/erasure-warning.ts';
import type { ComposeProject } from '../project.ts';
import type { KubeObject } from '../translate/context.ts';
import { confirmProject } from './checks.ts';
import type { ProjectContext } from './project-objects.ts';
import { stopInOrder } from './ordered-stop.ts';

export interface UndeployOptions {
  readonly deletesVolumes: boolean;
  /** The files that name the project, unless the user has named it. They may be those of another application. */
  readonly inferredFrom: ComposeProject | undefined;
}

export interface RemovedProject {
  readonly services: readonly string[];
  /** The project's claims, whether they were kept or deleted. */
  readonly claims: readonly KubeObject[];
}

async function removeProject(
  context: ProjectContext,
  keepsVolumes: boolean,
): Promise<RemovedProject> {
  const { objects, terminal } = context;
  const owned = await objects.owned();
  const claims = owned.filter(isClaim);
  if (!keepsVolumes) await confirmErasure({ ...objects, terminal }, claimsAmong(objects, claims));
  // The digests stay with the volumes: a newer image may not read their data.
  const keepsImages = keepsVolumes && claims.length > 0;
  if (keepsVolumes) await noteMountPaths(objects, owned);
  if (keepsImages) await forgetBuilds(objects);
  for (const pod of await objects.list('Pod', { [ONE_OFF]: 'true' })) await objects.remove(pod);
  await stopInOrder(context, owned);
  await removeRecords(objects, [
    'version',
    'inputs',
    'name-key',
    'registry-login',
    ...(keepsImages ? [] : (['images'] as const)),
  ]);
  await removeObsolete(
    objects,
    owned.filter((object) => !(keepsVolumes && isClaim(object))),
    [],
  );
  const services = new Set(
    owned.filter((object) => !isClaim(object) && !isUpload(object)).map(serviceNameOf),
  );
  return { services: [...services], claims };
}

export async function undeployProject(
  context: ProjectContext,
  { deletesVolumes, inferredFrom }: UndeployOptions,
): Promise<RemovedProject> {
  const { objects, terminal } = context;
  if (!(await hasNamespace(objects))) return removeProject(context, !deletesVolumes);
  return withProjectLock(objects, terminal, async (lock) => {
    if (inferredFrom !== undefined) await confirmProject(lock, terminal, inferredFrom);
    const removed = await removeProject({ objects: lock.objects, terminal }, !deletesVolumes);
    lock.setOrigin(undefined);
    await awaitStoppedPods({ objects: lock.objects, terminal });
    return removed;
  });
}

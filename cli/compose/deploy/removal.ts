// Removes the objects and images that a Compose project no longer needs.

import { isForbidden, refused } from '../../shell/failure.ts';
import type { KubeObject } from '../translate/context.ts';
import { objectName, PROJECT_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { unloadImage } from '../../images/image-upload.ts';
import { loadedBuilds } from './images.ts';
import { readPendingBuilds } from './known-images.ts';
import type { DeletedClaims } from '../../objects/erasure-warning.ts';
import { isClaim, isUpload, serviceNameOf } from './plan.ts';
import type { ProjectObjects, ProjectContext } from './project-objects.ts';
import { readVersions } from './versions.ts';
import { waitOptionally } from './optional-wait.ts';
import { warningLine } from '../../shell/warnings.ts';

/** The kinds with pod templates, including the earlier revisions that `skein rollout undo` returns to. */
const TEMPLATE_KINDS = [
  'Deployment',
  'ReplicaSet',
  'DaemonSet',
  'ControllerRevision',
  'Job',
  'CronJob',
];

const STOP_TIMEOUT_MS = 60_000;

/** The claims among the objects that are about to be removed. */
export const claimsAmong = (
  { namespace }: ProjectObjects,
  removed: readonly KubeObject[],
): readonly DeletedClaims[] =>
  removed.filter(isClaim).map(({ metadata: { name } }) => ({ namespace, name }));

/** Until its pods have ended, a claim cannot be exported, and a deleted one can be neither restored nor deployed again. */
export async function awaitStoppedPods(context: ProjectContext): Promise<void> {
  const { objects, terminal } = context;
  const pods = await waitOptionally(context, () => objects.list('Pod'), {
    until: ({ length }) => length === 0,
    timeoutMs: STOP_TIMEOUT_MS,
  });
  if (pods.length > 0 && terminal.interrupted.aborted)
    throw refused('Interrupted. The services are removed, and their pods are still stopping.');
  if (pods.length > 0)
    terminal.err(
      warningLine(
        'leftover-pod',
        `some pods are still stopping, and keep their volumes until \`skein get pods -n ${objects.namespace}\` no longer lists them.`,
      ),
    );
}

/** The namespace's workloads that are not of the project, such as a CronJob that runs one of its built images. */
async function foreignWorkloads(objects: ProjectObjects): Promise<readonly unknown[]> {
  const { deployments, statefulSets, daemonSets, jobs, cronJobs } = objects.api;
  const lists = [deployments, statefulSets, daemonSets, jobs, cronJobs].map(async (collection) => {
    const items = await collection(objects.namespace)
      .list()
      .catch((error: unknown) => {
        if (isForbidden(error)) return [];
        throw error;
      });
    return items.filter(
      ({ metadata }) => metadata.labels?.[PROJECT_LABEL] !== objectName(objects.project),
    );
  });
  return (await Promise.all(lists)).flat().map(({ spec }) => spec);
}

/** Uploads and images stay while a version of the project, or a revision of one of the `remaining` services, names them. */
export async function removeObsolete(
  objects: ProjectObjects,
  obsolete: readonly KubeObject[],
  remaining: readonly string[],
): Promise<void> {
  for (const object of obsolete) if (!isUpload(object)) await objects.remove(object);
  const removed = new Set(obsolete.map(idOf));
  const [templates, builds, versions, foreign, loaded] = await Promise.all([
    Promise.all(TEMPLATE_KINDS.map((kind) => objects.list(kind))),
    readPendingBuilds(objects),
    readVersions(objects),
    foreignWorkloads(objects).then((specs) => JSON.stringify(specs)),
    loadedBuilds(objects),
  ]);
  const holders = templates
    .flat()
    .filter((holder) => remaining.includes(serviceNameOf(holder)) && !removed.has(idOf(holder)));
  // The names end in hashes, so they occur nowhere by chance.
  const text = JSON.stringify([holders, versions, [...builds.values()]]);
  const isUsed = (name: string): boolean => text.includes(JSON.stringify(name));
  for (const object of obsolete) {
    if (isUpload(object) && !isUsed(object.metadata.name)) await objects.remove(object);
  }
  for (const image of loaded) {
    if (!isUsed(image) && !foreign.includes(JSON.stringify(image)))
      await unloadImage(objects.client, image);
  }
}

// Removes the objects and images that a Compose project no longer needs.

import { setTimeout as delay } from 'node:timers/promises';
import type { ApiList } from '../../client/watch.ts';
import { isForbidden } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { KubeObject } from '../translate/context.ts';
import { objectName, PROJECT_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { unloadUnusedImages } from './images.ts';
import { isUpload, serviceNameOf } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';
import { readVersions } from './versions.ts';

/** The kinds with pod templates, including the earlier revisions that `skein rollout undo` returns to. */
const TEMPLATE_KINDS = ['Deployment', 'ReplicaSet', 'DaemonSet', 'ControllerRevision', 'Job'];

const WORKLOAD_PATHS = [
  ['apps', 'deployments'],
  ['apps', 'statefulsets'],
  ['apps', 'daemonsets'],
  ['batch', 'jobs'],
  ['batch', 'cronjobs'],
] as const;

const POLL_INTERVAL_MS = 250;
const STOP_TIMEOUT_MS = 60_000;

/** A deleted claim lasts until its pods have ended, and can be neither restored nor deployed again before that. */
export async function awaitStoppedPods(objects: ProjectObjects, terminal: Terminal): Promise<void> {
  const endMs = performance.now() + STOP_TIMEOUT_MS;
  while ((await objects.list('Pod')).length > 0) {
    if (performance.now() > endMs || terminal.interrupted.aborted)
      return terminal.err(
        `The volumes go once \`skein get pods -n ${objects.namespace}\` no longer lists their pods.\n`,
      );
    await delay(POLL_INTERVAL_MS);
  }
}

/** The namespace's workloads that are not of the project, such as a CronJob that runs one of its built images. */
async function foreignWorkloads(objects: ProjectObjects): Promise<readonly unknown[]> {
  const lists = WORKLOAD_PATHS.map(async ([group, plural]) => {
    const path = `/apis/${group}/v1/namespaces/${objects.namespace}/${plural}`;
    const { items } = await objects.send<ApiList<KubeObject>>({ path }).catch((error: unknown) => {
      if (isForbidden(error)) return { items: [] };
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
  const holders = (await Promise.all(TEMPLATE_KINDS.map((kind) => objects.list(kind))))
    .flat()
    .filter((holder) => remaining.includes(serviceNameOf(holder)) && !removed.has(idOf(holder)));
  // The names end in hashes, so they occur nowhere by chance.
  const text = JSON.stringify([holders, await readVersions(objects)]);
  const isUsed = (name: string): boolean => text.includes(JSON.stringify(name));
  for (const object of obsolete) {
    if (isUpload(object) && !isUsed(object.metadata.name)) await objects.remove(object);
  }
  const foreign = JSON.stringify(await foreignWorkloads(objects));
  const isNeeded = (image: string): boolean =>
    isUsed(image) || foreign.includes(JSON.stringify(image));
  await unloadUnusedImages(objects, objects.project, isNeeded);
}

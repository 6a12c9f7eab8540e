// Runs a command once, in a new pod with a Compose service's image, variables, secrets and volumes.

import { recordedImages } from './deploy/project-images.ts';
import { oneOffPod } from './translate/one-off.ts';
import { namedAccounts } from './translate/service-image.ts';
import { visible } from '../output/table.ts';
import { refused } from '../shell/failure.ts';
import { attachPod } from '../client/streams/attachment.ts';
import { runPodCommand } from '../client/streams/pod-command.ts';
import { podsOf, podState } from './service-pods.ts';
import type { AppService } from './translate/context.ts';
import type { ComposeProject } from './project.ts';
import type { ProjectContext, ProjectObjects } from './deploy/project-objects.ts';
import type { Session } from '../client/session.ts';
import { translatorFor } from './deploy/translation.ts';
import { randomHex } from '../../runtime/index.ts';

/** The time that the pod of `run` has to pull its image and start. */
const START_TIMEOUT_MS = 600_000;

export interface OneOffRun extends Omit<Parameters<typeof oneOffPod>[1], 'name'> {
  readonly project: ComposeProject;
  readonly key: string;
}

/** The service as a deployment would create it now. Throws if its pod could not run, or would harm a volume. */
async function runnableService(objects: ProjectObjects, run: OneOffRun): Promise<AppService> {
  const { key } = run;
  const { project, images } = await recordedImages(objects, run.project, false);
  const deployed = await objects.owned();
  const app = translatorFor(objects.namespace, deployed)({ project, images });
  if (app.errors.length > 0) throw refused(app.errors.map(visible).join('\n'));
  const service = app.services.find((one) => one.key === key)!;
  const claims = await Promise.all(
    service.claims.map(({ claim }) => objects.get('PersistentVolumeClaim', claim)),
  );
  const isUnbuilt = project.model.services[key]!.build !== undefined && !images.has(key);
  const lacksIds = namedAccounts(project.model.services[key]!).length > 0 && !images.has(key);
  if (isUnbuilt || lacksIds || claims.includes(undefined) || deployed.length === 0)
    throw refused(
      `${key} lacks its image, its volumes or its project: run \`skein compose up ${key}\` first.`,
    );
  const writes = service.claims.some(({ isReadOnly, isAnonymous }) => !isReadOnly && !isAnonymous);
  const isOwnCommand = run.command.length === 0 && run.entrypoint === undefined;
  if (
    writes &&
    isOwnCommand &&
    (await podsOf(objects, key)).some((pod) => podState(pod).startsWith('running'))
  )
    throw refused(
      `${key} is running, and a second one would write to the same volume. Give a command, or stop ${key} first.`,
    );
  return service;
}

/** Resolves with the exit code of the command. The pod is deleted, also after Ctrl-C. */
export async function runOneOff(
  session: Session,
  { objects, terminal }: ProjectContext,
  run: OneOffRun,
): Promise<number> {
  const { client, namespace, create } = objects;
  const { stdin, tty } = run;
  const service = await runnableService(objects, run);
  // A service of an inactive profile has none of these yet. Existing ones are left to the next deployment.
  for (const object of service.prerequisites.filter(({ kind }) => kind !== 'Service'))
    if ((await objects.get(object.kind, object.metadata.name)) === undefined)
      await objects.apply(object);
  const name = `${service.name}-run-${randomHex(objects.client.random, 3)}`;
  const pod = oneOffPod(service, { ...run, name });
  const resource = (await session.resources()).named('pods');
  const target = { resource, namespace, startMs: START_TIMEOUT_MS };
  const exitCode = await runPodCommand(
    { client, terminal },
    { ...target, pod, create, stdin: true, tty },
  );
  if (exitCode !== undefined) return exitCode;
  await create(pod);
  try {
    const attached = { ...target, name, container: service.name };
    return await attachPod({ client, terminal }, attached, { stdin, tty, isRestarted: false });
  } finally {
    await objects
      .remove(pod)
      .catch(() => terminal.err(`Warning: failed to delete the pod ${name}.\n`));
  }
}

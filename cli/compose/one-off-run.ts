// Runs a command once, in a new pod with a Compose service's image, variables, secrets and volumes.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isPodTerminal, runsDatabaseServer } from '../../actors/index.ts';
import { waitFor, withDeadline } from '../client/waiting.ts';
import { podFailure } from './deploy/progress.ts';
import { recordedImages } from './deploy/project-images.ts';
import { oneOffPod, type OneOff } from './translate/one-off.ts';
import { prepareRun, type RunNeeds } from './deploy/run-preparation.ts';
import { withFolders, type RunFolder } from './run-folders.ts';
import { visible } from '../output/table.ts';
import { refused } from '../shell/failure.ts';
import { attachPod } from '../client/streams/attachment.ts';
import { runPodCommand } from '../client/streams/pod-command.ts';
import { oneOffPodsOf, podsOf } from './service-pods.ts';
import type { AppService, KubeObject } from './translate/context.ts';
import type { ProjectContext, ProjectObjects } from './deploy/project-objects.ts';
import type { Session } from '../client/session.ts';
import { clusterTranslator } from './deploy/translation.ts';
import { randomHex } from '../../runtime/index.ts';
import { withService } from './run-overrides.ts';
import { warningLine } from '../shell/warnings.ts';

/** The time that the pod of `run` has to pull its image and start. */
const START_TIMEOUT_MS = 600_000;

export interface OneOffRun extends Omit<OneOff, 'name' | 'scratchPaths'>, RunNeeds {
  readonly environment: readonly (readonly [name: string, value: string])[];
  /** Of the pod. */
  readonly name: string | undefined;
  readonly folders: readonly RunFolder[];
  /** Leaves the pod running, and prints its name. */
  readonly isDetached: boolean;
}

/** The service as a deployment would create it now. Throws if its pod could not run, or would harm a volume. */
async function runnableService(context: ProjectContext, run: OneOffRun): Promise<AppService> {
  const { objects } = context;
  const { key } = run;
  // The service's Secret takes the variables, which a viewer could read in the pod.
  const { environment } = run.project.model.services[key]!;
  const given = withService(run.project, key, {
    environment: { ...environment, ...Object.fromEntries(run.environment) },
  });
  const { project, images } = await recordedImages(
    objects,
    run.environment.length === 0 ? run.project : given,
    false,
  );
  const app = (await clusterTranslator(context, project))({ project, images });
  if (app.errors.length > 0) throw refused(app.errors.map(visible).join('\n'));
  const service = app.services.find((one) => one.key === key)!;
  for (const { claim } of service.claims.filter(({ isAnonymous }) => !isAnonymous)) {
    if ((await objects.get('PersistentVolumeClaim', claim)) === undefined)
      throw refused(
        `${key} needs the volume ${claim}, which namespace ${objects.namespace} does not have.`,
      );
  }
  return service;
}

const runsServer = (pod: Pod | KubeObject): boolean =>
  (pod as Pod).spec!.containers.some(runsDatabaseServer);

/** Throws if the pod would run the service's own program beside another one, on the same volume. */
async function refuseSecondWriter(
  objects: ProjectObjects,
  { key, claims }: AppService,
  isServer: boolean,
): Promise<void> {
  if (!isServer || claims.every(({ isReadOnly, isAnonymous }) => isReadOnly || isAnonymous)) return;
  const oneOffs = await oneOffPodsOf(objects, key);
  const servers = [...(await podsOf(objects, key)), ...oneOffs.filter(runsServer)];
  if (servers.some((pod) => !isPodTerminal(pod)))
    throw refused(
      `${key} is running, and a second one would write to the same volume. Give a command that starts no server, or stop ${key} first.`,
    );
}

/** Throws if the container cannot start. */
async function awaitStart({ objects, terminal }: ProjectContext, name: string): Promise<void> {
  const failureOf = (pod: Pod | undefined): string | undefined => {
    const { reason, message } = pod?.status?.containerStatuses?.[0]?.state?.terminated ?? {};
    if (pod === undefined) return 'it was deleted';
    return reason === 'StartError' ? message : podFailure(pod);
  };
  const pod = await withDeadline(objects.client, terminal.interrupted, START_TIMEOUT_MS, (signal) =>
    waitFor(objects.client, signal, () => objects.get<Pod>('Pod', name), {
      until: (found) =>
        failureOf(found) !== undefined || (found?.status?.phase ?? 'Pending') !== 'Pending',
    }),
  );
  if (failureOf(pod) !== undefined)
    throw refused(`The pod ${name} did not start: ${failureOf(pod)}.`);
}

/** Resolves with the exit code of the command. The pod is deleted, also after Ctrl-C. */
export async function runOneOff(
  session: Session,
  { objects, terminal }: ProjectContext,
  run: OneOffRun,
): Promise<number> {
  const { client, namespace, create } = objects;
  const { stdin, tty, folders } = run;
  await prepareRun({ objects, terminal }, run);
  const service = await runnableService({ objects, terminal }, run);
  const name = run.name ?? `${service.name}-run-${randomHex(objects.client.random, 3)}`;
  if (run.name !== undefined && (await objects.get('Pod', name)) !== undefined)
    throw refused(`The pod ${name} exists. Choose another --name, or delete it.`);
  const pod = oneOffPod(service, {
    ...run,
    name,
    scratchPaths: folders.map(({ target }) => target),
  });
  const isOwnCommand = run.command.length === 0 && run.entrypoint === undefined;
  await refuseSecondWriter(objects, service, isOwnCommand || runsServer(pod));
  // A service of an inactive profile has none of these yet. Existing ones are left to the next deployment.
  for (const object of service.prerequisites.filter(({ kind }) => kind !== 'Service'))
    if ((await objects.get(object.kind, object.metadata.name)) === undefined)
      await objects.apply(object);
  if (run.isDetached) {
    await create(pod);
    await awaitStart({ objects, terminal }, name);
    terminal.out(`${name}\n`);
    return 0;
  }
  const around =
    folders.length === 0
      ? undefined
      : withFolders({ client, terminal }, { namespace, pod: name }, folders);
  const resource = (await session.resources()).named('pods');
  const target = { resource, namespace, startMs: START_TIMEOUT_MS };
  const exitCode = await runPodCommand(
    { client, terminal },
    { ...target, pod, create, stdin: true, tty, around },
  );
  if (exitCode !== undefined) return exitCode;
  await create(pod);
  try {
    const attached = { ...target, name, container: service.name };
    return await attachPod({ client, terminal }, attached, { stdin, tty, isRestarted: false });
  } finally {
    await objects
      .remove(pod)
      .catch(() => terminal.err(warningLine('leftover-pod', `failed to delete the pod ${name}.`)));
  }
}

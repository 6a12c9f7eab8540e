// What the `skein compose` commands share: the project in this folder, its objects in the cluster, and its pods.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ProjectObjects } from './deploy/project-objects.ts';
import { connectProject, projectFlags, projectOf } from './project-flags.ts';
import { confirmFolder } from './deploy/checks.ts';
import { hasNamespace } from './deploy/deployment.ts';
import { isOnLostMachine } from './deploy/progress.ts';
import { serviceNameOf } from './deploy/plan.ts';
import { withProjectLock, type ProjectLock } from './deploy/project-lock.ts';
import { refused } from '../shell/failure.ts';
import type { ComposeProject } from './project.ts';
import { objectName, SERVICE_LABEL } from './translate/names.ts';
import { ONE_OFF } from './translate/one-off.ts';
import { inStartOrder } from './translate/translate.ts';
import { parseArguments } from '../shell/arguments.ts';
import type { Command, Invocation } from '../shell/command.ts';
import type { FlagDefinitions } from '../shell/flags.ts';

export const selectionFlags: FlagDefinitions = {
  ...projectFlags,
  profile: { value: 'NAME', repeatable: true, help: 'include the services of this profile' },
};
export const unneeded = (short?: string): FlagDefinitions[string] => ({
  ...(short !== undefined && { short }),
  help: 'has no effect: that is the default',
});
/** A command's invocation, whose session is in the project's namespace. */
export interface InProject extends Invocation {
  readonly project: ComposeProject;
  readonly objects: ProjectObjects;
  /** The keys of the services that the command line names, or of all. Each comes after its dependencies. */
  readonly keys: readonly string[];
}

export const inProject =
  (run: (invocation: InProject) => Promise<number | void>): Command['run'] =>
  async (invocation) => {
    const { args } = invocation;
    const project = projectOf(invocation);
    const objects = await connectProject(invocation, project.model);
    const session = { ...(await invocation.session()), namespace: objects.namespace };
    const keys = inStartOrder(project.model).filter(
      (key) => args.positionals.length === 0 || args.positionals.includes(key),
    );
    return run({ ...invocation, session: () => Promise.resolve(session), project, objects, keys });
  };

/** Holds the project's lock, and asks first if the project of this name is evidently another application. */
export const changingProject = (run: (invocation: InProject) => Promise<void>): Command['run'] =>
  inProject(async (invocation) => {
    const { objects, terminal, project } = invocation;
    if (!(await hasNamespace(objects)))
      throw refused(
        `Project ${objects.project} has no service in namespace ${objects.namespace}: run \`skein compose up\`.`,
      );
    await withProjectLock(objects, terminal, async (lock) => {
      await confirmProject(invocation, project, lock);
      await run({ ...invocation, objects: lock.objects });
    });
  });

export async function confirmProject(
  { args, terminal }: Invocation,
  project: ComposeProject,
  { objects, origin }: ProjectLock,
): Promise<void> {
  if (args.text('project-name') !== undefined) return;
  const own = [...Object.keys(project.model.services), ...project.inactiveServices].map(objectName);
  const running = (await objects.list('Deployment')).map(serviceNameOf);
  // Files that only lack a service may be a later version of the same project.
  const others = own.every((name) => running.includes(name))
    ? []
    : running.filter((name) => !own.includes(name));
  await confirmFolder(objects.project, { origin, directory: project.directory }, others, terminal);
}

export const invocationOf = (
  invocation: Invocation,
  command: Command,
  words: readonly string[],
): Invocation => ({
  ...invocation,
  command,
  args: parseArguments(command, words),
});

/** The pods of a service by name, without those of `run`. */
export async function podsOf({ objects }: InProject, key: string): Promise<readonly Pod[]> {
  const pods = await objects.list<Pod>('Pod', { [SERVICE_LABEL]: objectName(key) });
  return pods.filter(({ metadata }) => metadata?.labels?.[ONE_OFF] === undefined);
}

export function podState(pod: Pod): string {
  const { metadata, status } = pod;
  const { state, ready } = status?.containerStatuses?.[0] ?? {};
  if (isOnLostMachine(pod)) return 'machine unreachable';
  if (metadata?.deletionTimestamp !== undefined) return 'stopping';
  if (state?.terminated !== undefined) return `exited (${state.terminated.exitCode})`;
  if (state?.running === undefined) return state?.waiting?.reason ?? 'pending';
  const isReady =
    ready === true &&
    status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True');
  return isReady ? 'running' : 'running, not ready';
}

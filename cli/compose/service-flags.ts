// The flags and arguments with which the `skein compose` commands select services of the project in this folder.

import { connectDeployedProject } from './deployed-project-flags.ts';
import type { ProjectObjects } from './deploy/project-objects.ts';
import { projectFlags } from './project-flags.ts';
import type { ComposeProject } from './project.ts';
import { inStartOrder } from './translate/translate.ts';
import type { Command, Invocation } from '../shell/command.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import { connectWithVariables, type ConnectedProject } from './variables/variable-flags.ts';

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

type ProjectRun = (invocation: InProject) => Promise<number | void>;

const runWith =
  (
    connect: (invocation: Invocation) => Promise<ConnectedProject>,
    run: ProjectRun,
  ): Command['run'] =>
  async (invocation) => {
    const { args } = invocation;
    const { project, objects } = await connect(invocation);
    const session = { ...(await invocation.session()), namespace: objects.namespace };
    const keys = inStartOrder(project.model).filter(
      (key) => args.positionals.length === 0 || args.positionals.includes(key),
    );
    return run({ ...invocation, session: () => Promise.resolve(session), project, objects, keys });
  };

export const inProject = (run: ProjectRun): Command['run'] => runWith(connectWithVariables, run);

/** For a command that needs only the names and the dependencies of the services. */
export const inDeployedProject = (run: ProjectRun): Command['run'] =>
  runWith(connectDeployedProject, run);

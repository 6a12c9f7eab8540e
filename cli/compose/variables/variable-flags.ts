// Reads a project with the variables that its cluster holds, so that nobody needs a copy of `.env`.
//
//   files --> the project's name and cluster --> stored variables --> files again

import type { Invocation } from '../../shell/command.ts';
import type { ProjectObjects } from '../deploy/project-objects.ts';
import {
  connectProject,
  projectHeadOf,
  projectOf,
  type ReadOptions,
  projectNamespace,
  projectSession,
} from '../project-flags.ts';
import type { ComposeProject } from '../project.ts';
import { readVariablesIfAllowed } from './project-variables.ts';
import { valuesOf, type StoredVariables } from './variable-changes.ts';

export interface ConnectedProject {
  readonly project: ComposeProject;
  readonly objects: ProjectObjects;
}

export interface ConnectOptions extends ReadOptions {
  /** Finds the mistakes in the files before the cluster is asked. */
  readonly check?: (project: ComposeProject) => void;
  /** The command needs the cluster's variables only if the files cannot be read without them. */
  readonly prefersLocal?: boolean;
}

export async function connectWithVariables(
  invocation: Invocation,
  services: readonly string[] = invocation.args.positionals,
  { prefersLocal = false, check, ...options }: ConnectOptions = {},
): Promise<ConnectedProject> {
  const readWith = (stored: StoredVariables): ComposeProject | undefined =>
    Object.keys(stored).length === 0
      ? undefined
      : projectOf(invocation, services, { ...options, storedVariables: valuesOf(stored) });
  const connect = async (
    model: Parameters<typeof connectProject>[1],
    needsVariables: boolean,
  ): Promise<readonly [ProjectObjects, StoredVariables]> => {
    const { client } = await projectSession(invocation, model);
    const target = { project: model.name, namespace: projectNamespace(invocation, model) };
    return Promise.all([
      connectProject(invocation, model),
      needsVariables ? readVariablesIfAllowed(client, invocation.terminal.interrupted, target) : {},
    ]);
  };
  let local: ComposeProject;
  try {
    local = projectOf(invocation, services, options);
    check?.(local);
  } catch (error) {
    // The cluster may have what is missing. If it cannot be asked, the mistake is the one to report.
    const reach = async (): ReturnType<typeof connect> => connect(projectHeadOf(invocation), true);
    const [objects, stored] = await reach().catch(() => Promise.reject(error as Error));
    const project = readWith(stored);
    if (project === undefined) throw error;
    return { project, objects };
  }
  const [objects, stored] = await connect(local.model, !prefersLocal);
  return { project: readWith(stored) ?? local, objects };
}

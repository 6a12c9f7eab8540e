// Finds the project for the commands that act on what is deployed. With its name, they need no Compose file.

import type { Invocation } from '../shell/command.ts';
import { refused } from '../shell/failure.ts';
import { serviceNameOf } from './deploy/plan.ts';
import type { ProjectObjects } from './deploy/project-objects.ts';
import { readVersions } from './deploy/versions.ts';
import { connectProject, environmentOf, givenProjectName } from './project-flags.ts';
import type { ComposeService } from './project.ts';
import { NoComposeFile } from './read/discovery.ts';
import { objectName } from './translate/names.ts';
import { connectWithVariables, type ConnectedProject } from './variables/variable-flags.ts';

/** By their keys, and with nothing but `depends_on`. A service that no version has recorded has its object's name. */
async function deployedServices(
  objects: ProjectObjects,
): Promise<Readonly<Record<string, ComposeService>>> {
  const [versions, ...lists] = await Promise.all([
    readVersions(objects),
    ...['Deployment', 'DaemonSet', 'Job', 'CronJob', 'Pod'].map((kind) => objects.list(kind)),
  ]);
  const recorded = new Map(versions.at(-1)?.services.map((service) => [service.name, service]));
  const keyOf = (name: string): string => recorded.get(name)?.key ?? name;
  const names = lists
    .flat()
    .map(serviceNameOf)
    .filter((name) => name !== '');
  return Object.fromEntries(
    names.map((name) => {
      const dependencies = (recorded.get(name)?.dependencies ?? []).map(
        (other) =>
          [
            keyOf(other.name),
            { condition: 'service_started', required: other.isRequired },
          ] as const,
      );
      return [keyOf(name), { depends_on: Object.fromEntries(dependencies) }];
    }),
  );
}

async function projectInCluster(
  invocation: Invocation,
  name: string,
  named: readonly string[],
): Promise<ConnectedProject> {
  const objects = await connectProject(invocation, { name });
  const deployed = await deployedServices(objects);
  const spelled = (key: string): string => named.find((one) => objectName(one) === key) ?? key;
  const services = Object.fromEntries(
    Object.entries(deployed).map(([key, service]) => [spelled(key), service]),
  );
  const absent = named.find((key) => !Object.hasOwn(services, key));
  if (absent !== undefined)
    throw refused(`Project ${name} has no service ${absent} in namespace ${objects.namespace}.`);
  const { directory, environment } = invocation.terminal;
  const variables = Object.entries(environment).filter(
    (entry): entry is [string, string] => entry[1] !== undefined,
  );
  const model = { name, services };
  const project = {
    model,
    enabled: model,
    directory,
    inactiveServices: [],
    declaredVolumes: {},
    environment: Object.fromEntries(variables),
    locate: () => name,
    variablesAt: () => [],
    warnings: [],
  };
  return { project, objects };
}

/** Files that exist are read even if the project is named, because they may say in which cluster it is. */
export async function connectDeployedProject(
  invocation: Invocation,
  services: readonly string[] = invocation.args.positionals,
): Promise<ConnectedProject> {
  try {
    return await connectWithVariables(invocation, services, {
      ignoresServiceFiles: true,
      prefersLocal: true,
    });
  } catch (error) {
    const name = givenProjectName(invocation);
    // Without an environment's files, the command would act on the current cluster, which may be another one.
    if (
      !(error instanceof NoComposeFile) ||
      name === undefined ||
      environmentOf(invocation) !== undefined
    )
      throw error;
    return projectInCluster(invocation, name, services);
  }
}

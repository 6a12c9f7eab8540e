// The flags that select a Compose project, and the command lines of `docker compose`.

import { CREDENTIAL_VARIABLE } from '../client/kubeconfig/credential-variable.ts';
import type { Command, Invocation } from '../shell/command.ts';
import { flagsOf } from '../shell/arguments.ts';
import { refused, wrongUsage } from '../shell/failure.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import { readOptionalFile } from './deploy/local-files.ts';
import type { Session } from '../client/session.ts';
import { openProject, type ProjectObjects } from './deploy/project-objects.ts';
import type { ComposeModel, ComposeProject } from './project.ts';
import {
  readProject,
  type ProjectRequest,
  readProjectHead,
  type ProjectHead,
} from './read/read-project.ts';
import { EXTENSION, extensionOf } from './translate/extension.ts';
import { withoutDockerClients } from './translate/proxy/docker-clients.ts';
import { existingName } from './translate/names.ts';

export const projectFlags: FlagDefinitions = {
  file: {
    short: 'f',
    value: 'FILE',
    repeatable: true,
    help: 'a Compose file (default: compose.yaml and its override)',
  },
  'env-file': {
    value: 'FILE',
    repeatable: true,
    help: 'variables for interpolation (default: .env)',
  },
  'project-name': {
    short: 'p',
    value: 'NAME',
    help: 'the project (default: its `name`, or the folder)',
  },
  'project-directory': {
    value: 'DIR',
    help: 'the base of relative paths (default: that of the first file)',
  },
  environment: {
    value: 'NAME',
    help: 'add compose.NAME.yaml and .env.NAME, and use the namespace PROJECT-NAME',
  },
  namespace: {
    short: 'n',
    value: 'NAME',
    help: 'the namespace (default: the name of the project)',
  },
  // Scripts for Docker have these. They change only its output and the names of its containers.
  ansi: { value: 'WHEN', hidden: true, help: 'has no effect' },
  progress: { value: 'TYPE', hidden: true, help: 'has no effect' },
  compatibility: { hidden: true, help: 'has no effect' },
};

export function environmentOf({ args, terminal }: Invocation): string | undefined {
  const name = args.text('environment') ?? (terminal.environment['SKEIN_ENVIRONMENT'] || undefined);
  if (name === undefined || /^[a-z\d]([-a-z\d]{0,20}[a-z\d])?$/.test(name)) return name;
  throw wrongUsage(
    `The environment ${JSON.stringify(name)} must be a short name of lower-case letters, digits and "-", such as staging.`,
  );
}

export type ReadOptions = Pick<
  ProjectRequest,
  'ignoresServiceFiles' | 'isForCluster' | 'storedVariables'
>;

/** The project's name, if the user has given one that needs no file. */
export const givenProjectName = ({ args, terminal }: Invocation): string | undefined =>
  args.text('project-name') ?? (terminal.environment['COMPOSE_PROJECT_NAME'] || undefined);

/** The project as it runs in a cluster. Throws if a named service is left out there. */
export function projectOf(
  invocation: Invocation,
  services: readonly string[] = invocation.args.positionals,
  options: ReadOptions = {},
): ComposeProject {
  const project = withoutDockerClients(
    writtenProjectOf(invocation, services, { ...options, isForCluster: true }),
  );
  const absent = services.find((key) => !Object.hasOwn(project.model.services, key));
  if (absent !== undefined)
    throw refused(`${absent} does not run in the cluster: ${project.leftOut?.[absent]}.`);
  return project;
}

/** With the services that the command line names and their dependencies, or with all. */
export function writtenProjectOf(
  invocation: Invocation,
  services: readonly string[] = invocation.args.positionals,
  options: ReadOptions = {},
): ComposeProject {
  return readWith(readProject, invocation, services, options);
}

/** The project's name and `x-skein` section, which need none of the variables of its services. */
export const projectHeadOf = (invocation: Invocation): ComposeModel =>
  readWith(readProjectHead, invocation, [], {}).model;

function readWith<Project extends ProjectHead>(
  readFiles: (request: ProjectRequest, readFile: typeof readOptionalFile) => Project,
  invocation: Invocation,
  services: readonly string[],
  options: ReadOptions,
): Project {
  const { args, terminal } = invocation;
  const environmentName = environmentOf(invocation);
  const projectName = args.text('project-name');
  const projectDirectory = args.text('project-directory');
  const request = {
    directory: terminal.directory,
    environment: terminal.environment,
    files: args.texts('file'),
    envFiles: args.texts('env-file'),
    profiles: args.texts('profile'),
    services,
    ...options,
    ...(projectName !== undefined && { projectName }),
    ...(projectDirectory !== undefined && { projectDirectory }),
  };
  const read = (more?: Partial<ProjectRequest>): Project =>
    readFiles({ ...request, ...more }, readOptionalFile);
  return environmentName === undefined
    ? read()
    : inOwnNamespace(read({ environmentName }), environmentName, read);
}

/** A namespace that the environment only inherits is that of the plain project, so the environment's name is appended. */
function inOwnNamespace<Project extends ProjectHead>(
  project: Project,
  environment: string,
  readPlain: () => Project,
): Project {
  const { model } = project;
  const namespaceOf = (one: ComposeModel): string | undefined =>
    extensionOf('project', one, () => undefined).namespace;
  const given = namespaceOf(model);
  const isOwn = new RegExp(String.raw`compose\.${environment}\.ya?ml:\d+$`).test(
    project.locate([EXTENSION, 'namespace']),
  );
  if (given === undefined || isOwn) return project;
  try {
    if (namespaceOf(readPlain().model) !== given) return project;
  } catch {
    // The plain project may lack variables that only the environments set.
  }
  const extension = { ...(model[EXTENSION] as object), namespace: `${given}-${environment}` };
  return { ...project, model: { ...model, [EXTENSION]: extension } };
}

/** For a command whose flags name the project: the files, if there are any, may still name its cluster. */
export function optionalProjectOf(invocation: Invocation): ComposeModel | undefined {
  try {
    return projectHeadOf(invocation);
  } catch (error) {
    // Without an environment's files, the command would act on the current cluster, which may be another one.
    if (environmentOf(invocation) !== undefined) throw error;
    return undefined;
  }
}

/** A project's name, with its `x-skein` section if its files were read. */
type Named = Pick<ComposeModel, 'name'> & Readonly<Record<string, unknown>>;

/** Throws if the section is invalid, because the command would otherwise reach another cluster than was meant. */
export const destinationOf = (
  model: Named,
): { readonly context?: string | undefined; readonly namespace?: string | undefined } =>
  extensionOf('project', model, (path, message) => {
    throw refused(`${path.join('.')} ${message}.`);
  });

export function projectNamespace(invocation: Invocation, model: Named): string {
  const name = [model.name, environmentOf(invocation)]
    .filter((part) => part !== undefined)
    .join('-');
  const given = extensionOf('project', model, () => undefined).namespace;
  return invocation.args.text('namespace') ?? given ?? existingName(name);
}

/** With the cluster that the command line or the files name. */
export function projectSession(invocation: Invocation, model: Named): Promise<Session> {
  // The credential of a CI job is for one cluster, and does not have the user's names for contexts.
  const isInCi = invocation.terminal.environment[CREDENTIAL_VARIABLE] !== undefined;
  return invocation.session(isInCi ? undefined : destinationOf(model).context);
}

export async function connectProject(
  invocation: Invocation,
  model: Named,
): Promise<ProjectObjects> {
  return openProject(
    await projectSession(invocation, model),
    model.name,
    projectNamespace(invocation, model),
    invocation.terminal.interrupted,
  );
}

/** The index of the first word that is neither a flag nor its value. */
function firstPositional(words: readonly string[], flags: FlagDefinitions): number {
  const takesValue = (word: string): boolean =>
    Object.entries(flags).some(
      ([name, { short, value }]) =>
        value !== undefined &&
        (word === `--${name}` || (/^-[a-zA-Z]+$/.test(word) && word.at(-1) === short)),
    );
  let index = 0;
  while (words[index]?.startsWith('-') === true && words[index] !== '--')
    index += takesValue(words[index]!) ? 2 : 1;
  return index;
}

/**
 * Rewrites two habits of Docker's users. The project's flags may stand before the verb, where `-f` is always the file:
 * `compose -f x.yaml logs -f`. And the command of `exec` and `run` follows the service without `--`.
 */
export function fromDockerLine(
  line: readonly string[],
  commands: readonly Command[],
): readonly string[] {
  const named = (verb: string | undefined): Command | undefined =>
    commands.find(({ name }) => name === `compose ${verb}`);
  const [group, ...words] = line;
  if (group !== 'compose') return line;
  const at = firstPositional(words, flagsOf(named('up')!));
  const [verb, ...rest] = words.slice(at);
  const command = named(verb);
  if (command === undefined) return line;
  const leading = words.slice(0, at).map((word) => (word === '-f' ? '--file' : word));
  const service = firstPositional(rest, flagsOf(command));
  const isRunning =
    command.usage.includes('COMMAND') && rest[service] !== '--' && rest[service + 1] !== '--';
  return [group, verb!, ...leading, ...(isRunning ? rest.toSpliced(service + 1, 0, '--') : rest)];
}

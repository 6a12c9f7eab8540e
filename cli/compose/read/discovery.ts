// Finds a project's Compose files, directory, variables and name from the command line and the COMPOSE_* variables.

import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { CommandFailure, EXIT, refused } from '../../shell/failure.ts';
import { withEnvFiles } from './env-file.ts';
import { nameOf, readDocuments, type Reader } from './files.ts';
import { interpolateTree, type Variables } from './interpolation.ts';
import { child, textOf } from './tree.ts';

export interface ProjectRequest {
  /** The working directory. */
  readonly directory: string;
  /** The files of `-f`. Without any, they are searched for. */
  readonly files: readonly string[];
  readonly envFiles: readonly string[];
  readonly profiles: readonly string[];
  /** If there are any, only these services and their dependencies are active, whatever their profiles. */
  readonly services: readonly string[];
  readonly projectName?: string;
  readonly projectDirectory?: string;
  /** A named environment, such as `staging`, which has files of its own. */
  readonly environmentName?: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The values that the cluster holds, by the name of their env file. Local files override them. */
  readonly storedVariables?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** For a command that creates no container: the env files and label files of services need not exist. */
  readonly ignoresServiceFiles?: boolean;
  /**
   * Turns the steps of `pre_start` into services, and puts the values of included projects' secrets into the model, which
   * must then not be printed.
   */
  readonly isForCluster?: boolean;
}

/** No file was named, and the search has found none. */
export class NoComposeFile extends CommandFailure {}

/** The main project, or an included one. All paths are absolute. */
export interface ProjectSource {
  readonly files: readonly string[];
  readonly directory: string;
  readonly variables: Variables;
}

/** Both lists are in order of precedence. */
const FILE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const OVERRIDE_NAMES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

export const splitList = (text: string | undefined, separator = ','): string[] =>
  (text ?? '')
    .split(separator)
    .map((item) => item.trim())
    .filter((item) => item !== '');

function findFirst(reader: Reader, directory: string, names: readonly string[]): string[] {
  const found = names.map((name) => join(directory, name)).filter((file) => reader.readFile(file));
  for (const ignored of found.slice(1)) {
    const why = `this file is ignored, because ${basename(found[0]!)} takes precedence`;
    reader.warn(
      'file-ignored',
      `${nameOf(reader, ignored)}:1`,
      `${why}. Remove one, or choose with -f.`,
    );
  }
  return found.slice(0, 1);
}

function searchUpwards(reader: Reader, start: string): string[] {
  for (let directory = start; ; directory = dirname(directory)) {
    const main = findFirst(reader, directory, FILE_NAMES);
    if (main.length > 0) return [...main, ...findFirst(reader, directory, OVERRIDE_NAMES)];
    if (directory === dirname(directory)) {
      throw new NoComposeFile(
        EXIT.refused,
        `There is no compose.yaml in ${start} or above it. Name the file with -f.`,
      );
    }
  }
}

function requireFiles(reader: Reader, names: readonly string[], origin: string): string[] {
  return names.map((name) => {
    const file = resolve(reader.directory, name);
    if (reader.readFile(file)) return file;
    throw refused(`${name}: there is no such file. Correct the path in ${origin}.`);
  });
}

/** The name under which the cluster holds the variables of an environment, or those of the plain project. */
export const envFileName = (environment?: string): string =>
  environment === undefined ? '.env' : `.env.${environment}`;

export function discoverProject(reader: Reader, request: ProjectRequest): ProjectSource {
  const shell: Variables = new Map(
    Object.entries(request.environment).filter(
      (entry): entry is [string, string] => entry[1] !== undefined,
    ),
  );
  const envFiles =
    request.envFiles.length > 0
      ? requireFiles(reader, request.envFiles, '--env-file')
      : requireFiles(reader, splitList(shell.get('COMPOSE_ENV_FILES')), 'COMPOSE_ENV_FILES');
  const usesDotEnv =
    envFiles.length === 0 && !/^(1|t|true)$/i.test(shell.get('COMPOSE_DISABLE_ENV_FILE') ?? '');
  const directoryOf = ([first]: readonly string[]): string =>
    resolve(reader.directory, request.projectDirectory ?? dirname(first ?? '.'));

  // The `.env` of the working directory may name the files, and so a project directory with a second `.env`.
  let files = requireFiles(reader, request.files, '-f');
  const start = directoryOf(files);
  const withOwnFiles = (known: Variables, paths: readonly string[]): Variables => {
    for (const path of paths) reader.ownEnvFiles?.declare(path, envFileName());
    return withEnvFiles(reader, known, paths);
  };
  let variables = withOwnFiles(shell, usesDotEnv ? [join(start, '.env')] : envFiles);
  if (files.length === 0) {
    const separator = variables.get('COMPOSE_PATH_SEPARATOR') || delimiter;
    const named = splitList(variables.get('COMPOSE_FILE'), separator);
    files =
      named.length > 0 ? requireFiles(reader, named, 'COMPOSE_FILE') : searchUpwards(reader, start);
  }
  const directory = directoryOf(files);
  // The cluster's values rank below those of both local files.
  const localOnly = (folder: string): Variables =>
    withEnvFiles({ ...reader, ownEnvFiles: undefined }, shell, [join(folder, '.env')]);
  if (usesDotEnv && directory !== start)
    variables = withOwnFiles(localOnly(start), [join(directory, '.env')]);
  const source = { files, directory, variables };
  return request.environmentName === undefined
    ? source
    : inEnvironment(reader, source, request.environmentName, shell, request.files.length === 0);
}

/** Adds `compose.NAME.yaml`, in place of an override file that was not asked for, and `.env.NAME`. */
function inEnvironment(
  reader: Reader,
  { files, directory, variables }: ProjectSource,
  name: string,
  shell: Variables,
  isSearched: boolean,
): ProjectSource {
  const names = FILE_NAMES.map((one) => one.replace('.', `.${name}.`));
  const own = findFirst(reader, directory, names);
  const envFile = join(directory, envFileName(name));
  reader.ownEnvFiles?.declare(envFile, envFileName(name));
  const isInCluster =
    reader.isHeadOnly === true || reader.ownEnvFiles?.storedFor(envFile) !== undefined;
  if (own.length === 0 && !reader.readFile(envFile) && !isInCluster)
    throw refused(
      `There is no environment "${name}": create ${names[0]} or .env.${name} in ${directory}.`,
    );
  const base = files.filter((file) => !isSearched || !OVERRIDE_NAMES.includes(basename(file)));
  // Its variables override those of `.env`, and may refer to them. Those of the shell override both.
  const added = withEnvFiles(reader, shell, [envFile], variables);
  return { files: [...base, ...own], directory, variables: new Map([...variables, ...added]) };
}

const normalizeName = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');

/** From the flag, else from COMPOSE_PROJECT_NAME, else from the last `name` in the files, else from the directory. */
export function findProjectName(
  reader: Reader,
  { files, directory, variables }: ProjectSource,
  flag: string | undefined,
): string {
  const rule = 'lower-case letters, digits, "-" and "_", beginning with a letter or digit';
  const given = flag || variables.get('COMPOSE_PROJECT_NAME');
  if (given) {
    if (given === normalizeName(given)) return given;
    const origin = flag ? 'the command line' : 'COMPOSE_PROJECT_NAME';
    throw refused(`The project name "${given}" from ${origin} is invalid. Use ${rule}.`);
  }
  const written = files
    .flatMap((file) => readDocuments(reader, file))
    .map((document) => child(document, 'name'))
    .findLast((node) => textOf(node));
  const text =
    textOf(written && interpolateTree(written, variables, reader)) ?? basename(directory);
  return (
    normalizeName(text) ||
    reader.fatal(
      written?.at ?? `${nameOf(reader, files[0]!)}:1`,
      `"${text}" does not give a project name. Set "name" to ${rule}.`,
    )
  );
}

// Reads a Compose project as `docker compose config` does. Pure, apart from the function that reads files.

import type { YamlNode } from '../../../runtime/index.ts';
import type { ComposeProject } from '../project.ts';
import { modelOf } from './canonical.ts';
import { checkDefinitions, checkServices } from './consistency.ts';
import { applyDefaults } from './defaults.ts';
import { createDiagnostics } from './diagnostics.ts';
import { discoverProject, findProjectName, splitList } from './discovery.ts';
import type { ProjectRequest, ProjectSource } from './discovery.ts';
import type { Reader } from './files.ts';
import { withIncludedValues } from './included-values.ts';
import { foldJobs } from './jobs.ts';
import { loadProject } from './load.ts';
import { checkSchema } from './schema.ts';
import { dropUnusedResources, selectProfiles, selectServices } from './selection.ts';
import { readServiceFiles } from './service-files.ts';
import { child, entriesOf, locate, textOf, withoutEntry, itemsOf, jsonOf } from './tree.ts';
import { castBeforeSchema, castValues } from './casts.ts';
import { expandPreStart } from './pre-start.ts';
import { trackOwnEnvFiles } from './own-env-files.ts';

export type { ProjectRequest } from './discovery.ts';

export type ProjectHead = Pick<ComposeProject, 'model' | 'locate'>;

/** Where a value and all its parts were written. */
function linesOf(node: YamlNode | undefined): readonly string[] {
  if (node === undefined) return [];
  const parts = [...itemsOf(node), ...entriesOf(node).map(([, value]) => value)];
  return [node.at, ...parts.flatMap(linesOf)];
}

/** The project with the services of all profiles. */
function readWhole(reader: Reader, source: ProjectSource, name: string): YamlNode {
  const merged = castBeforeSchema(loadProject(reader, source), reader);
  if (entriesOf(merged).length === 0)
    reader.fatal(merged.at, 'the file is empty. Define the services under "services".');
  checkSchema(merged, reader);
  reader.throwErrors();
  const typed = castValues(withoutEntry(merged, 'version'), reader);
  checkDefinitions(typed, reader);
  reader.throwErrors();
  return foldJobs(applyDefaults(typed, { name, variables: source.variables }), reader);
}

const readerFor = (
  { directory, environment }: ProjectRequest,
  readFile: Reader['readFile'],
): Reader => ({
  ...createDiagnostics(),
  directory,
  home: environment['HOME'] ?? environment['USERPROFILE'],
  readFile,
});

/** The project without its services: enough to find its cluster and namespace, whichever variables are missing. */
export function readProjectHead(
  request: ProjectRequest,
  readFile: Reader['readFile'],
): ProjectHead {
  const reader = { ...readerFor(request, readFile), isHeadOnly: true };
  const source = discoverProject(reader, request);
  const name = findProjectName(reader, source, request.projectName);
  const root = loadProject(reader, {
    ...source,
    variables: new Map([...source.variables, ['COMPOSE_PROJECT_NAME', name]]),
  });
  reader.throwErrors();
  return {
    model: { ...(jsonOf(root) as object), name, services: {} },
    locate: (path) => locate(root, path),
  };
}

/**
 * `readFile` returns undefined if there is no such file, or if the path is a directory. Throws a refusal with one line
 * for each error. A line begins with `FILE:LINE: `, unless the error is in the request itself.
 */
export function readProject(
  request: ProjectRequest,
  readFile: (absolutePath: string) => Uint8Array | undefined,
): ComposeProject {
  const ownEnvFiles = trackOwnEnvFiles(request.storedVariables ?? {});
  const reader: Reader = {
    ...readerFor(request, readFile),
    ownEnvFiles,
    substitutions: new Map(),
    ...(request.isForCluster === true && { includedValues: new Map() }),
  };
  const source = discoverProject(reader, request);
  const name = findProjectName(reader, source, request.projectName);
  const variables = new Map([...source.variables, ['COMPOSE_PROJECT_NAME', name]]);
  const written = withIncludedValues(
    reader,
    readWhole(reader, { ...source, variables }, name),
    variables,
  );
  const whole = request.isForCluster === true ? expandPreStart(written, reader) : written;

  const profiles =
    request.profiles.length > 0 ? request.profiles : splitList(variables.get('COMPOSE_PROFILES'));
  const enabled = selectProfiles(whole, profiles, request.services);
  checkServices(enabled, whole, reader);
  const selected = selectServices(enabled, request.services);
  const lenient = { ...reader, ...createDiagnostics() };
  const active = dropUnusedResources(
    readServiceFiles(request.ignoresServiceFiles === true ? lenient : reader, selected, variables),
  );
  reader.throwErrors();

  // The env files of the services that the command line leaves out need not exist.
  const enabledModel =
    selected === enabled ? undefined : modelOf(readServiceFiles(lenient, enabled, variables));
  const model = modelOf(active);
  const keysOf = (kind: string): string[] => entriesOf(child(whole, kind)).map(([key]) => key);
  return {
    model,
    enabled: enabledModel ?? model,
    directory: source.directory,
    inactiveServices: keysOf('services').filter((key) => !child(active, 'services', key)),
    declaredVolumes: Object.fromEntries(
      keysOf('volumes').map((key) => [key, textOf(whole, 'volumes', key, 'name')!]),
    ),
    environment: Object.fromEntries(variables),
    envFiles: ownEnvFiles.result(),
    locate: (path) => locate(child(active, ...path.slice(0, 2)) ? active : whole, path),
    variablesAt: (path) =>
      linesOf(child(active, ...path)).flatMap((at) => [...(reader.substitutions?.get(at) ?? [])]),
    warnings: [...reader.warnings],
  };
}

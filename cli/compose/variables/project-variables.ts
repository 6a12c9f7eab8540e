// Reads and stores the variables that the cluster holds for a project, in a Secret that outlasts `down`.

import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { isForbidden, refused } from '../../shell/failure.ts';
import type { ProjectContext, ProjectObjects } from '../deploy/project-objects.ts';
import {
  readRecords,
  recordMetadata,
  writeRecord,
  parseRecord,
} from '../deploy/project-records.ts';
import type { ComposeProject } from '../project.ts';
import {
  localChanges,
  storedVariable,
  valuesOf,
  withChanges,
  type LocalChange,
  type StoredVariables,
  type VariableChange,
} from './variable-changes.ts';
import { agoText } from '../../shell/ages.ts';
import { confirm } from '../../shell/confirmation.ts';
import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../translate/context.ts';
import { throughOutage } from '../../client/waiting.ts';

export const readVariables = async (objects: ProjectObjects): Promise<StoredVariables> =>
  (await readRecords<StoredVariables>(objects, 'variables'))[0] ?? {};

/** The caller holds the project's lock. */
export async function changeVariables(
  objects: ProjectObjects,
  changes: readonly VariableChange[],
  origin?: string,
): Promise<void> {
  if (changes.length === 0) return;
  const changedAt = new Date(objects.client.clock.wallMs()).toISOString();
  const next = withChanges(await readVariables(objects), changes, { changedAt, origin });
  await writeRecord(objects, recordMetadata(objects, 'variables'), next);
}

export const originOf = ({ directory }: ComposeProject): string => `${hostname()}:${directory}`;

/** What a deployment of this project would store. Throws if the cluster's values are no longer those that it has read. */
async function changesOf(
  { objects, terminal }: ProjectContext,
  project: ComposeProject,
): Promise<{ readonly stored: StoredVariables; readonly changes: readonly LocalChange[] }> {
  const { local = {}, paths = {}, stored: read = {} } = project.envFiles ?? {};
  const stored = await readVariables(objects);
  if (!isDeepStrictEqual(valuesOf(stored), read))
    throw refused(
      "The project's variables have changed in the cluster meanwhile. Nothing was changed: deploy again.",
    );
  const writtenMs = (file: string): number | undefined =>
    paths[file] === undefined
      ? undefined
      : statSync(paths[file], { throwIfNoEntry: false })?.mtimeMs;
  const sources = {
    files: local,
    shell: terminal.environment,
    origin: originOf(project),
    writtenMs,
  };
  return { stored, changes: localChanges(stored, sources) };
}

/** Throws if a stale value would replace a newer one. Returns the changes, after printing those that replace a value. */
export async function checkVariables(
  context: ProjectContext,
  project: ComposeProject,
  { isPreview }: { readonly isPreview: boolean },
): Promise<readonly VariableChange[]> {
  const { objects, terminal } = context;
  const { stored, changes } = await changesOf(context, project);
  const sourceOf = ({ file, isFromShell }: LocalChange): string =>
    isFromShell ? 'the shell' : file;
  const ageOf = ({ file, name }: LocalChange): string =>
    agoText(storedVariable(stored, file, name)!.changedAt, objects.client.clock.wallMs());
  const stale = changes.filter(({ type }) => type === 'stale');
  if (stale.length > 0) {
    const facts = stale.map(
      (one) =>
        `${one.name} in ${sourceOf(one)} is older than the cluster's value, which was changed ${ageOf(one)} ago.`,
    );
    throw refused(
      `${facts.join('\n')}\nNothing was changed. Remove it there, and the deployment takes the cluster's value. To go back to yours, run \`skein compose env ${stale[0]!.name}=VALUE\` first.`,
    );
  }
  const foreign = changes.filter(({ type }) => type === 'foreign');
  for (const one of foreign)
    terminal.err(
      `${one.name} in ${sourceOf(one)} replaces the value that the cluster has had for ${ageOf(one)}.\n`,
    );
  if (foreign.length > 0 && terminal.isInteractive && !isPreview)
    await confirm(terminal, 'To replace it for everybody, type yes: ');
  return changes;
}

/** Needs no discovery, and so no round trip of its own. For a command that can do without them: a viewer may not read Secrets. */
export async function readVariablesIfAllowed(
  client: Client,
  interrupted: AbortSignal,
  target: Pick<ProjectObjects, 'project' | 'namespace'>,
): Promise<StoredVariables> {
  const { name } = recordMetadata(target, 'variables');
  const secret = await throughOutage(client, interrupted, () =>
    client.api.secrets(target.namespace).find(name),
  ).catch((error: unknown) => {
    if (!isForbidden(error)) throw error;
  });
  const [stored] = secret ? parseRecord({ ...secret, kind: 'Secret' } as KubeObject) : [];
  return (stored ?? {}) as StoredVariables;
}

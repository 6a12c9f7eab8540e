// `skein compose env`: lists, sets and removes the variables that the cluster holds for a project.

import type { Command, Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { readInput } from '../../shell/terminal.ts';
import { hasNamespace } from '../deploy/deployment.ts';
import { withProjectLock } from '../deploy/project-lock.ts';
import type { ProjectContext } from '../deploy/project-objects.ts';
import {
  connectProject,
  environmentOf,
  givenProjectName,
  projectFlags,
  projectHeadOf,
} from '../project-flags.ts';
import { envFileName, NoComposeFile } from '../read/discovery.ts';
import { changeVariables, readVariables } from '../variables/project-variables.ts';
import {
  storedVariable,
  type StoredVariables,
  type VariableChange,
} from '../variables/variable-changes.ts';
import { visible, formatTable } from '../../output/table.ts';
import { agoText } from '../../shell/ages.ts';

const VALUE_LIMIT_BYTES = 65_536;

/** Messages leave out the value, which may be a secret. */
async function requestedValues({
  args,
  terminal,
}: Invocation): Promise<ReadonlyMap<string, string | undefined>> {
  const piped = args.text('stdin');
  const text = piped && (await readInput(terminal, VALUE_LIMIT_BYTES)).replace(/\r?\n$/, '');
  const words = [...args.positionals, ...(piped === undefined ? [] : [`${piped}=${text}`])];
  return new Map(
    words.map((word) => {
      const [, name, value] = /^([a-z_][\w.]*)(?:-|=(.*))$/is.exec(word) ?? [];
      if (name === undefined)
        throw wrongUsage(
          `${JSON.stringify(word.split('=')[0])} is neither NAME=VALUE nor NAME-, which removes a variable.`,
        );
      return [name, value];
    }),
  );
}

function printVariables(
  { objects, terminal }: ProjectContext,
  stored: StoredVariables,
  showsValues: boolean,
): void {
  // `.env.ENVIRONMENT` overrides `.env`.
  const inEffect = new Map(
    Object.keys(stored)
      .toSorted()
      .flatMap((file) => Object.entries(stored[file]!)),
  );
  const rows = [...inEffect.keys()].toSorted().map((name) => {
    const { value, changedAt, origin = 'skein compose env' } = inEffect.get(name)!;
    return [
      name,
      agoText(changedAt, objects.client.clock.wallMs()),
      visible(origin),
      ...(showsValues ? [visible(value)] : []),
    ];
  });
  if (rows.length === 0)
    return terminal.err(
      `Project ${objects.project} has no variables in namespace ${objects.namespace}.\n`,
    );
  if (showsValues) terminal.makeOutputPrivate?.();
  terminal.out(
    formatTable([['NAME', 'AGE', 'SET BY', ...(showsValues ? ['VALUE'] : [])], ...rows]),
  );
}

function changesOf(
  stored: StoredVariables,
  file: string,
  name: string,
  value: string | undefined,
): readonly VariableChange[] {
  if (value !== undefined) return [{ file, name, value }];
  const files = Object.keys(stored).filter(
    (one) => storedVariable(stored, one, name) !== undefined,
  );
  if (files.length === 0)
    throw refused(
      `The project has no variable ${name}, and nothing was changed: \`skein compose env\` lists them.`,
    );
  return files.map((one) => ({ file: one, name, value }));
}

function namedProject(invocation: Invocation): { readonly name: string } {
  try {
    return projectHeadOf(invocation);
  } catch (error) {
    const name = givenProjectName(invocation);
    if (
      error instanceof NoComposeFile &&
      name !== undefined &&
      environmentOf(invocation) === undefined
    )
      return { name };
    throw error;
  }
}

export const composeEnvCommand: Command = {
  name: 'compose env',
  summary: 'List, set or remove the variables that the cluster holds for the project',
  usage: '[NAME=VALUE | NAME-]…',
  flags: {
    ...projectFlags,
    'show-values': { help: 'list the values too' },
    stdin: { value: 'NAME', help: 'set this variable to what standard input has' },
  },
  asksPeer: true,
  examples: [
    'skein compose env',
    'skein compose env WORKERS=4 DEBUG-',
    'skein compose env --stdin DB_PASSWORD',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const requested = await requestedValues(invocation);
    const objects = await connectProject(invocation, namedProject(invocation));
    if (requested.size === 0)
      return printVariables(
        { objects, terminal },
        await readVariables(objects),
        args.isSet('show-values') === true,
      );
    if (!(await hasNamespace(objects)))
      throw refused(
        `There is no namespace ${objects.namespace}. Deploy the project, or run \`skein create namespace ${objects.namespace}\`.`,
      );
    const file = envFileName(environmentOf(invocation));
    await withProjectLock(objects, terminal, async (lock) => {
      const stored = await readVariables(lock.objects);
      await changeVariables(
        lock.objects,
        [...requested].flatMap(([name, value]) => changesOf(stored, file, name, value)),
      );
    });
    for (const [name, value] of requested)
      terminal.out(`${name} ${value === undefined ? 'removed' : 'set'}\n`);
    terminal.err('The next `skein deploy` applies this.\n');
  },
};

// `skein volumes import` and `skein volumes export`: move files into and out of a claim while its pods are stopped.

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { isFolder } from '../archive-sources.ts';
import { parseOwner } from '../file-owners.ts';
import { claimNameOf } from '../volume-flags.ts';
import { exportVolume, importVolume, openSource } from '../volume-archives.ts';

function argumentsOf({ args, command }: Invocation): {
  readonly claim: string;
  readonly path: string;
} {
  const [claim, path, ...more] = args.positionals;
  if (claim === undefined || path === undefined || more.length > 0)
    throw wrongUsage(`Specify ${command.usage}.`);
  return { claim: claimNameOf(claim), path };
}

export const volumesImportCommand: Command = {
  name: 'volumes import',
  summary: 'Copy a folder or a tar archive into a claim whose pods are stopped',
  usage: 'CLAIM FOLDER|ARCHIVE|-',
  flags: {
    replace: { help: 'delete the files that the volume has, once the new ones have arrived' },
    owner: { value: 'UID[:GID]', help: "the owner of a folder's files in the volume" },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: [
    'skein volumes import uploads ./uploads -n shop',
    'skein volumes import db-data db.tar.gz -n shop --replace',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const { claim, path } = argumentsOf(invocation);
    const given = args.text('owner');
    const owner = given === undefined ? undefined : parseOwner(given);
    if (given !== undefined && owner === undefined)
      throw wrongUsage(`--owner needs numbers such as 1000:1000, not ${JSON.stringify(given)}.`);
    if (owner !== undefined && !isFolder(resolve(terminal.directory, path)))
      throw wrongUsage(`--owner needs a folder, and ${path} is none. An archive keeps its owners.`);
    const source = openSource(terminal, path);
    const { client, namespace } = await invocation.session();
    await importVolume(
      { client, terminal },
      { namespace, name: claim },
      { source, owner, replaces: args.isSet('replace') === true },
    );
    terminal.out(`imported ${path === '-' ? 'standard input' : path} into volume ${claim}\n`);
  },
};

export const volumesExportCommand: Command = {
  name: 'volumes export',
  summary: 'Save the files of a claim whose pods are stopped as a tar archive',
  usage: 'CLAIM ARCHIVE|-',
  flags: { ...namespaceFlag },
  asksPeer: true,
  examples: ['skein volumes export db-data db.tar.gz -n shop'],
  run: async (invocation) => {
    const { terminal } = invocation;
    const { claim, path: given } = argumentsOf(invocation);
    const path = resolve(terminal.directory, given);
    if (given !== '-' && (existsSync(path) || given.endsWith('/') || !isFolder(dirname(path))))
      throw wrongUsage(
        `${given} is not a new file in an existing folder: give a name such as ${claim}.tar.`,
      );
    const { client, namespace } = await invocation.session();
    await exportVolume(
      { client, terminal },
      { namespace, name: claim },
      given === '-' ? undefined : path,
    );
    if (given !== '-') terminal.out(`exported volume ${claim} to ${given}\n`);
  },
};

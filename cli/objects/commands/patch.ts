// `skein patch KIND/NAME -p PATCH`: changes single fields of an object.

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { eachOf, namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { writeFlags, writeOptionsOf } from '../write-flags.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { objectsOf } from '../object-selection.ts';
import { structureOf } from '../../shell/structure-text.ts';
import { askedByName } from '../selection-flags.ts';
import { fileFlags } from '../apply/file-flags.ts';
import { collectionOf } from '../../client/any-kind.ts';

const NAME = 'patch';

const TYPES: Readonly<Record<string, string>> = {
  strategic: 'application/strategic-merge-patch+json',
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
};

function readPatch({ args, terminal }: Invocation): object {
  const given = args.text('patch');
  const path = args.text('patch-file');
  if ((given === undefined) === (path === undefined)) {
    throw wrongUsage('Specify the patch with either -p PATCH or --patch-file FILE.');
  }
  if (path === undefined) return structureOf(given!, '-p');
  try {
    return structureOf(readFileSync(resolve(terminal.directory, path), 'utf8'), path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    throw refused(`Cannot read ${path}: ${(error as Error).message}.`);
  }
}

function contentTypeOf({ args }: Invocation, patch: object): string {
  const type = args.text('type') ?? 'strategic';
  const contentType = TYPES[type];
  if (contentType === undefined) {
    throw wrongUsage(`--type ${type} is not one of ${Object.keys(TYPES).join(', ')}.`);
  }
  if (Array.isArray(patch) !== (type === 'json')) {
    const example =
      type === 'json' ? '[{"op": "remove", "path": "/spec/paused"}]' : '{"spec": {…}}';
    const hint = type === 'json' ? '' : ' A list of operations needs --type json.';
    throw wrongUsage(`A patch of type ${type} looks like ${example}.${hint}`);
  }
  return contentType;
}

export const patchCommand: Command = {
  name: NAME,
  summary: 'Change fields of an object',
  usage: 'KIND/NAME -p PATCH | -f FILE -p PATCH',
  flags: {
    patch: { short: 'p', value: 'PATCH', help: 'the fields to change, JSON or YAML' },
    'patch-file': { value: 'FILE', help: 'a file that holds them' },
    type: {
      value: 'TYPE',
      help: 'strategic (default) merges lists by key, merge replaces them, json: operations',
    },
    subresource: { value: 'NAME', help: 'a part of the object: status, scale or resize' },
    ...fileFlags,
    ...namespaceFlag,
    ...writeFlags,
  },
  asksPeer: true,
  examples: [
    `skein patch deploy/hello -p '{"spec": {"minReadySeconds": 5}}'`,
    `skein patch svc/hello --type json -p '[{"op": "remove", "path": "/metadata/labels/old"}]'`,
  ],
  run: async (invocation) => {
    const patch = readPatch(invocation);
    const contentType = contentTypeOf(invocation, patch);
    const writeOptions = writeOptionsOf(invocation);
    const { client } = await invocation.session();
    const all = await askedByName(invocation);
    await eachOf(invocation, all, async (asked) => {
      const { resource, namespace, name } = asked;
      const [before] = await objectsOf(client, asked);
      const subresource = invocation.args.text('subresource') || undefined;
      // Only the server can compute the result of a patch, so a client-side dry run also uses the server's dry run.
      const dryRun = writeOptions.dryRun === 'none' ? undefined : 'All';
      const options = { subresource, query: { ...writeOptions.query, dryRun } };
      const objects = collectionOf(client, resource, namespace);
      const object = await objects.patchAs(contentType, name, patch, options);
      const version = before?.object.metadata?.resourceVersion;
      const isSame = version !== undefined && version === object.metadata?.resourceVersion;
      writeOptions.report(
        { resource, object },
        isSame && dryRun === undefined ? 'patched (no change)' : 'patched',
      );
    });
  },
};

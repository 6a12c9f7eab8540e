// `skein edit KIND/NAME`: opens an object in the user's editor and sends the changes.
//
//   object -> text -> editor -> text --(unchanged)--> nothing
//               ^                 └--(changed)--> operations -> API --(refused)-┐
//               └------------- with the reason at the top of the file ------------┘

import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fastJsonPatch from 'fast-json-patch';
import type { Operation } from 'fast-json-patch';
import { parseManifests } from '../apply/manifests.ts';
import type { Client } from '../../client/client.ts';
import { eachOf, namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { asFailure, EXIT, refused } from '../../shell/failure.ts';
import { objectsOf, type Asked } from '../object-selection.ts';
import { formatObjects } from '../../output/object-output.ts';
import { fullName } from '../../client/resources.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { ApiObject } from '../../client/watch.ts';
import { askedByName } from '../selection-flags.ts';
import { fileFlags } from '../apply/file-flags.ts';
import { JSON_PATCH } from '../../client/api/collection.ts';
import { collectionOf } from '../../client/any-kind.ts';

const NAME = 'edit';

type Fields = Readonly<Record<string, unknown>>;

/** Opens the file in the editor and waits until the editor is closed. */
function openEditor({ environment }: Terminal, path: string): Promise<void> {
  const editor = environment['KUBE_EDITOR'] || environment['EDITOR'] || 'vi';
  return new Promise((resolve, reject) => {
    // The editor may be given with flags, so the shell splits it. The path is passed unchanged.
    const child = spawn('sh', ['-c', `${editor} "$1"`, 'sh', path], { stdio: 'inherit' });
    child.on('error', (error) => reject(refused(`Cannot run a shell: ${error.message}.`)));
    child.on('close', (code) => {
      if (code === 0) resolve();
      else
        reject(
          refused(
            `The editor exited with code ${code}: ${editor}. Set KUBE_EDITOR to use another.`,
          ),
        );
    });
  });
}

const HEAD = [
  'Saved changes are sent to the cluster. An empty file cancels the edit.',
  'Lines that begin with # are ignored.',
];

const withHead = (text: string, problems: readonly string[]): string =>
  [...HEAD, ...problems.flatMap((message) => ['', ...message.split('\n')]), '']
    .map((line) => `# ${line}`.trimEnd())
    .concat(text)
    .join('\n');

const withoutHead = (text: string): string => text.replace(/^(#.*\r?\n)*/, '');

/** Parses the edited object. Refuses a different object, or several objects. */
function readEdited(text: string, path: string, before: ApiObject): Fields {
  const [manifest, ...more] = parseManifests(text, path);
  if (manifest === undefined || more.length > 0) {
    throw refused(`The file must hold one object, not ${more.length + 1}.`);
  }
  const isSame =
    manifest.kind === before.kind &&
    manifest.apiVersion === before.apiVersion &&
    manifest.name === before.metadata?.name;
  if (isSame) return manifest.object;
  throw refused('apiVersion, kind and metadata.name identify the object and cannot be changed.');
}

/** Refuses the changes if somebody else has changed the same fields in the meantime. */
async function checkStillFits(
  client: Client,
  asked: Asked,
  operations: readonly Operation[],
): Promise<void> {
  const [now] = await objectsOf(client, asked);
  try {
    fastJsonPatch.applyPatch(structuredClone(now!.object), operations, true);
  } catch (error) {
    const at = (error as { readonly operation?: Operation }).operation?.path ?? '';
    throw refused(
      `${at} was changed by another writer in the meantime. Cancel, and edit the current version of the object.`,
    );
  }
}

async function send(client: Client, asked: Asked, operations: readonly Operation[]): Promise<void> {
  await checkStillFits(client, asked, operations);
  const objects = collectionOf(client, asked.resource, asked.namespace);
  await objects.patchAs(JSON_PATCH, asked.name, operations, {
    query: { fieldValidation: 'Strict' },
  });
}

/** Repeats until the change is accepted or cancelled, or the user saves a refused text unchanged. */
async function editObject({ terminal, session }: Invocation, asked: Asked): Promise<string> {
  const { client } = await session();
  const [found] = await objectsOf(client, asked);
  const name = fullName(asked.resource, asked.name);
  const directory = mkdtempSync(join(tmpdir(), 'skein-edit-'));
  const path = join(directory, 'object.yaml');
  let text = formatObjects([found!], 'yaml', true);
  // Both versions are parsed from text, so that only the user's changes differ.
  const [original] = parseManifests(text, path);
  let refusal: string | undefined;
  let keepsFile = false;
  try {
    for (;;) {
      writeFileSync(path, withHead(text, refusal === undefined ? [] : [refusal]), { mode: 0o600 });
      await openEditor(terminal, path);
      const edited = withoutHead(readFileSync(path, 'utf8'));
      if (edited.trim() === '') return `${name}: cancelled, the file is empty.`;
      if (refusal !== undefined && edited === text) {
        keepsFile = true;
        throw refused(`${name} was not changed: ${refusal}\nYour edits are saved in ${path}.`);
      }
      text = edited;
      try {
        const object = readEdited(edited, path, found!.object);
        const operations = fastJsonPatch.compare(original!.object, object, true);
        if (operations.length === 0) return `${name}: cancelled, nothing was changed.`;
        await send(client, asked, operations);
        terminal.out(`${name} edited\n`);
        return '';
      } catch (error) {
        const failure = asFailure(error);
        keepsFile = failure.exitCode === EXIT.unreachable;
        if (keepsFile) throw refused(`${failure.message}\nYour edits are saved in ${path}.`);
        refusal = failure.message;
      }
    }
  } finally {
    if (!keepsFile) rmSync(directory, { recursive: true, force: true });
  }
}

export const editCommand: Command = {
  name: NAME,
  summary: 'Change an object in your editor',
  usage: 'KIND/NAME | -f FILE',
  flags: { ...fileFlags, ...namespaceFlag },
  asksPeer: true,
  examples: ['skein edit deploy/hello', 'KUBE_EDITOR=nano skein edit service hello'],
  run: async (invocation) => {
    await eachOf(invocation, await askedByName(invocation), async (asked) => {
      const cancelled = await editObject(invocation, asked);
      if (cancelled !== '') invocation.terminal.err(`${cancelled}\n`);
    });
  },
};

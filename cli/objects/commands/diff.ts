// `skein diff -f FILE`: shows what apply would change, with the program `diff`.

import { LAST_APPLIED } from '../apply/takeover.ts';
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { applyManifest, placeManifests, type Placed } from '../apply/apply-manifest.ts';
import { readManifests } from '../apply/manifests.ts';
import { type Client, withApi } from '../../client/client.ts';
import { namespaceFlag, type Command } from '../../shell/command.ts';
import { asFailure, CommandFailure, EXIT, refused } from '../../shell/failure.ts';
import { documentOf, formatValue } from '../../output/object-output.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { ApiObject } from '../../client/watch.ts';
import { fileFlags } from '../apply/file-flags.ts';

/** Exit code 1 means that there are differences, so errors use a higher code. */
const FAILED = 2;

/** The current object, and the object after an apply. Each is undefined if the object does not exist. */
interface Versions {
  readonly live: ApiObject | undefined;
  readonly applied: ApiObject | undefined;
}

/** Runs apply as a dry run, and records the current object and the server's result. */
async function versionsOf(client: Client, placed: Placed): Promise<Versions> {
  let live: ApiObject | undefined;
  let applied: ApiObject | undefined;
  const listening = withApi({
    ...client,
    json: async <T>(request: Parameters<Client['json']>[0]): Promise<T> => {
      const response = await client.json<T>(request);
      if ((request.method ?? 'GET') === 'GET') live = response as ApiObject;
      else applied = response as ApiObject;
      return response;
    },
  });
  await applyManifest(listening, placed, { isDryRun: true, acceptsEnding: true });
  return { live, applied: applied ?? live };
}

type Data = Readonly<Record<string, unknown>>;

/** The values of Secrets are hidden; only differences are marked. */
function maskedData(data: Data, other: Data, side: string): Data {
  const entries = Object.entries(data).map(([key, value]) => {
    const isSame = !Object.hasOwn(other, key) || other[key] === value;
    return [key, isSame ? '***' : `*** (${side})`];
  });
  return Object.fromEntries(entries) as Data;
}

function shown(object: ApiObject, other: ApiObject | undefined, side: string): string {
  const { [LAST_APPLIED]: _, ...annotations } = object.metadata?.annotations ?? {};
  const { annotations: __, ...metadata } = object.metadata ?? {};
  const isAnnotated = Object.keys(annotations).length > 0;
  const plain: ApiObject & { readonly data?: Data } = {
    ...object,
    metadata: isAnnotated ? { ...metadata, annotations } : metadata,
  };
  const { data: otherData = {} } = (other ?? {}) as { readonly data?: Data };
  const masked =
    plain.kind === 'Secret' && plain.data !== undefined
      ? { ...plain, data: maskedData(plain.data, otherData, side) }
      : plain;
  return formatValue(documentOf([{ object: masked }], true), 'yaml');
}

/** Runs the diff program on both directories. Resolves with its exit code. */
function compare(terminal: Terminal, directory: string): Promise<number> {
  const [program = '', ...flags] = (
    terminal.environment['KUBECTL_EXTERNAL_DIFF'] || 'diff -u -N'
  ).split(/\s+/);
  return new Promise((resolve, reject) => {
    const child = spawn(program, [...flags, 'LIVE', 'MERGED'], {
      cwd: directory,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    child.stdout.on('data', (chunk: Buffer) => terminal.outStream.write(chunk));
    child.stderr.on('data', (chunk: Buffer) => terminal.errStream.write(chunk));
    child.on('error', (error) => {
      reject(
        refused(
          `Cannot run ${JSON.stringify(program)}: ${error.message}. Install diffutils, or name ` +
            'another program in KUBECTL_EXTERNAL_DIFF.',
        ),
      );
    });
    child.on('close', (code) => resolve(code ?? FAILED));
  });
}

async function compareAll(
  terminal: Terminal,
  client: Client,
  all: readonly Placed[],
): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), 'skein-diff-'));
  try {
    for (const side of ['LIVE', 'MERGED']) mkdirSync(join(directory, side));
    for (const placed of all) {
      const { resource, namespace, manifest } = placed;
      const { live, applied } = await versionsOf(client, placed);
      const { group, version, kind } = resource;
      const name = [group, version, kind, namespace, manifest.name].filter(Boolean).join('.');
      const write = (side: string, text: string): void =>
        writeFileSync(join(directory, side, name), text);
      if (live !== undefined) write('LIVE', shown(live, applied, 'before'));
      if (applied !== undefined) write('MERGED', shown(applied, live, 'after'));
    }
    return await compare(terminal, directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

export const diffCommand: Command = {
  name: 'diff',
  summary: 'Show what apply would change; exits with 1 if there are differences',
  usage: '-f FILE',
  flags: { ...fileFlags, ...namespaceFlag },
  asksPeer: true,
  examples: ['skein diff -f examples/hello.yaml'],
  run: async ({ args, terminal, session }) => {
    try {
      const isRecursive = args.isSet('recursive') === true;
      const manifests = await readManifests(args.texts('filename'), isRecursive, terminal);
      const { client, resources, namespace } = await session();
      const placed = placeManifests(manifests, {
        resources: await resources(),
        namespace,
        isNamespaceGiven: args.text('namespace') !== undefined,
      });
      return await compareAll(terminal, client, placed);
    } catch (error) {
      const failure = asFailure(error);
      if (failure.exitCode !== EXIT.refused) throw failure;
      throw new CommandFailure(FAILED, failure.message, failure.status, failure);
    }
  },
};
